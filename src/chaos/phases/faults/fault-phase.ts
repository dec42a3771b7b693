import { listed } from '../../../base/english.ts';
import type { Random } from '../../../base/ports.ts';
import { groupUses } from '../../etcd-uses.ts';
import { operationsPattern, type Scenario } from '../../scenario/scenario.ts';
import type { Ran, Script } from '../../search/lab.ts';
import type { BatchPhase, Limits, Proposal, Queue, Shrinking, Suspects, Wording } from '../../search/phase.ts';
import { learnedText } from '../../search/result.ts';
import type { ElectionSequence } from '../../search/search.ts';
import type { Shard, Terms } from '../../search/selection.ts';
import { holdOf, judgesInTheEnd } from '../../search/timing.ts';
import type { Topology } from '../../topology.ts';
import { type Batching, batchOf, type FaultEntry, isLong, isSteered } from './batches.ts';
import { Breadth, pathOf, type Tier } from './breadth.ts';
import { type Candidate, candidatesOf, isolationsOf, leftOutByUser, samples, termsOf } from './candidates.ts';
import { ClusterPlan } from './cluster-plan.ts';
import { etcdCaveats, etcdPassBlockers, slowReconnects } from './etcd-caveats.ts';
import { etcdTrials } from './etcd-trials.ts';
import { injectedIn } from './injected.ts';
import { operationsOf } from './operations.ts';
import { planOf, sequenceOf } from './plan.ts';
import { faultShrinking } from './shrinking.ts';
import { lostDependency, rolesOf } from './singles.ts';
import {
  type EssentialTrial,
  expectedMs,
  isOperations,
  isPlain,
  recoveriesOf,
  stepsOf,
  type Trial,
  type TrialFault,
  trialWords,
} from './trial.ts';
import { faultWording } from './wording.ts';

interface FaultPhaseOptions {
  readonly scenario: Scenario;
  /** The processes that a probe sends its requests to. */
  readonly probed: readonly string[];
  /** A probe belongs to no process, as one with `exec`, or there is no probe. */
  readonly mayProbeAnything?: boolean;
  /** What etcd's members report, such as `3.6.5`. */
  readonly etcdVersion?: string;
  readonly shard?: Shard | undefined;
  readonly sequences?: readonly ElectionSequence[];
  readonly random: Random;
  /** Resolves to the reason for each fault that is left out. */
  exclusionsOf(candidates: readonly Candidate[]): Promise<ReadonlyMap<Candidate, string>>;
}

/** Within a tier, the single faults on a newly seen link come first: each proposal subtracts one more from the rank. */
const tierRanks: Readonly<Record<Tier, number>> = { 'first-of-kind': -30_000, 'on-path': -20_000, 'off-path': -10_000 };
const ranks = {
  essential: -50_000,
  operations: -40_002,
  restore: -40_001,
  rotation: -40_000,
  pair: 1,
  sequence: 2,
  excluded: 3,
} as const;
/** So many sequences are drawn to find one that fits into the remaining time. */
const drawsMax = 20;
const seedMax = 1_000_000;

export class FaultPhase implements BatchPhase<TrialFault> {
  readonly type = 'batch';
  readonly expectedMs = expectedMs;
  readonly shrinking: Shrinking<TrialFault>;
  readonly wording: Wording<TrialFault>;
  readonly #options: FaultPhaseOptions;
  readonly #batching: Batching;
  readonly #clusters: ClusterPlan;
  readonly #allowed: Candidate[] = [];
  readonly #exclusions = new Map<Candidate, string>();
  readonly #knownFaults = new Map<string, Candidate>();
  readonly #knownTrials = new Set<string>();
  /** The names of the essential trials of etcd's clients, by their words. */
  readonly #essentialNames = new Map<string, string>();
  #singleRank = 0;
  readonly #breadth = new Breadth();
  /** What the trial of routine operations leaves out. Null until that trial is planned. */
  #leftOutOperations: readonly string[] | null = null;
  readonly #slowReconnects = new Map<string, string>();
  #topology: Topology = { participants: [], tasks: [], calls: [] };

  constructor(options: FaultPhaseOptions) {
    this.#options = options;
    this.#clusters = new ClusterPlan(
      options.scenario,
      (candidates) => options.exclusionsOf(candidates),
      options.sequences,
    );
    this.shrinking = faultShrinking(this.#knownFaults);
    this.wording = faultWording(options.scenario, options.shard, () => learnedText(this.#topology));
    this.#batching = { holdMs: holdOf(options.scenario), sharesClusters: !judgesInTheEnd(options.scenario) };
  }

  async propose(topology: Topology): Promise<readonly Proposal<TrialFault>[]> {
    const { scenario, probed, random } = this.#options;
    const candidates = candidatesOf(topology).filter(({ words }) => !this.#knownFaults.has(words));
    for (const candidate of candidates) this.#knownFaults.set(candidate.words, candidate);
    const exclusions = await this.#options.exclusionsOf(candidates);
    this.#allowed.push(...candidates.filter((candidate) => !exclusions.has(candidate)));
    for (const [candidate, reason] of exclusions) this.#exclusions.set(candidate, reason);
    this.#topology = topology;
    const roles = rolesOf(probed, topology);
    const { singles, pairs, holdMs: ms } = planOf(scenario, this.#allowed, roles, random);
    const rank = --this.#singleRank;
    const ofEtcd = await this.#etcdTrials(topology);
    const covered = ofEtcd.map(({ fault }) => lostDependency(fault.candidate, roles, topology));
    const essentials = ofEtcd.flatMap(({ fault, essential }) =>
      this.#takeEssential([fault], essential, ranks.essential + rank),
    );
    const operations = await this.#operations(topology);
    const ofClusters = await this.#clusters.propose(topology, [...this.#knownFaults.values()], this.#exclusions);
    // An application that calls the cluster keeps its own trial of the same fault.
    for (const { trial } of ofClusters)
      if (!trial.some(({ candidate }) => roles.dependencies.includes(candidate.aim.group)))
        this.#knownTrials.add(trialWords(trial));
    const added = this.#takeNew(singles, 'single', rank).map((single) => {
      const [lost] = single.trial.flatMap(({ candidate }) => lostDependency(candidate, roles, topology) ?? []);
      return {
        ...single,
        essential: lost && !covered.includes(lost) ? `the loss of ${lost}` : this.#durabilityOf(single.trial),
      };
    });
    const disasters = added.flatMap((single) => {
      const own = ofEtcd.length + operations.length > 0 ? disasterRankOf(single.trial) : undefined;
      return own === undefined ? [] : { ...single, rank: own };
    });
    const others = added.filter(({ trial }) => !disasters.some((disaster) => disaster.trial === trial));
    this.#breadth.cover([
      ...essentials,
      ...operations,
      ...disasters,
      ...ofClusters.filter(({ trial }) => this.#knownTrials.has(trialWords(trial))),
    ]);
    const tiers = this.#breadth.tiersOf(others, this.#options.mayProbeAnything ? null : pathOf(probed, topology));
    return [
      ...essentials,
      ...operations,
      ...disasters,
      ...ofClusters,
      ...others.map((single, at) => ({ ...single, rank: rank + tierRanks[tiers[at] ?? 'off-path'] })),
      ...this.#takeNew(pairs, 'pair', ranks.pair),
      ...[...exclusions].map(
        ([candidate, exclusion]): Proposal<TrialFault> => ({
          trial: [{ candidate, ms, isBehind: false }],
          kind: 'single',
          rank: ranks.excluded,
          exclusion,
        }),
      ),
    ];
  }

  async #etcdTrials(topology: Topology): Promise<readonly EssentialTrial[]> {
    if (groupUses(topology).length === 0) return [];
    const isolations = isolationsOf([...this.#knownFaults.values()], topology);
    const exclusions = await this.#options.exclusionsOf(isolations);
    const allowed = isolations.filter((candidate) => !exclusions.has(candidate));
    return etcdTrials(this.#options.scenario, topology, this.#allowed, allowed);
  }

  /** Resolves to the trial of routine operations, once the application has been seen to use etcd. */
  async #operations(topology: Topology): Promise<readonly Proposal<TrialFault>[]> {
    if (this.#leftOutOperations !== null || groupUses(topology).length === 0) return [];
    const { holdMs: ms } = this.#batching;
    const { candidates, leftOut } = operationsOf(topology, this.#options.etcdVersion ?? '', ms);
    this.#leftOutOperations = [];
    const exclusions = await this.#options.exclusionsOf(candidates);
    const trial = candidates.flatMap((candidate) =>
      exclusions.has(candidate) ? [] : { candidate, ms, isBehind: false },
    );
    // A pattern that leaves only one ordinary fault needs no second trial of it.
    if (trial.length === 0 || (trial.length === 1 && this.#knownFaults.has(trialWords(trial)))) return [];
    const refused = [...exclusions].flatMap(([{ words }, reason]) =>
      reason === leftOutByUser ? [] : `${words} (${reason})`,
    );
    this.#leftOutOperations = [...leftOut, ...refused];
    return [{ trial, kind: 'sequence', rank: ranks.operations, shardKey: operationsPattern }];
  }

  /** A later run may show a use that changes an essential trial. The earlier form then does not stand for it. */
  #takeEssential(trial: Trial, name: string, rank: number): readonly Proposal<TrialFault>[] {
    const words = trialWords(trial);
    if (this.#essentialNames.has(words)) return [];
    const essential = [...this.#essentialNames.values()].includes(name) ? `${name} (${words})` : name;
    this.#essentialNames.set(words, name);
    this.#knownTrials.add(words);
    return [{ trial, kind: 'single', rank, essential, shardKey: shardKeyOf(trial) }];
  }

  observe({ result }: Ran): void {
    this.#clusters.observe(result);
    for (const [probe, text] of slowReconnects(this.#options.scenario, result)) this.#slowReconnects.set(probe, text);
  }

  limits(entries: readonly FaultEntry[]): Limits {
    const leftOut = this.#leftOutOperations ?? [];
    const { passBlockers, gaps, caveats } = this.#clusters.limits(entries);
    const steered = entries.filter(isSteered);
    const countOf = (some: readonly FaultEntry[]) => new Set(some.map(({ trial }) => trial[0]?.candidate)).size;
    const reached = countOf(steered.filter(({ outcome }) => outcome === 'passed' || outcome === 'failed'));
    return {
      ...(steered.length > 0 && { sequences: { planned: countOf(steered), reached } }),
      gaps,
      passBlockers: [...passBlockers, ...etcdPassBlockers(this.#options.scenario, entries)],
      caveats: [
        ...caveats,
        ...etcdCaveats(this.#options.scenario, this.#topology, entries),
        ...(leftOut.length === 0 ? [] : [`the trial of routine operations leaves out ${listed(leftOut, 'and')}`]),
        ...entries
          .filter(({ trial, hasMissed }) => hasMissed && (isOperations(trial) || disasterRankOf(trial) !== undefined))
          .map(({ trial, detail }) => `${trialWords(trial)} was not tried: ${detail}`),
        ...this.#slowReconnects.values(),
      ],
    };
  }

  /** A workload on a store with a data folder is about durability. */
  #durabilityOf([fault]: Trial): string | undefined {
    const isEssential =
      this.#options.scenario.load.type === 'workload' && fault?.candidate.sample === samples.powerFailure;
    return isEssential ? `a power failure of ${fault.candidate.aim.group}` : undefined;
  }

  #takeNew(trials: readonly Trial[], kind: 'single' | 'pair', rank: number): readonly Proposal<TrialFault>[] {
    const added = trials.filter((trial) => !this.#knownTrials.has(trialWords(trial)));
    for (const trial of added) this.#knownTrials.add(trialWords(trial));
    return added.map((trial) => ({
      trial,
      kind,
      rank,
      shardKey: shardKeyOf(trial),
    }));
  }

  improvise(entries: readonly FaultEntry[], leftMs: number): Proposal<TrialFault> | null {
    const { holdMs } = this.#batching;
    if (
      entries.some(
        ({ state, kind, trial }) => state === 'waiting' && (kind === 'single' || expectedMs(trial) <= leftMs),
      )
    )
      return null;
    const repetition = this.#repetition(entries, leftMs);
    if (repetition !== null) return repetition;
    const failed = entries.filter(({ outcome }) => outcome === 'failed');
    const survived = entries
      .flatMap(({ kind, outcome, trial }) => (kind === 'single' && outcome === 'passed' ? trial : []))
      .filter(
        (fault) => fault.ms === holdMs && isPlain(fault) && !failed.some((done) => this.supersedes(done, [fault])),
      )
      .map(({ candidate }) => candidate);
    for (let draws = 0; draws < drawsMax && survived.length > 0; draws++) {
      const trial = sequenceOf(survived, holdMs, this.#options.random);
      if (expectedMs(trial) <= leftMs) return { trial, kind: 'sequence', rank: ranks.sequence };
    }
    return null;
  }

  /** Returns an election sequence with other timing, unless those would get more than half of the improvised time. */
  #repetition(entries: readonly FaultEntry[], leftMs: number): Proposal<TrialFault> | null {
    const { random } = this.#options;
    const timeOf = (some: readonly FaultEntry[]) => expectedMs(some.flatMap(({ trial }) => trial));
    const improvised = entries.filter(({ rank }) => rank === ranks.sequence);
    const failed = entries.flatMap(({ outcome, trial }) =>
      outcome === 'failed' ? trial.map(({ candidate }) => candidate) : [],
    );
    const originals = entries.flatMap((entry) => (isSteered(entry) && !improvised.includes(entry) ? entry.trial : []));
    const open = originals.filter(({ candidate }) => !failed.includes(candidate));
    const repeated = improvised.filter(isSteered);
    const fault = open[repeated.length % open.length];
    if (fault?.sequence === undefined) return null;
    const trial = [{ ...fault, sequence: { ...fault.sequence, seed: random.below(seedMax) } }];
    const fits = expectedMs(trial) <= Math.min(leftMs, timeOf(improvised) - 2 * timeOf(repeated));
    return fits ? { trial, kind: 'sequence', rank: ranks.sequence, mayMiss: true } : null;
  }

  batchOf(queue: Queue<TrialFault>, leftMs: number): readonly FaultEntry[] {
    return batchOf(
      { ...queue, offered: this.#clusters.startable(queue.entries, queue.offered) },
      leftMs,
      this.#batching,
    );
  }

  isLong(entry: FaultEntry): boolean {
    return entry.kind !== 'single' || isLong(entry, this.#batching);
  }

  isShort({ trial }: FaultEntry): boolean {
    return trial.some(({ ms }) => ms < this.#batching.holdMs);
  }

  completedIn({ result }: Ran, batch: readonly FaultEntry[]): number {
    let waits = result.steps.filter(({ until, outcome }) => until === 'recovered' && outcome === 'passed').length;
    for (const [at, { trial }] of batch.entries()) {
      waits -= recoveriesOf(trial);
      if (waits < 0) return at;
    }
    return batch.length;
  }

  /** An operation is tried alone first, because the earlier ones have passed. */
  suspectsIn({ result }: Ran, batch: readonly FaultEntry[]): Suspects<TrialFault> | null {
    const [entry] = batch;
    if (entry === undefined || !isOperations(entry.trial)) return null;
    const history = entry.trial.slice(0, Math.max(1, injectedIn(result, entry.trial).length));
    return { trial: history.slice(-1), history };
  }

  mostlyWaits({ rank }: FaultEntry): boolean {
    return rank >= ranks.operations && rank <= ranks.rotation;
  }

  /** A fault gets no more trials if it has failed by itself, or has had no effect. */
  supersedes({ kind, outcome, detail, hasMissed, trial: [fault] }: FaultEntry, trial: Trial): string | null {
    const { holdMs } = this.#batching;
    if (kind !== 'single' || fault === undefined || fault.ms > holdMs) return null;
    if (!trial.some(({ candidate }) => candidate === fault.candidate)) return null;
    // A stale connection says nothing about the longer trials of a held fault.
    if (fault.idleMs !== undefined && fault.candidate.timing === 'held') return null;
    if (outcome === 'failed') return `another trial of ${fault.candidate.words} has failed`;
    // A short fault may have ended before any traffic met it.
    return hasMissed && fault.ms === holdMs && isPlain(fault) ? detail : null;
  }

  termsOf({ candidate }: TrialFault): Terms {
    return termsOf(candidate);
  }

  scriptOf(trial: Trial): Script {
    const [sequence] = trial.flatMap((fault) => fault.sequence ?? []);
    return {
      steps: stepsOf(trial),
      ...((sequence !== undefined || trial.some(({ storm }) => storm !== undefined)) && { demandsNoProgress: true }),
      ...(sequence && { expect: sequence.file.expect }),
      ...(sequence?.isCalled === false && { settleMs: 0 }),
      ...(sequence?.seed !== undefined && { seed: sequence.seed }),
    };
  }
}

function shardKeyOf(trial: Trial): string {
  return trial.map(({ candidate }) => candidate.words).join();
}

/** A restore and a rotation of the certificates follow the routine operations. */
function disasterRankOf([fault]: Trial): number | undefined {
  const sample = fault?.candidate.sample;
  return sample === samples.restore ? ranks.restore : sample === samples.rotation ? ranks.rotation : undefined;
}
