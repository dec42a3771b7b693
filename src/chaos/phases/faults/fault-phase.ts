import type { Random } from '../../../base/ports.ts';
import { groupUses } from '../../etcd-uses.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import type { Ran, Script } from '../../search/lab.ts';
import type { BatchPhase, Limits, Proposal, Queue, Shrinking, Wording } from '../../search/phase.ts';
import { learnedText } from '../../search/result.ts';
import type { Shard, Terms } from '../../search/selection.ts';
import { holdOf, judgesInTheEnd } from '../../search/timing.ts';
import type { Topology } from '../../topology.ts';
import { type Batching, batchOf, type FaultEntry, isLong } from './batches.ts';
import { type Candidate, candidatesOf, isolationsOf, samples, termsOf } from './candidates.ts';
import { etcdCaveats, etcdDoubts, slowReconnects } from './etcd-caveats.ts';
import { type EtcdTrial, etcdTrials } from './etcd-trials.ts';
import { planOf, sequenceOf } from './plan.ts';
import { faultShrinking } from './shrinking.ts';
import { lostDependency, rolesOf } from './singles.ts';
import { expectedMs, isPlain, recoveriesOf, stepsOf, type Trial, type TrialFault, trialWords } from './trial.ts';
import { faultWording } from './wording.ts';

interface FaultPhaseOptions {
  readonly scenario: Scenario;
  /** The processes that a probe sends its requests to. */
  readonly probed: readonly string[];
  readonly shard?: Shard | undefined;
  readonly random: Random;
  /** Resolves to the reason for each fault that is left out. */
  exclusionsOf(candidates: readonly Candidate[]): Promise<ReadonlyMap<Candidate, string>>;
}

/** Single faults have negative ranks, so that those on a newly seen link come first. */
const ranks = { pair: 1, sequence: 2, excluded: 3 } as const;
/** So many sequences are drawn to find one that fits into the remaining time. */
const drawsMax = 20;
export class FaultPhase implements BatchPhase<TrialFault> {
  readonly type = 'batch';
  readonly expectedMs = expectedMs;
  readonly shrinking: Shrinking<TrialFault>;
  readonly wording: Wording<TrialFault>;
  readonly #options: FaultPhaseOptions;
  readonly #batching: Batching;
  readonly #allowed: Candidate[] = [];
  readonly #knownFaults = new Map<string, Candidate>();
  readonly #knownTrials = new Set<string>();
  /** The names of the essential trials of etcd's clients, by their words. */
  readonly #essentialNames = new Map<string, string>();
  #singleRank = 0;
  readonly #slowReconnects = new Map<string, string>();
  #topology: Topology = { participants: [], tasks: [], calls: [] };

  constructor(options: FaultPhaseOptions) {
    this.#options = options;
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
    this.#topology = topology;
    const roles = rolesOf(probed, topology);
    const { singles, pairs, holdMs: ms } = planOf(scenario, this.#allowed, roles, random);
    const rank = --this.#singleRank;
    const ofEtcd = await this.#etcdTrials(topology);
    const covered = ofEtcd.map(({ fault }) => lostDependency(fault.candidate, roles, topology));
    return [
      ...ofEtcd.flatMap(({ fault, essential }) => this.#takeEssential([fault], essential, rank)),
      ...this.#takeNew(singles, 'single', rank).map((single) => {
        const [lost] = single.trial.flatMap(({ candidate }) => lostDependency(candidate, roles, topology) ?? []);
        return {
          ...single,
          essential: lost && !covered.includes(lost) ? `the loss of ${lost}` : this.#durabilityOf(single.trial),
        };
      }),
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

  async #etcdTrials(topology: Topology): Promise<readonly EtcdTrial[]> {
    if (groupUses(topology).length === 0) return [];
    const isolations = isolationsOf([...this.#knownFaults.values()], topology);
    const exclusions = await this.#options.exclusionsOf(isolations);
    const allowed = isolations.filter((candidate) => !exclusions.has(candidate));
    return etcdTrials(this.#options.scenario, topology, this.#allowed, allowed);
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
    for (const [probe, text] of slowReconnects(this.#options.scenario, result)) this.#slowReconnects.set(probe, text);
  }

  limits(entries: readonly FaultEntry[]): Limits {
    return {
      doubts: etcdDoubts(this.#options.scenario, entries),
      caveats: [...etcdCaveats(this.#options.scenario, this.#topology, entries), ...this.#slowReconnects.values()],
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

  batchOf(queue: Queue<TrialFault>, leftMs: number): readonly FaultEntry[] {
    return batchOf(queue, leftMs, this.#batching);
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
    return { steps: stepsOf(trial) };
  }
}

function shardKeyOf(trial: Trial): string {
  return trial.map(({ candidate }) => candidate.words).join();
}
