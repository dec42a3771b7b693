import { qualifier, qualifiersOf } from '../../../base/notices/qualifier.ts';
import type { Random } from '../../../base/ports.ts';
import { listed } from '../../../base/text/english.ts';
import { formatMs } from '../../../faults/model/words.ts';
import { groupUses } from '../../etcd-uses.ts';
import { operationsPattern, type Scenario } from '../../scenario/scenario.ts';
import type { Ran, Script } from '../../search/lab.ts';
import type { BatchPhase, Limits, Proposal, Queue, Shrinking, Suspects, Wording } from '../../search/phase.ts';
import type { SequenceFile } from '../../search/search.ts';
import type { Shard, Terms } from '../../search/selection.ts';
import type { Symptom } from '../../search/symptom.ts';
import { holdOf, idleRunMs, judgesInTheEnd } from '../../search/timing.ts';
import { testedClusters } from '../../tested-clusters.ts';
import type { Topology } from '../../topology.ts';
import { type Batching, batchOf, type FaultEntry, isElectionSequence, isLong } from './batches.ts';
import { Breadth, pathOf } from './breadth.ts';
import {
  choicesOf,
  type ExclusionsOf,
  type FaultChoice,
  leftOutByUser,
  onEachMemberOf,
  samples,
  termsOf,
} from './choices.ts';
import { ClusterPlan } from './cluster-plan.ts';
import { withRepeatedPowerFailure } from './cluster-trials.ts';
import { etcdQualifiers, slowReconnects } from './etcd-caveats.ts';
import { etcdTrials, failedReadsOf, machineLossesOf } from './etcd-trials.ts';
import { injectedIn } from './injected.ts';
import { type EssentialTrial, faultsIn, type Move, sequencesIn, singleFault, type Trial } from './move.ts';
import { operationsOf } from './operations.ts';
import { comesEarly, type Place, placeOf, rankOf } from './order.ts';
import { scaledPerSecond } from './pace.ts';
import { isRerun, rerunOf, withPlainKills } from './plain-kills.ts';
import { combinationOf, planOf } from './plan.ts';
import { faultShrinking } from './shrinking.ts';
import { lostDependency, rolesOf } from './singles.ts';
import { expectedMs, groupsHitBy, isOperations, isPlain, recoveriesOf, stepsOf, trialWords } from './trial.ts';
import { drawSeed, isVaried } from './variations.ts';
import { faultWording } from './wording.ts';

interface FaultPhaseOptions {
  readonly scenario: Scenario;
  /** The processes that a probe sends its requests to. */
  readonly probed: readonly string[];
  /** A probe belongs to no process, as a probe with `exec`, or there is no probe. */
  readonly mayProbeAnything?: boolean;
  /** What etcd's members report, such as `3.6.5`. */
  readonly etcdVersion?: string;
  /** The search is about a Raft, and no application calls any of its clusters. */
  readonly testsOnlyRaft?: boolean;
  readonly shard?: Shard | undefined;
  readonly sequences?: readonly SequenceFile[];
  readonly random: Random;
  readonly exclusionsOf: ExclusionsOf;
}

/** So many combinations are drawn to find a combination that fits into the remaining time. */
const drawsMax = 20;

export class FaultPhase implements BatchPhase<Move> {
  readonly type = 'batch';
  readonly expectedMs = expectedMs;
  readonly shrinking: Shrinking<Move>;
  readonly wording: Wording<Move>;
  readonly #options: FaultPhaseOptions;
  readonly #batching: Batching;
  readonly #clusters: ClusterPlan;
  readonly #allowed: FaultChoice[] = [];
  readonly #exclusions = new Map<FaultChoice, string>();
  readonly #knownFaults = new Map<string, FaultChoice>();
  readonly #knownTrials = new Set<string>();
  /** The names of the essential trials of etcd's clients, by their words. */
  readonly #essentialNames = new Map<string, string>();
  #round = 0;
  readonly #breadth = new Breadth();
  /** What the trial of routine operations leaves out. Null until that trial is planned. */
  #leftOutOperations: readonly string[] | null = null;
  readonly #slowReconnects = new Map<string, string>();
  /** The detail of the first check that has missed progress under an unverified cut. A later pass does not clear it. */
  #unverifiedCut: string | undefined;
  #topology: Topology = { participants: [], tasks: [], calls: [] };

  constructor(options: FaultPhaseOptions) {
    this.#options = options;
    this.#clusters = new ClusterPlan(options.scenario, options.exclusionsOf, options.random, options.sequences);
    this.shrinking = faultShrinking(this.#knownFaults);
    this.wording = faultWording(options.scenario, options.shard, () => this.#topology);
    this.#batching = { holdMs: holdOf(options.scenario), sharesClusters: !judgesInTheEnd(options.scenario) };
  }

  async propose(topology: Topology): Promise<readonly Proposal<Move>[]> {
    return (await this.#newTrials(topology)).map((proposal) => this.#withPriority(proposal));
  }

  /**
   * Beside an application, only the sequences precede the trials of the application's actions. Without actions, a client
   * of etcd meets each way to fail before the search shrinks a finding.
   */
  #withPriority(proposal: Proposal<Move>): Proposal<Move> {
    const { testsOnlyRaft, scenario } = this.#options;
    const isBroad = testsOnlyRaft || (scenario.actions.length === 0 && groupUses(this.#topology).length > 0);
    const isEarly = comesEarly(proposal) && (isBroad || isPlainSequence(proposal.trial));
    return isEarly ? { ...proposal, priority: 'early' } : proposal;
  }

  async #newTrials(topology: Topology): Promise<readonly Proposal<Move>[]> {
    const { scenario, probed, random } = this.#options;
    const choices = choicesOf(topology).filter(({ words }) => !this.#knownFaults.has(words));
    for (const choice of choices) this.#knownFaults.set(choice.words, choice);
    const exclusions = await this.#options.exclusionsOf(choices);
    this.#allowed.push(...choices.filter((choice) => !exclusions.has(choice)));
    for (const [choice, reason] of exclusions) this.#exclusions.set(choice, reason);
    this.#topology = topology;
    const roles = rolesOf(probed, topology);
    const { singles, pairs, holdMs: ms } = planOf(scenario, this.#allowed, roles, random);
    const round = ++this.#round;
    const ofEtcd = await this.#etcdTrials(topology);
    const covered = ofEtcd.map(({ fault }) => lostDependency(fault.choice, roles, topology));
    const essentials = ofEtcd.flatMap(({ fault, essential }) =>
      this.#takeEssential([fault], essential, rankOf('essential for clients of etcd', round)),
    );
    const operations = await this.#operations(topology);
    const ofClusters = await this.#clusters.propose(topology, [...this.#knownFaults.values()], this.#exclusions);
    // An application that calls the cluster keeps its own trial of the same fault.
    for (const { trial } of ofClusters)
      if (!groupsHitBy(trial).some((group) => roles.dependencies.includes(group)))
        this.#knownTrials.add(trialWords(trial));
    const tested = testedClusters(topology);
    const repeated = singles.map((trial) => withRepeatedPowerFailure(trial, tested, ms));
    const added = this.#takeNew(repeated, 'single', 0).map((single) => {
      const [lost] = faultsIn(single.trial).flatMap(({ choice }) => lostDependency(choice, roles, topology) ?? []);
      return {
        ...single,
        essential: lost && !covered.includes(lost) ? `the loss of ${lost}` : this.#durabilityOf(single.trial),
      };
    });
    const disasters = added.flatMap((single) => {
      const place = ofEtcd.length + operations.length > 0 ? disasterOf(single.trial) : undefined;
      return place === undefined ? [] : { ...single, rank: rankOf(place) };
    });
    const others = added.filter(({ trial }) => !disasters.some((disaster) => disaster.trial === trial));
    this.#breadth.etcds = roles.etcds;
    this.#breadth.cover([
      ...essentials,
      ...operations,
      ...disasters,
      ...ofClusters.filter(({ trial }) => this.#knownTrials.has(trialWords(trial))),
    ]);
    const places = this.#breadth.placesOf(others, this.#options.mayProbeAnything ? null : pathOf(probed, topology));
    return [
      ...essentials,
      ...(await this.#machineLosses(topology)),
      ...operations,
      ...disasters,
      ...ofClusters,
      ...others.map((single, at) => {
        // Repeated power failures stand for the cuts at file calls, so an earlier kill does not cover them.
        const place = singles.includes(single.trial) ? places[at] : 'first fault of its kind';
        return { ...single, rank: rankOf(place ?? 'fault off that path', round) };
      }),
      ...this.#takeNew(pairs, 'pair', rankOf('pair')),
      ...[...exclusions].map(
        ([choice, exclusion]): Proposal<Move> => ({
          trial: [singleFault(choice, ms)],
          kind: 'single',
          rank: rankOf('excluded'),
          exclusion,
        }),
      ),
    ];
  }

  async #etcdTrials(topology: Topology): Promise<readonly EssentialTrial[]> {
    if (groupUses(topology).length === 0) return [];
    const known = [...this.#knownFaults.values()];
    const isolations = await this.#allowedAmong(onEachMemberOf(samples.isolate, known, topology));
    const offline = await this.#allowedAmong(onEachMemberOf(samples.offline, known, topology));
    // A paused member is silent too, also for clients that bypass the relay.
    const silences =
      offline.length > 0 ? offline : await this.#allowedAmong(onEachMemberOf(samples.pause, known, topology));
    const failedReads = await this.#allowedAmong(failedReadsOf(this.#options.scenario, topology, this.#allowed));
    return etcdTrials(this.#options.scenario, topology, { allowed: this.#allowed, isolations, silences, failedReads });
  }

  async #allowedAmong(choices: readonly FaultChoice[]): Promise<readonly FaultChoice[]> {
    const exclusions = await this.#options.exclusionsOf(choices);
    return choices.filter((choice) => !exclusions.has(choice));
  }

  /** Resolves to a trial for each entry whose instances share a lease: one of them is gone with a member. */
  async #machineLosses(topology: Topology): Promise<readonly Proposal<Move>[]> {
    const { scenario, probed } = this.#options;
    const losses = machineLossesOf(scenario, topology, this.#allowed, probed);
    const allowed = await this.#allowedAmong(losses.map(({ choice }) => choice));
    const trials = losses.flatMap((fault) => (allowed.includes(fault.choice) ? [[fault]] : []));
    return this.#takeNew(trials, 'single', rankOf('loss of a machine'));
  }

  /** Resolves to the trial of routine operations, once the application has been seen to use etcd. */
  async #operations(topology: Topology): Promise<readonly Proposal<Move>[]> {
    if (this.#leftOutOperations !== null || groupUses(topology).length === 0) return [];
    const { holdMs: ms } = this.#batching;
    const { choices, leftOut } = operationsOf(topology, this.#options.etcdVersion ?? '', ms);
    this.#leftOutOperations = [];
    const exclusions = await this.#options.exclusionsOf(choices);
    const trial = choices.flatMap((choice) => (exclusions.has(choice) ? [] : singleFault(choice, ms)));
    // A pattern that leaves only one ordinary fault needs no second trial of that fault.
    if (trial.length === 0 || (trial.length === 1 && this.#knownFaults.has(trialWords(trial)))) return [];
    const refused = [...exclusions].flatMap(([{ words }, reason]) =>
      reason === leftOutByUser ? [] : `${words} (${reason})`,
    );
    this.#leftOutOperations = [...leftOut, ...refused];
    return [{ trial, kind: 'sequence', rank: rankOf('routine operations'), shardKey: operationsPattern }];
  }

  /**
   * A later run may show a use that changes an essential trial. The earlier form then does not stand for the changed
   * trial.
   */
  #takeEssential(trial: Trial, name: string, rank: number): readonly Proposal<Move>[] {
    const words = trialWords(trial);
    if (this.#essentialNames.has(words)) return [];
    const essential = [...this.#essentialNames.values()].includes(name) ? `${name} (${words})` : name;
    this.#essentialNames.set(words, name);
    this.#knownTrials.add(words);
    return [{ trial, kind: 'single', rank, essential, shardKey: shardKeyOf(trial) }];
  }

  observe({ result }: Ran): void {
    this.#clusters.observe(result);
    this.#unverifiedCut ??= result.checks.find(({ code }) => code === 'unverified-cut')?.detail;
    for (const [probe, text] of slowReconnects(this.#options.scenario, result)) this.#slowReconnects.set(probe, text);
  }

  limits(entries: readonly FaultEntry[]): Limits {
    const leftOut = this.#leftOutOperations ?? [];
    const steered = entries.filter(isElectionSequence);
    const countOf = (some: readonly FaultEntry[]) =>
      new Set(some.map(({ trial }) => sequencesIn(trial)[0]?.words)).size;
    const reached = countOf(steered.filter(({ outcome }) => outcome === 'passed' || outcome === 'failed'));
    return {
      ...(steered.length > 0 && { sequences: { planned: countOf(steered), reached } }),
      qualifiers: [
        ...this.#clusters.qualifiers(entries),
        ...(this.#unverifiedCut === undefined ? [] : [qualifier('not-covered', this.#unverifiedCut)]),
        ...etcdQualifiers(this.#options.scenario, this.#topology, entries),
        ...qualifiersOf('untried-fault', [
          ...(leftOut.length === 0 ? [] : [`the trial of routine operations leaves out ${listed(leftOut, 'and')}`]),
          ...entries
            .filter(({ trial, hasMissed }) => hasMissed && (isOperations(trial) || disasterOf(trial) !== undefined))
            .map(({ trial, detail }) => `${trialWords(trial)} was not tried: ${detail}`),
        ]),
        ...qualifiersOf('caveat', this.#slowReconnects.values()),
      ],
    };
  }

  /** A workload on a store with a data folder is about durability. */
  #durabilityOf(trial: Trial): string | undefined {
    const [fault] = faultsIn(trial);
    const isEssential =
      this.#options.scenario.load.type === 'workload' && fault?.choice.sample === samples.powerFailure;
    return isEssential ? `a power failure of ${fault.choice.aim.group}` : undefined;
  }

  #takeNew(trials: readonly Trial[], kind: 'single' | 'pair', rank: number): readonly Proposal<Move>[] {
    const added = trials.filter((trial) => !this.#knownTrials.has(trialWords(trial)));
    for (const trial of added) this.#knownTrials.add(trialWords(trial));
    return added.map((trial) => ({
      trial,
      kind,
      rank,
      shardKey: shardKeyOf(trial),
    }));
  }

  improvise(entries: readonly FaultEntry[], leftMs: number): Proposal<Move> | null {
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
      .flatMap(({ kind, outcome, trial }) => (kind === 'single' && outcome === 'passed' ? faultsIn(trial) : []))
      .filter(
        (fault) =>
          fault.ms === holdMs &&
          isPlain(fault) &&
          !fault.choice.staysDown &&
          !failed.some((done) => this.supersedes(done, [fault])),
      )
      .map(({ choice }) => choice);
    for (let draws = 0; draws < drawsMax && survived.length > 0; draws++) {
      const trial = combinationOf(survived, holdMs, this.#options.random);
      if (expectedMs(trial) <= leftMs) return { trial, kind: 'sequence', rank: rankOf('improvised') };
    }
    return null;
  }

  /**
   * Returns an election sequence with other timing, unless such repetitions would get more than half of the improvised
   * time.
   */
  #repetition(entries: readonly FaultEntry[], leftMs: number): Proposal<Move> | null {
    const { random } = this.#options;
    const timeOf = (some: readonly FaultEntry[]) => expectedMs(some.flatMap(({ trial }) => trial));
    const improvised = entries.filter((entry) => placeOf(entry) === 'improvised');
    const failed = entries.filter(endsSequence).flatMap(({ trial }) => sequencesIn(trial));
    const open = entries
      .flatMap((entry) => (improvised.includes(entry) || isRerun(entry) ? [] : sequencesIn(entry.trial)))
      .filter(({ file }) => !failed.some((other) => other.file === file));
    const repeated = improvised.filter(isElectionSequence);
    const sequence = open[repeated.length % open.length];
    if (sequence === undefined) return null;
    const trial = [{ ...sequence, seed: drawSeed(random) }];
    const fits = expectedMs(trial) <= Math.min(leftMs, timeOf(improvised) - 2 * timeOf(repeated));
    return fits ? { trial, kind: 'sequence', rank: rankOf('improvised'), mayMiss: true } : null;
  }

  batchOf(queue: Queue<Move>, leftMs: number): readonly FaultEntry[] {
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
    return trial.some((move) => move.type !== 'fault' || move.ms < this.#batching.holdMs);
  }

  completedIn({ result }: Pick<Ran, 'result'>, batch: readonly FaultEntry[], byMs = Number.POSITIVE_INFINITY): number {
    let waits = result.steps.filter(
      ({ until, outcome, endMs }) => until === 'recovered' && outcome === 'passed' && endMs <= byMs,
    ).length;
    for (const [at, { trial }] of batch.entries()) {
      waits -= recoveriesOf(trial);
      if (waits < 0) return at;
    }
    return batch.length;
  }

  unrunSequences(waiting: readonly FaultEntry[]): readonly FaultEntry[] {
    return waiting.filter((entry) => isPlainSequence(entry.trial) && entry.outcome === 'not-tried' && !isRerun(entry));
  }

  withSeed(trial: Trial, seed: number): Trial | null {
    const [sequence] = sequencesIn(trial);
    return sequence !== undefined && isVaried(sequence) ? [{ ...sequence, seed }] : null;
  }

  /** An operation is tried alone first, because the earlier operations have passed. */
  suspectsIn(ran: Ran, symptom: Symptom, batch: readonly FaultEntry[]): Suspects<Move> | null {
    const [entry] = batch;
    if (entry === undefined || !isOperations(entry.trial)) return null;
    const history = entry.trial.slice(0, Math.max(1, injectedIn({ ran, trial: entry.trial, symptom }).length));
    return { trial: history.slice(-1), history };
  }

  /**
   * The trial of an earlier finding keeps its steps, because the trial is to show whether that scenario still fails.
   */
  pastCrash(entry: FaultEntry): Trial {
    return placeOf(entry) === undefined ? entry.trial : withPlainKills(entry.trial);
  }

  rerunOf(failed: FaultEntry, hasCrashed: boolean): Proposal<Move> | null {
    const rerun = hasCrashed ? rerunOf(failed) : null;
    return rerun && this.#withPriority(rerun);
  }

  mostlyWaits(entry: FaultEntry): boolean {
    if (sequencesIn(entry.trial).some(({ cluster }) => this.#clusters.paceOf(cluster)?.isSlow)) return true;
    const place = placeOf(entry);
    const waitsForLease = faultsIn(entry.trial).some(({ ms }) => ms > 2 * this.#batching.holdMs);
    if (place === 'essential for clients of etcd' || place === 'loss of a machine') return waitsForLease;
    return place === 'routine operations' || place === 'restore' || place === 'rotation of certificates';
  }

  /** A fault gets no more trials if it has failed by itself, or has had no effect. A failed sequence is not varied. */
  supersedes(done: FaultEntry, trial: Trial): string | null {
    const {
      kind,
      outcome,
      detail,
      hasMissed,
      symptom,
      trial: [fault],
    } = done;
    const { holdMs } = this.#batching;
    if (fault?.type === 'sequence' && endsSequence(done) && symptom?.stillHolds === undefined) {
      const isVariation = sequencesIn(trial).some((other) => other.file === fault.file && isVaried(other));
      return isVariation ? `the ${fault.words} has failed` : null;
    }
    if (kind !== 'single' || fault?.type !== 'fault' || fault.ms > holdMs) return null;
    if (!faultsIn(trial).some(({ choice }) => choice === fault.choice)) return null;
    // A stale connection says nothing about the longer trials of a held fault.
    if (fault.idleMs !== undefined && fault.choice.timing === 'held') return null;
    // The further trials are judged by a weaker consistency.
    if (symptom?.stillHolds !== undefined) return null;
    if (outcome === 'failed') return `another trial of ${fault.choice.words} has failed`;
    // A short fault may have ended before any traffic met the fault.
    return hasMissed && fault.ms === holdMs && isPlain(fault) ? detail : null;
  }

  termsOf(move: Move): Terms {
    return move.type === 'fault' ? termsOf(move.choice) : move.terms;
  }

  scriptOf(trial: Trial): Script {
    const { scenario } = this.#options;
    const [sequence] = sequencesIn(trial);
    const [pace] = trial.flatMap((move) =>
      move.type === 'sequence' || (move.type === 'storm' && move.ending)
        ? (this.#clusters.paceOf(move.cluster) ?? [])
        : [],
    );
    const isIdle = trial.length === 0 && scenario.load.type === 'workload';
    return {
      steps: [...(isIdle ? [{ wait: formatMs(idleRunMs(scenario)) }] : []), ...stepsOf(trial)],
      ...(trial.some(({ type }) => type !== 'fault') && { demandsNoProgress: true, asksDeposed: false }),
      // A synchronous primary blocks during the cut, which then adds to the outage of the failover.
      ...(faultsIn(trial).some(({ afterCut }) => afterCut) && { demandsNoProgress: true }),
      ...(trial.some((move) => move.type !== 'fault' && !move.isCalled) && { settleMs: 0 }),
      ...(pace && { electionTimeoutMs: pace.electionTimeoutMs }),
      ...(sequence && pace?.isSlow && { perSecond: scaledPerSecond(pace) }),
      ...(sequence && { expect: sequence.file.expect }),
      ...(sequence?.seed !== undefined && { seed: sequence.seed }),
    };
  }
}

/** After a crash that a power failure has caused, a sequence goes on with plain kills. */
function endsSequence({ outcome, symptom }: FaultEntry): boolean {
  return outcome === 'failed' && symptom?.isAfterPowerFailure !== true;
}

function isPlainSequence(trial: Trial): boolean {
  return sequencesIn(trial).some(({ seed }) => seed === undefined);
}

function shardKeyOf(trial: Trial): string {
  return faultsIn(trial)
    .map(({ choice }) => choice.words)
    .join();
}

function disasterOf(trial: Trial): Place | undefined {
  const sample = faultsIn(trial)[0]?.choice.sample;
  return sample === samples.restore ? 'restore' : sample === samples.rotation ? 'rotation of certificates' : undefined;
}
