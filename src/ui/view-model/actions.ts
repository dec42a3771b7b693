/** What can be done to a run at this moment: the meaning of a key, and everything together for the palette. Pure. */

import { elect } from '../../faults/kinds/elect.ts';
import type { Offer } from '../../faults/model/kind.ts';
import { formatMs, formatShare } from '../../faults/model/words.ts';
import { faultWords } from '../../faults/planning/parse.ts';
import { type CommandOf, type FaultCommand, faultKinds } from '../../faults/table.ts';
import { clusterNameOf, withClusters } from '../../supervisor/observe/cluster-progress.ts';
import {
  type FaultFacts,
  isEtcd,
  isMember,
  type Observation,
  type ProcessFacts,
  type RemoteFacts,
  takesPartInRaft,
} from '../../supervisor/observe/model.ts';
import type { Binding } from '../input/bindings.ts';
import type { DashboardAction } from '../source.ts';
import { printable } from './line.ts';

export interface Choice {
  readonly label: string;
  readonly action: DashboardAction;
  /** The question to ask first. Null if the action needs no confirmation. */
  readonly question: string | null;
}

export type Intent =
  | { readonly type: 'do'; readonly choice: Choice }
  | { readonly type: 'choose'; readonly title: string; readonly choices: readonly Choice[] }
  /** There is nothing to do, for this reason. */
  | { readonly type: 'nothing'; readonly reason: string };

/** The bindings that do something to the run. */
export type ActionBinding = Extract<
  Binding,
  | 'kill'
  | 'kill-leader'
  | 'pause'
  | 'partition'
  | 'delay'
  | 'loss'
  | 'disk'
  | 'move-leader'
  | 'heal'
  | 'heal-all'
  | 'undo'
  | 'stop'
  | 'restart'
>;

const runBindings = ['kill-leader', 'move-leader', 'heal', 'heal-all', 'undo'] as const;
type RunBinding = (typeof runBindings)[number];

/** Whether a binding acts on the run as a whole, whatever is selected. */
export function isRunBinding(binding: ActionBinding): binding is RunBinding {
  return runBindings.some((name) => name === binding);
}

export const delaysMs = [20, 100, 500, 2_000];
const losses = [0.05, 0.2, 0.5];
const syncDelaysMs = [50, 500, 5_000];

/** Returns what the key of `binding` means while `process` is selected. */
export function intentOf(binding: ActionBinding, process: ProcessFacts | null, observation: Observation): Intent {
  if (process === null)
    return isRunBinding(binding)
      ? runIntent(binding, observation)
      : { type: 'nothing', reason: 'There is no process.' };
  const { name, remote } = process;
  if (remote !== undefined && !['kill-leader', 'heal', 'heal-all', 'undo'].includes(binding)) {
    const types = [binding, ...(binding === 'pause' ? ['resume'] : [])];
    const offer = remoteChoices(process, observation).findLast(({ action }) =>
      types.includes(action.fault?.type ?? ''),
    );
    return offer === undefined
      ? { type: 'nothing', reason: `${name} runs elsewhere, and --faults has no command for ${binding}.` }
      : at(offer);
  }
  if (isRunBinding(binding)) return runIntent(binding, observation);
  switch (binding) {
    case 'kill': {
      if (process.pid === null) return notRunning(name);
      // A cluster survives a member killed by mistake; a migration may not.
      const question = isMember(process) ? null : `Send SIGKILL to ${printable(name)}? It gets no time to clean up.`;
      return at({ ...kill(`Kill ${name}`, name), question });
    }
    case 'pause':
      if (process.state === 'paused') return at(fault(`Resume ${name}`, { type: 'resume', target: name }));
      return process.pid === null ? notRunning(name) : at(fault(`Pause ${name}`, { type: 'pause', target: name }));
    case 'partition':
      return ofMember(process, 'Partition', partitions(process, observation));
    case 'delay':
      return ofMember(process, `Delay the messages of ${name} by`, delayChoices(name));
    case 'loss':
      return ofEtcd(process, `Messages of ${name} to lose`, lossChoices(name));
    case 'disk':
      return isEtcd(process) || process.hasData
        ? { type: 'choose', title: `The disk of ${name}`, choices: diskChoices(process) }
        : { type: 'nothing', reason: `${name} has no data folder: set data in clusterctl.yaml.` };
    case 'stop':
      return at(
        process.state === 'stopped'
          ? choice(`Start ${name}`, 'run', 'start', name)
          : choice(`Stop ${name}`, 'stop', name),
      );
    case 'restart':
      return at(choice(`Restart ${name}`, 'run', 'restart', name));
  }
}

function runIntent(binding: RunBinding, observation: Observation): Intent {
  switch (binding) {
    case 'kill-leader':
      return leaderOf(observation) === null ? noLeader : at(kill('Kill the leader', 'leader'));
    case 'move-leader': {
      const choices = moves(observation);
      if (choices.length === 0) return { type: 'nothing', reason: 'No other member can take over the leadership.' };
      return { type: 'choose', title: 'Hand leadership to', choices };
    }
    case 'heal': {
      const choices = observation.faults.map(heal);
      const [only] = choices;
      if (only === undefined) return noFaults;
      return choices.length === 1 ? at(only) : { type: 'choose', title: 'Heal', choices: [...choices, healAll] };
    }
    case 'heal-all':
      return at(healAll);
    case 'undo': {
      const last = observation.faults.at(-1);
      return last === undefined ? noFaults : at(heal(last));
    }
  }
}

/** Returns everything that can be done to any of the processes. */
export function allChoices(observation: Observation): readonly Choice[] {
  const { processes, faults } = observation;
  const members = withClusters(observation).processes;
  const remote = processes.find((process) => process.remote !== undefined)?.remote;
  const onLeader = leaderOf(observation) === null ? [] : [kill('Kill the leader', 'leader'), isolateLeader];
  const onCluster = [
    ...(members.length > 2 ? shapes(members[0]?.name ?? '', members.length) : []),
    ...moves(observation),
    ...(processes.filter(isEtcd).length > 1 ? faultKinds.flatMap((kind) => kind.clusterOffers ?? []).map(offered) : []),
  ];
  const ofAll = [
    ...faults.map(heal),
    ...(faults.length > 0 ? [healAll] : []),
    ...(remote === undefined ? [...onLeader, ...onCluster] : withCommands(onLeader, remote)),
  ];
  const ofEach = processes.flatMap((process) => {
    if (process.remote !== undefined) return remoteChoices(process, observation);
    const { name, pid, state } = process;
    const life =
      state === 'stopped'
        ? [choice(`Start ${name}`, 'run', 'start', name)]
        : [
            choice(`Stop ${name}`, 'stop', name),
            choice(`Restart ${name}`, 'run', 'restart', name),
            ...(process.tty || isMember(process)
              ? []
              : [choice(`Restart ${name} with a terminal`, 'run', 'restart', '--tty', name)]),
            ...(pid === null ? [] : [kill(`Kill ${name}`, name)]),
            state === 'paused'
              ? fault(`Resume ${name}`, { type: 'resume', target: name })
              : fault(`Pause ${name}`, { type: 'pause', target: name }),
          ];
    const onDisk = diskChoices(process).map((choice) => ({ ...choice, label: `Disk of ${name}: ${choice.label}` }));
    const onOwnDisk = process.hasData ? onDisk : [];
    if (!isMember(process)) return [...life, ...onOwnDisk];
    const onLinks = [
      isolate(name),
      ...offlineChoices(name, observation),
      ...peersOf(process, observation).map((peer) => cut(name, peer)),
      ...delayChoices(name).map((choice) => ({ ...choice, label: `Delay messages of ${name}: ${choice.label}` })),
    ];
    const elects = process.member?.term == null || onLinks.length === 0 ? [] : (elect.memberOffers?.(name) ?? []);
    if (!isEtcd(process))
      return [...life, ...onLinks, ...onOwnDisk, ...[...elects, ...memberChanges(process)].map(offered)];
    return [
      ...life,
      ...onLinks,
      ...lossChoices(name).map((choice) => ({ ...choice, label: `Lose messages of ${name}: ${choice.label}` })),
      ...onDisk,
      ...faultKinds.flatMap((kind) => kind.memberOffers?.(name) ?? []).map(offered),
    ];
  });
  const here = processes.filter((process) => process.remote === undefined).length;
  return [...ofAll, ...ofEach, ...(remote !== undefined && here === 0 ? [] : wholeRun(here))];
}

/** Returns the changes of membership that the commands of a declared cluster allow. */
function memberChanges({ name: target, changesMembers }: ProcessFacts): readonly Offer<FaultCommand>[] {
  if (!changesMembers) return [];
  const question = `Remove ${target}? The cluster's command add may delete its data.`;
  return [
    [`Remove ${target} from the cluster`, { type: 'remove', target, isForced: false }, question],
    [
      `Replace ${target}: remove it and add it again`,
      { type: 'replace', target, isLearnerFirst: false, isForced: false },
      question,
    ],
  ];
}

/** Returns what commands can do to a member that runs elsewhere. */
function remoteChoices({ name: target, remote }: ProcessFacts, { faults }: Observation): readonly Choice[] {
  const isPaused = faults.some(({ type, targets }) => type === 'pause' && targets.includes(target));
  const all = [
    kill(`Kill ${target}`, target),
    fault(`Stop ${target}`, { type: 'stop', target }),
    fault(`Restart ${target}`, { type: 'restart', target }),
    fault(`Pause ${target}`, { type: 'pause', target }),
    isolate(target),
  ];
  return [...withCommands(all, remote), ...(isPaused ? [fault(`Resume ${target}`, { type: 'resume', target })] : [])];
}

function withCommands(choices: readonly Choice[], remote: RemoteFacts | undefined): readonly Choice[] {
  return choices.filter(({ action }) => remote?.faults.includes(action.fault?.type ?? ''));
}

const noFaults: Intent = { type: 'nothing', reason: 'No fault is active.' };
const noLeader: Intent = { type: 'nothing', reason: 'The cluster has no leader.' };
const healAll = fault('Heal all faults', { type: 'heal', ids: 'all' });
const isolateLeader = partition('Isolate the leader', { type: 'isolate', target: 'leader' });

function wholeRun(count: number): Choice[] {
  return [
    { ...choice('Restart one after the other', 'run', 'restart-all', '--rolling'), question: null },
    { ...choice('Restart all', 'run', 'restart-all'), question: `Restart all ${count} processes at once?` },
    { ...choice('Stop all and quit', 'run', 'stop-all'), question: `Stop all ${count} processes and end the run?` },
    { ...choice('Read the Procfile again', 'run', 'reload'), question: null },
  ];
}

/** Returns partitions of a whole cluster of `size` members. `name` is the member that forms the bridge. */
function shapes(name: string, size: number): Choice[] {
  return [
    partition('The leader with a minority', { type: 'minority' }),
    partition('The leader with the majority', { type: 'majority' }),
    partition('Nobody hears the leader', { type: 'leader-outbound' }),
    partition('The leader hears nobody', { type: 'leader-inbound' }),
    partition('Two halves', { type: 'halves', group: null }),
    partition(`Two halves, joined by ${name}`, { type: 'bridge', target: name }),
    // Among three members, everybody is a neighbour.
    ...(size > 3 ? [partition('A ring: each hears two neighbours', { type: 'ring' })] : []),
  ];
}

/** Each partition keeps its position whatever the selection and the leader, so that users can learn its number. */
function partitions(process: ProcessFacts, observation: Observation): Choice[] {
  const peers = peersOf(process, observation);
  const isMain = withClusters(observation).processes.some(({ name }) => name === process.name);
  return [
    isolate(process.name),
    isolateLeader,
    ...(peers.length > 1 && isMain ? shapes(process.name, peers.length + 1) : []),
    ...peers.flatMap((peer) => [cut(process.name, peer), cut(peer, process.name)]),
    ...offlineChoices(process.name, observation),
  ];
}

/** Without the relay, the clients would bypass the fault. */
function offlineChoices(name: string, { calls }: Observation): readonly Choice[] {
  return calls === undefined
    ? []
    : [fault(`Take ${name} offline, also for its clients`, { type: 'offline', targets: [name] })];
}

function isolate(name: string): Choice {
  return partition(`Isolate ${name}`, { type: 'isolate', target: name });
}

function cut(from: string, to: string): Choice {
  return partition(`Cut ${from} → ${to}`, { type: 'links', links: [{ from, to, bothWays: false }] });
}

function peersOf(process: ProcessFacts, observation: Observation): string[] {
  const { processes } = withClusters(observation, isMember(process) ? [clusterNameOf(process)] : []);
  return processes.map(({ name }) => name).filter((name) => name !== process.name);
}

function delayChoices(target: string): Choice[] {
  const links = { type: 'member', target } as const;
  return delaysMs.map((delayMs) =>
    fault(formatMs(delayMs), { type: 'delay', links, delayMs, jitterMs: 0, messages: null }),
  );
}

function lossChoices(target: string): Choice[] {
  const links = { type: 'member', target } as const;
  return losses.map((share) => fault(formatShare(share), { type: 'loss', links, share, messages: null }));
}

function diskChoices({ name: target, hasData }: ProcessFacts): Choice[] {
  const powerFailure = offered([
    'the power fails',
    { type: 'kill', target, losesUnsynced: true, tearsWal: false },
    `Kill ${target}, and destroy its unsynced data?`,
  ]);
  const disk = (label: string, rule: Partial<CommandOf<'disk'>['rule']>) =>
    fault(label, { type: 'disk', target, rule: { slowMs: 0, error: null, isFull: false, ...rule } });
  return [
    ...syncDelaysMs.map((slowMs) => disk(`each sync takes ${formatMs(slowMs)} longer`, { slowMs })),
    disk('syncs fail with EIO', { error: 'EIO' }),
    disk('it is full', { isFull: true }),
    ...(hasData ? [powerFailure] : []),
  ];
}

function moves(observation: Observation): Choice[] {
  const led = new Set(
    leadersOf(observation).map(
      (leader) => observation.processes.find((process) => process.name === leader)?.member?.clusterId,
    ),
  );
  return observation.processes
    .filter(isMember)
    .filter((process) => process.movesLeader === true || isEtcd(process))
    .filter(({ member, state }) => member.role === 'follower' && state === 'running' && led.has(member.clusterId))
    .map(({ name }) => fault(`Move leadership to ${name}`, { type: 'move-leader', to: name }));
}

function heal({ id, text }: FaultFacts): Choice {
  return fault(`Heal ${id}: ${printable(text)}`, { type: 'heal', ids: [id] });
}

/** Returns the name of the process that the target `leader` stands for, or null. */
export function leaderOf(observation: Pick<Observation, 'processes' | 'clusters'>): string | null {
  const [declared] = observation.clusters ?? [];
  return declared === undefined ? (leadersOf(observation)[0] ?? null) : declared.leader;
}

/**
 * Returns the names of the leaders, one for each cluster that has one. If several etcds of a cluster lead, because an
 * old leader has not heard of the new one, this is the one with the highest term.
 */
export function leadersOf({
  processes,
  clusters = [],
}: Pick<Observation, 'processes' | 'clusters'>): readonly string[] {
  const leaders = new Map<string | null, { readonly name: string; readonly term: number }>();
  for (const { name, member } of processes.filter(isEtcd).filter(takesPartInRaft)) {
    if (member.role !== 'leader') continue;
    const term = member.term ?? 0;
    const known = leaders.get(member.clusterId);
    if (known === undefined || term > known.term) leaders.set(member.clusterId, { name, term });
  }
  return [...clusters.flatMap(({ leader }) => leader ?? []), ...[...leaders.values()].map((leader) => leader.name)];
}

/** Whether quitting ends the process. */
export function isAlive({ state, remote }: ProcessFacts): boolean {
  return remote === undefined && (state === 'running' || state === 'paused');
}

function ofMember(process: ProcessFacts, title: string, choices: readonly Choice[]): Intent {
  return isMember(process) ? { type: 'choose', title, choices } : ofEtcd(process, title, choices);
}

function ofEtcd(process: ProcessFacts, title: string, choices: readonly Choice[]): Intent {
  return isEtcd(process)
    ? { type: 'choose', title, choices }
    : { type: 'nothing', reason: `${process.name} is not an etcd member.` };
}

function notRunning(name: string): Intent {
  return { type: 'nothing', reason: `${name} is not running.` };
}

function at(choice: Choice): Intent {
  return { type: 'do', choice };
}

function choice(label: string, ...words: readonly string[]): Choice {
  return { label, action: { words }, question: null };
}

export function faultAction(fault: FaultCommand): DashboardAction {
  return { words: ['fault', ...faultWords(fault)], fault };
}

export function fault(label: string, command: FaultCommand): Choice {
  return offered([label, command]);
}

function offered([label, command, question]: Offer<FaultCommand>): Choice {
  return { label, action: faultAction(command), question: question ?? null };
}

function kill(label: string, target: string): Choice {
  return fault(label, { type: 'kill', target, losesUnsynced: false, tearsWal: false });
}

function partition(label: string, shape: CommandOf<'partition'>['partition']): Choice {
  return fault(label, { type: 'partition', partition: shape, mode: null, messages: null });
}
