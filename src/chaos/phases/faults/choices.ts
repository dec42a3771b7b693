/** Lists every fault that fits a run, from the table of faults. Pure. */

import { shellWord } from '../../../base/shell/shell-word.ts';
import type { FaultKind, Harm, Sample } from '../../../faults/model/kind.ts';
import { planFaults } from '../../../faults/planning/all-target.ts';
import { realAddressProblem } from '../../../faults/planning/dry-run.ts';
import { faultWords, parseFault } from '../../../faults/planning/parse.ts';
import { isOnDisk } from '../../../faults/planning/plan.ts';
import { faultKinds, type Injection, isInjection } from '../../../faults/table.ts';
import {
  clusterNames,
  declaredClusters,
  groupOf,
  hasDataFolder,
  isEtcd,
  isInCluster,
} from '../../../supervisor/participant.ts';
import type { Terms } from '../../search/selection.ts';
import { calledBy, groupsOf, peersIn, type Topology } from '../../topology.ts';
import { healthyRunOf, type LinkAim, linkAims, type ProcessAim, processAims } from './aims.ts';

/** A fault with its aim, but without a time. */
export interface FaultChoice {
  readonly verb: string;
  /** As a step has it: `kill leader`. */
  readonly words: string;
  /** The same without its aim: `kill PROCESS`. */
  readonly sample: string;
  /** A clause for people: "etcd's leader is killed". */
  readonly says: string;
  readonly rank: number;
  readonly harm: Harm;
  /**
   * `held` has a duration, `brief` is healed after its first hit, and `instant` needs no healing. `armed` waits for a
   * call, and then sets off a fault with a duration of its own.
   */
  readonly timing: 'held' | 'brief' | 'instant' | 'armed';
  readonly goesBackTo: string | null;
  /** The `sample` of a fault during which this one is also tried, with the same aim. */
  readonly behind?: string | undefined;
  /** Another verb by which `only` and `except` can name it. */
  readonly standsFor?: string;
  /** Other words for the same fault, by which `only` and `except` can name it. */
  readonly aliases?: readonly string[];
  /** The processes that are restarted after a disk fault, because damage to their files shows only at a start. */
  readonly reopens?: readonly string[];
  /** The clusters whose members it restarts. */
  readonly restarts?: readonly string[];
  /** It is never healed, so no trial can follow it on its stack. */
  readonly staysDown?: true;
  /** Present if it needs a link that this run cannot reach: the reason for leaving it out. */
  readonly whyUnavailable?: string;
  readonly aim: Aim;
  /** It is a step of the trial of routine operations. `ms` is a guess at its duration. */
  readonly operation?: { readonly ms: number };
}

export interface Aim {
  /** The process, or the caller of a link, as people call it. */
  readonly process: string;
  /** The other end, if the fault is on a link. */
  readonly server: string | null;
  /** The group whose service the fault disturbs. */
  readonly group: string;
  /** The groups in which a second fault could go unnoticed while this one lasts. */
  readonly neighbours: readonly string[];
  /** The targets and groups by which `only` and `except` can name it. */
  readonly names: readonly string[];
  readonly isMain: boolean;
}

/** A sample with its placeholders filled in. `aim` is null if it has none. */
interface Filled {
  readonly words: readonly string[];
  readonly says: string | undefined;
  readonly aim: Aim | null;
}

/** The samples that the plan treats specially. */
export const samples = {
  restart: 'restart PROCESS',
  kill: 'kill PROCESS',
  pause: 'pause PROCESS',
  powerFailure: 'kill PROCESS --lose-unsynced',
  powerFailureOfAll: 'kill all --lose-unsynced',
  killAll: 'kill all',
  restore: 'restore',
  rotation: 'rotate-certificates',
  isolate: 'partition --isolate MEMBER',
  offline: 'offline MEMBER',
  slowDisks: 'disk all --slow 300ms',
  cut: 'partition --link CALLER=SERVER',
  refuse: 'partition --link CALLER=SERVER --mode refuse',
} as const;

/** The reason for a fault that `only` or `except` rule out. */
export const leftOutByUser = 'left out by explore';
/** The reason for a kill of a process that is spared. */
export const endangersData = 'it could damage data outside the state folder';

const processWord = /PROCESS|MEMBER/g;
const linkWord = /CALLER|SERVER/g;
const rankMax = 3;

export function choicesOf(topology: Topology): readonly FaultChoice[] {
  const [processes, links, healthy] = [processAims(topology), linkAims(topology), healthyRunOf(topology)];
  const isService = (aim: Aim | null) =>
    topology.participants.some(({ name, isService }) => isService && name === aim?.group);

  function fitting(kind: FaultKind<Injection>, source: Sample, { words, says, aim }: Filled): FaultChoice[] {
    const [rank, sample, , behind] = source;
    const parsed = parseFault([kind.type, ...words]);
    if (!parsed.ok || !isInjection(parsed.value) || (rank === rankMax && aim?.isMain === false)) return [];
    const plans = planFaults(parsed.value, healthy, { below: () => 0 });
    // Only sequences use the commands of a declared cluster, because they demand no progress meanwhile.
    if (!plans.ok || plans.value.some(({ isDeclared }) => isDeclared)) return [];
    const harm = kind.harm?.(parsed.value) ?? 'stops';
    const hit = topology.participants.filter(({ name }) => plans.value.some(({ targets }) => targets.includes(name)));
    // The search never risks data outside the state folder. With one folder, `all` adds nothing.
    const fitsData = hit.every(({ process }) => process?.data?.isInStateDir) && (aim !== null || hit.length > 1);
    if (kind.dataSamples?.includes(source) ? !fitsData : isOnDisk(parsed.value) && hit.some(hasDataFolder)) return [];
    const planned = plans.value.map(({ text, process }) =>
      process && aim ? text.replace(process, aim.process) : text,
    );
    // A role may mean another member after the fault. A generated member exits when its disk fails.
    const stores =
      aim === null || hit.some(({ name }) => aim.names.includes(name)) ? hit : peersIn(topology, aim.group);
    const reopens = stores.filter((store) => kind.type === 'disk' && hasDataFolder(store) && !store.etcd?.isGenerated);
    const restarts = groupsOf((kind.ends === undefined ? reopens : hit).filter(isInCluster));
    const whyUnavailable = realAddressProblem(parsed.value, topology.participants);
    return [
      {
        ...(whyUnavailable !== null && { whyUnavailable }),
        ...(restarts.length > 0 && { restarts }),
        verb: kind.type,
        rank,
        harm,
        goesBackTo: kind.goesBackTo ?? null,
        words: [kind.type, ...words].map(shellWord).join(' '),
        sample: `${kind.type} ${sample}`.trim(),
        says: says ?? planned.join(', '),
        timing: kind.lasts ? (harm === 'resets' ? 'brief' : 'held') : 'instant',
        behind,
        aliases: aliasesOf([kind.type, ...words, ...(aim ?? aimAtAll(groupsOf(hit))).names].join(' '), topology),
        ...(reopens.length > 0 && { reopens: reopens.map(({ name }) => name) }),
        ...(`${kind.type} ${sample}` === samples.refuse && isService(aim) && { standsFor: 'restart' }),
        aim: aim ?? aimAtAll(groupsOf(hit)),
      },
    ];
  }

  return faultKinds.flatMap((kind) =>
    samplesOf(kind).flatMap((sample) =>
      [...fill(sample, processes, links), ...onOtherClusters(kind, sample, topology)].flatMap((filled) =>
        fitting(kind, sample, filled),
      ),
    ),
  );
}

/**
 * Whether a client calls one member or several can be chance, so a pattern may name the member or `used-by`.
 */
function aliasesOf(terms: string, topology: Topology): readonly string[] {
  const membersOf = (user: string) =>
    calledBy(topology, user)
      .filter(isEtcd)
      .map(({ name }) => name);
  const byUser = topology.participants.flatMap((user) => {
    const members = isEtcd(user) ? [] : membersOf(user.name);
    if (members.length < 2) return [];
    const callsAll = members.length === topology.participants.filter(isEtcd).length;
    const isUsed = (target: string) => (callsAll ? /^follower(?::|$)/.test(target) : members.includes(target));
    return terms.replace(/[^\s,=>]+/g, (target) => (isUsed(target) ? `used-by:${user.name}` : target));
  });
  const byMember = terms.replace(/used-by:([^\s,=>]+)/g, (target, user: string) => membersOf(user)[0] ?? target);
  return [...byUser, byMember.replace(/\ball:\S+/, 'all')];
}

const onEachMember = {
  [samples.isolate]: 'is cut off',
  [samples.offline]: 'is offline',
  [samples.pause]: 'is paused',
} as const;

/** Returns a fault on each member of etcd by its name. Only the essential trials of etcd's clients use these. */
export function onEachMemberOf(
  wanted: keyof typeof onEachMember,
  choices: readonly FaultChoice[],
  { participants }: Topology,
): readonly FaultChoice[] {
  const members = participants.filter(isEtcd);
  return (members.length < 2 ? [] : members).flatMap((member) => {
    const [{ name }, group] = [member, groupOf(member)];
    const byRole = choices.find(({ sample, aim }) => sample === wanted && aim.group === group);
    if (byRole === undefined) return [];
    const aim = { ...byRole.aim, process: name, names: [name, group] };
    const words = wanted.replace(processWord, () => shellWord(name));
    return { ...byRole, words, says: `${name} ${onEachMember[wanted]}`, aliases: [], aim };
  });
}

/** Returns the stop that replaces a kill which would endanger data. */
export function asStop(kill: FaultChoice): FaultChoice {
  const stop = (text: string) => text.replace(/^kill/, 'stop');
  const { words, sample, says, aliases = [] } = kill;
  return {
    ...kill,
    verb: 'stop',
    words: stop(words),
    sample: stop(sample),
    says: says.replace('killed', 'stopped'),
    aliases: aliases.map(stop),
  };
}

export function isOnLeader({ aim }: FaultChoice): boolean {
  return aim.names.some((name) => /^leader(?::|$)/.test(name));
}

function samplesOf(kind: FaultKind<Injection>): readonly Sample[] {
  if (kind.samples !== undefined) return [...kind.samples, ...(kind.dataSamples ?? [])];
  const offers = [...(kind.memberOffers?.('MEMBER') ?? []), ...(kind.clusterOffers ?? [])];
  const offered = offers.map(([, command]) => faultWords(command).slice(1).join(' '));
  return (offered.length > 0 ? offered : ['PROCESS', '--link CALLER=SERVER', '']).map((words) => [rankMax, words]);
}

function fill([, text, says]: Sample, processes: readonly ProcessAim[], links: readonly LinkAim[]): readonly Filled[] {
  const words = text.split(' ').filter((word) => word !== '');
  if (text.includes('CALLER')) return links.map((link) => onLink(words, says, link));
  if (text.match(processWord) === null) return [{ words, says, aim: null }];
  return processes
    .filter(({ isMember }) => isMember || !text.includes('MEMBER'))
    .map(({ target, says: process, group, neighbours, isMain }) => ({
      words: words.map((word) => word.replace(processWord, () => target)),
      says: says?.replace(processWord, () => process),
      aim: { process, server: null, group, neighbours, names: [target, group], isMain },
    }));
}

/** `all` and a rolling restart without a name mean only the main cluster, so each other cluster gets them by name. */
function onOtherClusters(
  kind: FaultKind<Injection>,
  [, text, says]: Sample,
  { participants }: Topology,
): readonly Filled[] {
  const words = text.split(' ').filter((word) => word !== '');
  if (!words.includes('all') && kind.type !== 'rolling-restart') return [];
  const clusters = clusterNames(participants);
  return clusters.slice(declaredClusters(participants).length < 2 ? 1 : 0).map((cluster) => ({
    words: words.includes('all') ? words.map((word) => (word === 'all' ? `all:${cluster}` : word)) : [cluster],
    says: says?.replace(/\ball(?: members)?/, () => `all members of ${cluster}`),
    aim: null,
  }));
}

function onLink(words: readonly string[], says: string | undefined, link: LinkAim): Filled {
  const { caller, servers, group, isMain } = link;
  const between = (text: string, from: string, to: string) =>
    text.replace(linkWord, (end) => (end === 'CALLER' ? from : to));
  const names = [caller.target, caller.group, group, ...servers];
  return {
    words: words.map((word) => [...new Set(servers.map((server) => between(word, caller.target, server)))].join(',')),
    says: says && between(says, caller.says, link.says),
    aim: { process: caller.says, server: link.says, group, neighbours: [group, caller.group], names, isMain },
  };
}

export function aimAtAll(groups: readonly string[]): Aim {
  const group = groups.length === 1 ? groups.join() : 'all';
  return { process: group, server: null, group, neighbours: [], names: groups, isMain: true };
}

/** A pattern can use the words of a fault, and the names of what it is aimed at. */
export function termsOf({ words, aim, standsFor = '', aliases = [] }: FaultChoice): Terms {
  return [[words, ...aim.names, standsFor].join(' '), ...aliases];
}

/**
 * Returns a fault that a storm or an election sequence may inject on a role of a cluster. `only` and `except` must allow it,
 * and can also name it by the `patterns` of the whole.
 */
export function partOf(patterns: readonly string[], words: string, target: string, cluster: string): FaultChoice {
  const [verb = '', names] = [words.split(' ')[0], [target, cluster]];
  return {
    verb,
    words,
    sample: '',
    says: '',
    rank: 1,
    harm: 'stops',
    timing: 'instant',
    goesBackTo: null,
    aliases: [[...patterns, words, ...names].join(' ')],
    aim: { ...aimAtAll([cluster]), names },
    ...((verb === 'kill' || verb === 'restart') && { restarts: [cluster] }),
  };
}

/** Resolves to the reason for each fault that is left out. */
export type ExclusionsOf = (choices: readonly FaultChoice[]) => Promise<ReadonlyMap<FaultChoice, string>>;
