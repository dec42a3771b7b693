/** Derives the essential trials of etcd's clients from how they use it. Pure. */

import { shellWord } from '../../../base/shell/shell-word.ts';
import { listed } from '../../../base/text/english.ts';
import { scratchKeys } from '../../../faults/model/etcd-use.ts';
import { formatMs } from '../../../faults/model/words.ts';
import { isEtcd } from '../../../supervisor/participant.ts';
import { type GroupUse, groupUses, mayHoldLease, mayUse } from '../../etcd-uses.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { holdOf } from '../../search/timing.ts';
import { groupsOf, peersIn, type Topology } from '../../topology.ts';
import { type FaultChoice, isOnLeader, onEachMemberOf, samples } from './choices.ts';
import { type EssentialTrial, type SingleFault, singleFault } from './move.ts';
import { shortMs } from './singles.ts';

/** In seconds. The longest is the default of Go's sessions. */
export const ttlLimits = { longest: 60, assumed: 10 } as const;
/** A client may go on retrying for twice the TTL after its lease has expired, within these bounds. */
const retriesMs = { min: 10_000, max: 30_000 };
/** A new leader extends each lease by an election timeout, and looks for expired leases twice a second. */
export const expiryDelayMs = 2_000;
/** A stalled watch makes data stale only after some time, and the outage counts from then. */
const stalenessMs = 4_000;
/** The most instances that one trial cuts off in turn. */
const turnsMax = 3;

/** The faults that the search may inject. */
interface EtcdFaults {
  readonly allowed: readonly FaultChoice[];
  /** For each member by name: its cut from its peers, and the fault that makes it silent for its clients too. */
  readonly isolations: readonly FaultChoice[];
  readonly silences: readonly FaultChoice[];
  readonly failedReads: readonly FaultChoice[];
}

/** Returns the trials in their order: each way to fail once, and then the long variants that wait for a lease. */
export function etcdTrials(
  scenario: Scenario,
  topology: Topology,
  { allowed, isolations, silences, failedReads }: EtcdFaults,
): readonly EssentialTrial[] {
  const uses = groupUses(topology);
  if (uses.length === 0) return [];
  const etcds = groupsOf(topology.participants.filter(isEtcd));
  const onEtcd = (wanted: string) =>
    allowed.filter(({ sample, aim }) => sample === wanted && etcds.includes(aim.group));
  const [holdMs, ownMs] = [holdOf(scenario), scenario.explore.holdMs];
  const actions = scenario.actions.map(({ name }) => name);
  const key = scratchKeyOf(topology);
  const compaction = { key, compacts: allowed.some(({ verb }) => verb === 'compact') };
  const holders = uses.filter(mayHoldLease);
  const watches = uses.some((use) => mayUse(use, 'watch'));
  const restartMs = ownMs ?? shortMs;

  function cutsOf(use: GroupUse): readonly EssentialTrial[] {
    if (!mayHoldLease(use) && !mayUse(use, 'watch')) return [];
    // A closed link ends a watch at once. Behind dropped packets, the watch may just resume.
    const [refused = [], dropped = []] = [samples.refuse, samples.cut].map((sample) =>
      onEtcd(sample).filter(({ aim }) => aim.isMain && aim.neighbours.includes(use.group)),
    );
    const cuts = refused.length > 0 ? refused : dropped;
    return cuts.flatMap((_, at) => {
      const turns = at % turnsMax === 0 ? cuts.slice(at, at + turnsMax) : [];
      const names = turns.map(({ aim }) => aim.process);
      return trialOf(`cutting off ${listed(names, 'and')} from etcd`, turns, {
        ms: ownMs ?? (mayHoldLease(use) ? leaseOutageMs(triedTtlMs([use])) : holdMs),
        ...(mayUse(use, 'watch') && { meanwhile: compaction }),
      });
    });
  }

  return [
    ...trialOf('a restart of all members', onEtcd(samples.killAll), {
      ms: restartMs,
      ...(restartMs <= shortMs && { actions }),
      // A member replays the logins since its last commit, which makes their tokens valid again.
      ...(uses.some((use) => mayUse(use, 'login')) && { before: { key, compacts: false } }),
    }),
    // A client may choose another member in each run, so only one stack with all isolations is certain to meet it.
    ...trialOf('the isolation of each member', isolations, {
      ms: ownMs ?? holdMs + (watches ? stalenessMs : 0),
      actions,
      ...(watches && { before: compaction }),
    }),
    ...trialOf('the silence of each member', silences, { ms: holdMs, actions }),
    ...trialOf("the loss of etcd's leader", onEtcd(samples.kill).filter(isOnLeader), { ms: holdMs, actions }),
    ...failedReads.flatMap((choice) =>
      trialOf(`a failed read of ${choice.aim.process} after an event`, [choice], { ms: holdMs }),
    ),
    ...uses.flatMap(cutsOf),
    ...trialOf('an outage of etcd that outlasts the leases', holders.length > 0 ? onEtcd(samples.killAll) : [], {
      ms: ownMs ?? leaseOutageMs(triedTtlMs(holders)),
      // A restart gives each lease its whole TTL again, so an abandoned lease expires only then.
      afterMs: triedTtlMs(holders, ownMs) + expiryDelayMs,
    }),
  ];
}

/**
 * Returns a fault for each entry that reads after a watch event: its link closes just before such a read, for longer
 * than a client would retry it. Only a probe with `put` notices the missed change, because it writes no further one.
 */
export function failedReadsOf(
  scenario: Scenario,
  topology: Topology,
  allowed: readonly FaultChoice[],
): readonly FaultChoice[] {
  if (!scenario.probes.some((probe) => probe.type === 'polled' && probe.put !== undefined)) return [];
  const etcds = groupsOf(topology.participants.filter(isEtcd));
  return groupUses(topology).flatMap(({ group, readAfterEvent }) => {
    const cut = allowed.find(
      ({ sample, aim }) =>
        sample === samples.refuse && aim.isMain && etcds.includes(aim.group) && aim.neighbours.includes(group),
    );
    if (cut === undefined || readAfterEvent === undefined) return [];
    const { process, group: etcd } = cut.aim;
    const before = `${cut.words} --for ${formatMs(holdOf(scenario))}`;
    const words = ['call', '--link', `${process}>${etcd}`, '--match', readAfterEvent, '--before', before];
    const says = `${process}'s read after a watch event fails`;
    return {
      ...cut,
      verb: 'call',
      words: words.map(shellWord).join(' '),
      sample: '',
      says,
      timing: 'armed',
      aliases: [],
    };
  });
}

/**
 * Returns a fault for each entry whose instances take leases: one instance goes offline together with a member, as if
 * they shared a machine. The probes would be excused by the loss of their own instance, so it is another one.
 */
export function machineLossesOf(
  scenario: Scenario,
  topology: Topology,
  allowed: readonly FaultChoice[],
  probed: readonly string[],
): readonly SingleFault[] {
  const [member] = onEachMemberOf(samples.offline, allowed, topology);
  return groupUses(topology).flatMap((use) => {
    const instances = peersIn(topology, use.group).map(({ name }) => name);
    const instance = instances.find((name) => !probed.includes(name));
    if (member === undefined || instance === undefined || instances.length < 2 || !mayHoldLease(use)) return [];
    const choice = {
      ...member,
      words: `${member.words} ${shellWord(instance)}`,
      says: `${member.aim.process} and ${instance} are offline`,
      aim: { ...member.aim, names: [...member.aim.names, instance, use.group] },
    };
    return singleFault(choice, scenario.explore.holdMs ?? triedTtlMs([use]) + holdOf(scenario));
  });
}

function trialOf(
  essential: string,
  [choice, ...later]: readonly FaultChoice[],
  variant: Partial<SingleFault> & Pick<SingleFault, 'ms'>,
): readonly EssentialTrial[] {
  return choice === undefined ? [] : [{ essential, fault: singleFault(choice, variant.ms, { later, ...variant }) }];
}

/** Returns the longest TTL that can be waited out. `holdMs` is the user's own limit. */
function triedTtlMs(holders: readonly GroupUse[], holdMs: number | null = null): number {
  const limitMs = holdMs ?? 1_000 * ttlLimits.longest;
  const fitting = holders
    .flatMap(({ ttls, unreadable }) => [
      ...ttls.map((ttl) => 1_000 * ttl),
      ...(unreadable || ttls.length === 0 ? [holdMs ?? 1_000 * ttlLimits.assumed] : []),
    ])
    .filter((ms) => ms <= limitMs);
  return Math.max(0, ...fitting);
}

export function leaseOutageMs(ttlMs: number): number {
  return ttlMs + Math.min(Math.max(2 * ttlMs, retriesMs.min), retriesMs.max);
}

/** Returns a key that no process reads or watches, or null. */
function scratchKeyOf({ etcdUses = [] }: Topology): string | null {
  return scratchKeys.find((key) => !etcdUses.some(({ coveredKeys }) => coveredKeys.includes(key))) ?? null;
}
