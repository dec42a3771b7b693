/** Gives a member of etcd or of a declared Raft the first chance to win an election. */

import { pause } from '../../base/async/pause.ts';
import { flag, listOf, numberFrom, orElse } from '../../base/json/json-check.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { listed } from '../../base/text/english.ts';
import { canLead, electorateAmong, isInCluster, isRaft } from '../../supervisor/participant.ts';
import { type ElectionResult, type ElectionTools, holdElection } from '../elections/election.ts';
import { admitLinks, trafficOn, whyUnreached } from '../links/on-links.ts';
import type { CommandOn, FaultKind, Plan } from '../model/kind.ts';
import type { Link } from '../model/link-backend.ts';
import { between, hasLink, meshOf, namesOf, othersThan, rulesOn, without } from '../model/link-resolver.ts';
import { isAwake, type LiveParticipant } from '../model/live-state.ts';
import type { Target, TargetResolver } from '../model/target-resolver.ts';
import { type Applied, type FaultTools, findProcess, type Outcome, success } from '../model/tools.ts';
import {
  delayMaxMs,
  flagValue,
  flagWords,
  formatMs,
  milliseconds,
  targetField,
  whichMember,
  withTarget,
} from '../model/words.ts';
import { keepsOnlyLinks } from './partition.ts';

interface ElectCommand extends CommandOn<'elect'> {
  /** Default: the other members that run, without the leader unless a majority needs the leader. */
  readonly voters?: readonly Target[] | undefined;
  readonly holdsVotes?: boolean | undefined;
  /** Default: measured. */
  readonly electionTimeoutMs?: number | undefined;
}

const timeoutMinMs = 10;
/** How long the candidate alone hears the leader, so that no voter has a longer log by chance. */
const catchUpMs = 100;

export const elect: FaultKind<ElectCommand> = {
  type: 'elect',
  family: 'link',
  usage: 'elect NAME',
  summary: 'Give a member the first chance to win an election',
  example: 'elect follower',
  operands: 'targets',
  flags: {
    voters: { takes: 'value', isRepeatable: true, valueName: 'NAMES', summary: 'The only members that it can ask' },
    'hold-votes': { summary: 'End before the votes arrive; for use under partition --only' },
    'election-timeout': { takes: 'value', valueName: 'TIME', summary: "The cluster's timeout (default: measured)" },
  },
  fields: {
    target: targetField,
    voters: orElse(listOf(targetField), undefined),
    holdsVotes: orElse(flag, undefined),
    electionTimeoutMs: orElse(numberFrom(timeoutMinMs, delayMaxMs), undefined),
  },
  parse(words) {
    const voters = words.flags.get('voters')?.flatMap((text) => text.split(','));
    if (voters?.includes('')) return err('--voters: expected members, as in etcd2,etcd3');
    const time = flagValue(words, 'election-timeout');
    const electionTimeoutMs = time === null ? undefined : milliseconds(time);
    if (electionTimeoutMs === null || (electionTimeoutMs ?? timeoutMinMs) < timeoutMinMs)
      return err(
        `--election-timeout ${time}: expected a time from ${timeoutMinMs}ms to ${delayMaxMs / 1_000}s, such as 1s`,
      );
    return withTarget(words, whichMember, {
      type: 'elect' as const,
      ...(voters && { voters }),
      ...(words.flags.has('hold-votes') && { holdsVotes: true }),
      ...(electionTimeoutMs !== undefined && { electionTimeoutMs }),
    });
  },
  format: ({ target, voters, holdsVotes = false, electionTimeoutMs }) => [
    target,
    ...flagWords({
      voters: voters?.join(',') ?? null,
      'hold-votes': holdsVotes,
      'election-timeout': electionTimeoutMs === undefined ? null : formatMs(electionTimeoutMs),
    }),
  ],
  retarget: (command, replace) => ({
    ...command,
    target: replace(command.target),
    ...(command.voters && { voters: command.voters.map(replace) }),
  }),
  memberOffers: (target) => [[`Elect ${target}: it gets the first chance to win`, { type: 'elect', target }]],
  samples: [],
  requires: ['supervised', 'process'],
  isExclusive: true,
  plan,
  admit(planned, tools, active) {
    const links = between([planned.command.target], planned.command.voters ?? []);
    const cuts = active.filter(({ command }) => !keepsOnlyLinks(command) && command.type !== 'elect');
    const cut = cuts.flatMap((other) => other.links ?? []).find((rule) => rule.cut && hasLink(links, rule));
    return cut === undefined
      ? admitLinks(planned, tools)
      : err(`another fault cuts the link from ${cut.from} to ${cut.to}: heal it, or choose --voters`);
  },
  steps: (planned, tools) => ({ begin: (signal) => run(planned, tools, signal) }),
};

function plan(command: ElectCommand, resolver: TargetResolver): Result<Plan<ElectCommand>, string> {
  const found = resolver.process(command.target);
  if (!found.ok) return found;
  const { name } = found.value;
  const members = isInCluster(found.value) ? resolver.clusterOf(name) : [];
  if (!isRaft(members))
    return err(
      `${name} is not a member of a Raft, which is etcd or a declared cluster with three or more members that report terms`,
    );
  const { voters: electorate, quorum, outside, unstarted } = electorateAmong(members);
  if (outside > unstarted)
    return err('the cluster has voters outside this run, whose links cannot be cut: use move-leader');
  const voters = votersOf(command, found.value, electorate, quorum, resolver);
  if (!voters.ok) return voters;
  const stranger = [found.value, ...voters.value].find((member) => !electorate.includes(member));
  if (stranger !== undefined) return err(`${stranger.name} is not a voter of this cluster: name another member`);
  if (!canLead(found.value)) return err(`${name} is a witness, which never leads: name another member`);
  const absent = [found.value, ...voters.value].find((member) => !isAwake(member));
  if (absent !== undefined)
    return err(`${absent.name} is ${absent.paused ? 'paused: resume' : 'not running: start'} it first`);
  const names = othersThan([name], [...new Set(namesOf(voters.value))]);
  if (names.length + 1 < quorum)
    return err(
      `${listed([name, ...names], 'and')} cannot be a majority of ${electorate.length + outside}: ${command.voters ? 'name more voters' : 'start the other members'}`,
    );
  return ok({
    command: { ...command, target: name, voters: names },
    text: `${name} gets the first chance to be elected by ${listed(names, 'and')}`,
    targets: namesOf(electorate),
    links: rulesOn(meshOf(namesOf(electorate)), { cut: true }, null),
  });
}

/** The leader has the longest log and would refuse, so the leader is asked only if there is no majority without the leader. */
function votersOf(
  { voters }: ElectCommand,
  candidate: LiveParticipant,
  electorate: readonly LiveParticipant[],
  quorum: number,
  resolver: TargetResolver,
): Result<readonly LiveParticipant[], string> {
  if (voters === undefined) {
    const others = electorate.filter((member) => member !== candidate && isAwake(member));
    const followers = others.filter(({ role }) => role !== 'leader');
    return ok(followers.length + 1 >= quorum ? followers : others);
  }
  const named: LiveParticipant[] = [];
  for (const target of voters) {
    const found = resolver.process(target);
    if (!found.ok) return found;
    named.push(found.value);
  }
  return ok(named);
}

async function run(
  { command, targets, links: mesh = [] }: Plan<ElectCommand>,
  tools: FaultTools,
  signal: AbortSignal,
): Promise<Applied> {
  const { target: candidate, voters = [], holdsVotes = false, electionTimeoutMs = null } = command;
  const isSteered = tools.hasOnlyLinks();
  const unreached = isSteered ? null : whyUnreached(mesh, tools.links);
  if (unreached !== null) return err(unreached);
  if (holdsVotes && !isSteered)
    return err('--hold-votes requires links that stay closed: inject partition --only first');
  const leader = isSteered ? null : await tools.leaderOf(targets);
  if (leader === candidate) return ok({ summary: `${candidate} leads already`, isElected: true });
  const isAwakeNow = (name: string) => tools.processes.all().some((one) => one.name === name && isAwake(one));
  const bystanders = othersThan([candidate, ...voters], targets).filter(isAwakeNow);
  const paused = new Set<string>();
  const steering = steeringOf(mesh, [candidate, ...voters], paused, tools, signal);
  try {
    if (leader !== null) {
      await steering.open(between([leader], [candidate]));
      await steering.sleep(catchUpMs);
    }
    await steering.open([]);
    // A member that is cut off would raise its term, and depose the winner afterwards.
    await steering.setPaused(bystanders, true);
    const options = { candidate, voters, holdsVotes, asksLeader: isSteered, timeoutMs: electionTimeoutMs };
    const held = await holdElection(options, steering);
    if (!held.ok) return held;
    const { outcome } = held.value;
    const summary =
      outcome === 'refused'
        ? refusalText(candidate, voters, await tools.reports([candidate, ...voters]))
        : summaryOf(held.value, candidate, listed(voters, 'and'), voters.length === Math.floor(targets.length / 2));
    return ok({ summary, isElected: outcome === 'won', ...(outcome === 'leads' && { isUndeposed: true }) });
  } finally {
    await tools.steerLinks(null);
    await steering.setPaused([...paused], false);
  }
}

function steeringOf(
  mesh: NonNullable<Plan['links']>,
  needed: readonly string[],
  paused: Set<string>,
  tools: FaultTools,
  signal: AbortSignal,
): ElectionTools {
  const orThrow = (outcome: Outcome) => {
    if (!outcome.ok) throw new Error(outcome.error);
  };
  return {
    async reports() {
      const reports = await tools.reports(needed);
      const gone = needed.find((name) => (findProcess(name, tools)?.state ?? 'stopped') === 'stopped');
      if (gone !== undefined) throw new Error(`${gone} has exited during the election: see clusterctl logs ${gone}`);
      return reports;
    },
    open: async (links, mode = 'hold') => {
      const isBetweenNeeded = ({ from, to }: Link) => needed.includes(from) && needed.includes(to);
      const cut = without(links, mesh).map((rule) => (isBetweenNeeded(rule) ? { ...rule, mode } : rule));
      orThrow(await tools.steerLinks({ open: links, cut }));
    },
    async setPaused(names, isPaused) {
      for (const name of names) {
        if (isPaused) paused.add(name);
        else paused.delete(name);
        tools.processes[isPaused ? 'pause' : 'resume'](name);
      }
      for (const name of names) orThrow(await (findProcess(name, tools)?.containers?.settled() ?? success));
    },
    traffic: async (links) => (await trafficOn(links, tools.links)).sent,
    async sleep(ms) {
      await pause(ms, signal);
      if (signal.aborted) throw new Error('it was healed before the election was decided');
    },
    nowMs: () => performance.now(),
  };
}

/** Says only what was observed: who has voted is known only if the candidate needed all voters. */
function summaryOf(
  { outcome, term }: ElectionResult,
  candidate: string,
  voters: string,
  areAllNeeded: boolean,
): string {
  if (outcome === 'asked')
    return `${voters} heard ${candidate}'s request for votes in term ${term}, and the response is held`;
  if (outcome === 'leads') return `nobody has voted, because ${candidate} has not stepped down in term ${term}`;
  return areAllNeeded ? `${voters} voted for ${candidate} in term ${term}` : `${candidate} won term ${term}`;
}

/** The voters' reason is not observed, so this adds only what the voters report. */
export function refusalText(
  candidate: string,
  voters: readonly string[],
  reports: Awaited<ReturnType<FaultTools['reports']>>,
): string {
  const refusal = `${listed(voters, 'and')} did not elect ${candidate}`;
  const committed = reports.get(candidate)?.raftIndex ?? Number.POSITIVE_INFINITY;
  for (const voter of voters) {
    const { role, raftIndex = null } = reports.get(voter) ?? {};
    if (role === 'leader') return `${refusal}, and ${voter} has not stepped down`;
    if (raftIndex !== null && raftIndex > committed)
      return `${refusal}, whose commit index is ${committed}, while that of ${voter} is ${raftIndex}`;
  }
  return refusal;
}
