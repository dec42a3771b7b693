/** Proposes the trials of the clusters under test, and keeps what their failovers have shown. Pure. */

import { groupBy } from '../../../base/group-by.ts';
import type { Random } from '../../../base/ports.ts';
import { type Qualifier, qualifiersOf } from '../../../base/qualifier.ts';
import { typicalFailoverMs } from '../../../faults/elections/election-time.ts';
import { isEtcd, isRaft } from '../../../supervisor/participant.ts';
import type { ScenarioResult, StepResult } from '../../result/result.ts';
import { type Scenario, stormPattern } from '../../scenario/scenario.ts';
import type { Proposal } from '../../search/phase.ts';
import type { SequenceFile } from '../../search/search.ts';
import { type TestedCluster, testedClusters } from '../../tested-clusters.ts';
import type { Topology } from '../../topology.ts';
import type { FaultEntry } from './batches.ts';
import type { ExclusionsOf, FaultChoice } from './choices.ts';
import { clusterFaults, clusterTrials } from './cluster-trials.ts';
import { type ElectionSequence, faultsIn, type Move, sequencesIn } from './move.ts';
import { comesEarly, type Place, rankOf } from './order.ts';
import { type Pace, paceOf } from './pace.ts';
import { planEnding, planSequences } from './sequences.ts';
import { stormOf, stormParts } from './storm.ts';
import { variationSeeds } from './variations.ts';

export class ClusterPlan {
  readonly #scenario: Scenario;
  readonly #exclusionsOf: ExclusionsOf;
  readonly #random: Random;
  readonly #sequences: readonly SequenceFile[];
  readonly #sequenceGaps: string[] = [];
  readonly #sequenceCaveats: string[] = [];
  /** The sentences about steps that did less than they say, one for each consequence. */
  readonly #shortfalls = new Map<string, string>();
  /** By cluster. */
  readonly #gaps = new Map<string, readonly string[]>();
  readonly #failoversMs = new Map<string, readonly number[]>();
  readonly #rafts = new Map<string, TestedCluster>();
  /** Sequences steer only one Raft. */
  readonly #timeoutsMs: number[] = [];
  readonly #proposed = new Set<string>();
  /** The sentences about faults after which nobody took over, by their steps. */
  readonly #unreplaced = new Map<string, string>();

  constructor(scenario: Scenario, exclusionsOf: ExclusionsOf, random: Random, sequences: readonly SequenceFile[] = []) {
    this.#random = random;
    this.#sequences = sequences;
    this.#scenario = scenario;
    this.#exclusionsOf = exclusionsOf;
  }

  /** Resolves to the new trials. `exclusions` has the reason for each of the `choices` that is left out. */
  async propose(
    topology: Topology,
    choices: readonly FaultChoice[],
    exclusions: ReadonlyMap<FaultChoice, string>,
  ): Promise<readonly Proposal<Move>[]> {
    const proposals: Proposal<Move>[] = [];
    for (const cluster of testedClusters(topology)) {
      const { name, isCalled } = cluster;
      const faults = clusterFaults(cluster, choices, exclusions);
      const ofStops = await this.#exclusionsOf(faults.filter((fault) => !choices.includes(fault)));
      const { trials, gaps } = clusterTrials(this.#scenario, cluster, faults, new Map([...exclusions, ...ofStops]));
      this.#gaps.set(name, gaps);
      if (isRaft(cluster.members)) this.#rafts.set(name, cluster);
      const rank = rankOf(isCalled ? 'essential for a called cluster' : 'essential for a cluster');
      for (const { essential, fault } of trials.filter((trial) => this.#isNew(trial.essential)))
        proposals.push({ trial: [fault], kind: 'single', rank, essential, shardKey: `cluster ${name}` });
      if (this.#isNew(name))
        proposals.push(
          ...(await this.#electionSequences(cluster, topology)),
          ...(await this.#storm(cluster, topology)),
        );
    }
    return proposals;
  }

  #isNew(key: string): boolean {
    if (this.#proposed.has(key)) return false;
    this.#proposed.add(key);
    return true;
  }

  async #electionSequences(cluster: TestedCluster, topology: Topology): Promise<readonly Proposal<Move>[]> {
    if (!isRaft(cluster.members)) return [];
    const subject = { cluster, topology, scenario: this.#scenario };
    const { sequences, gaps, caveats } = await planSequences(
      this.#sequences,
      subject,
      this.#exclusionsOf,
      () => this.paceOf(cluster.name)?.electionTimeoutMs ?? this.#failoverOf(cluster)(),
    );
    this.#sequenceGaps.push(...gaps);
    this.#sequenceCaveats.push(...caveats);
    const early = firstOfEachFeature(sequences, cluster);
    const placeOf = (sequence: ElectionSequence): Place => {
      if (cluster.isCalled) return 'election sequence on a called cluster';
      if (sequence.file.isEssential) return 'essential for a cluster';
      return early.includes(sequence) ? 'sequence for a declared feature' : 'election sequence';
    };
    const plain = sequences.map(
      (sequence): Proposal<Move> => ({
        trial: [sequence],
        kind: 'sequence',
        rank: rankOf(placeOf(sequence)),
        shardKey: sequence.words,
        ...(sequence.file.isEssential && { essential: `the ${sequence.words} in ${cluster.name}` }),
      }),
    );
    return [...plain, ...sequences.flatMap((sequence) => this.#variations(sequence))];
  }

  #variations(sequence: ElectionSequence): readonly Proposal<Move>[] {
    return variationSeeds(sequence, this.#random).map((seed) => ({
      trial: [{ ...sequence, seed }],
      kind: 'sequence',
      rank: rankOf('variation'),
      shardKey: sequence.words,
      mayMiss: true,
    }));
  }

  async #storm(cluster: TestedCluster, topology: Topology): Promise<readonly Proposal<Move>[]> {
    const { name, isCalled } = cluster;
    const parts = [...stormParts(cluster, topology)];
    const exclusions = await this.#exclusionsOf(parts.flatMap(([, choices]) => choices));
    const allowed = new Map(parts.filter(([, choices]) => !choices.some((one) => exclusions.has(one))));
    const storm = stormOf(cluster, topology, allowed, this.#failoverOf(cluster));
    const rank = rankOf(isCalled ? 'storm on a called cluster' : 'storm');
    if (storm === null) return [];
    const ending = await planEnding(
      [stormPattern],
      { cluster, topology, scenario: this.#scenario },
      this.#exclusionsOf,
    );
    return [{ trial: [{ ...storm, ending }], kind: 'sequence', rank, shardKey: `cluster ${name}` }];
  }

  #failoverOf({ name }: TestedCluster): () => number {
    return () => typicalFailoverMs(this.#failoversMs.get(name));
  }

  /** Returns null while the election timeout of this Raft is unknown. */
  paceOf(cluster: string): Pace | null {
    return paceOf({
      givenMs: this.#scenario.electionTimeoutMs,
      timeoutsMs: this.#timeoutsMs,
      failoversMs: this.#failoversMs.get(cluster) ?? [],
      isOfEtcd: this.#rafts.get(cluster)?.members.some(isEtcd) === true,
    });
  }

  /** Only the first run with failovers counts, so that a storm is repeated with the same steps. */
  observe({ steps, electionTimeoutMs }: Pick<ScenarioResult, 'steps' | 'electionTimeoutMs'>): void {
    if (electionTimeoutMs !== undefined) this.#timeoutsMs.push(electionTimeoutMs);
    for (const step of steps.filter(({ isPartial }) => isPartial)) {
      const { consequence, cause } = shortfallOf(step);
      this.#shortfalls.set(consequence, `${consequence}: ${cause}`);
    }

    const failovers = steps.flatMap(({ name, detail, failover }) =>
      failover === undefined ? [] : { ...failover, name, detail },
    );
    for (const [cluster, own] of groupBy(failovers, ({ cluster }) => cluster)) {
      const times = own.flatMap(({ electionMs }) => electionMs ?? []);
      if (times.length > 0 && !this.#failoversMs.has(cluster)) this.#failoversMs.set(cluster, times);
    }
    for (const { cluster, name, detail, electionMs } of failovers)
      if (electionMs === null) this.#unreplaced.set(name, `${cluster} did not fail over: ${detail}`);
  }

  /**
   * A storm waits until the essential trials have measured the failover time. On a cluster that an application calls,
   * the other trials that are not essential wait too, so that the storm keeps its place among them.
   */
  startable(entries: readonly FaultEntry[], offered: readonly FaultEntry[]): readonly FaultEntry[] {
    const isOpen = ({ state }: FaultEntry) => state === 'waiting' || state === 'running';
    const measuring = entries.filter(isOpen).flatMap(measuredIn);
    const isHeld = ({ trial: [move] }: FaultEntry) =>
      move?.type === 'storm' && measuring.includes(move.cluster) && !this.#failoversMs.has(move.cluster);
    const holdsOthers = entries.some((entry) => isOpen(entry) && isHeld(entry) && !comesEarly(entry));
    return offered.filter((entry) => !isHeld(entry) && (!holdsOthers || entry.essential !== undefined));
  }

  qualifiers(entries: readonly FaultEntry[]): readonly Qualifier[] {
    const missed = entries.filter(({ hasMissed }) => hasMissed);
    const cutShort = missed.filter(({ trial: [move] }) => move?.type === 'storm');
    const unreached = missed.flatMap(({ trial, detail }) =>
      sequencesIn(trial).flatMap(({ seed, words }) =>
        seed === undefined ? `the election ${words} was ${detail}` : [],
      ),
    );
    // Without `hold`, a fault lasts until `expect.failover` fails, unless the user has turned that off.
    const isHoldShort = this.#scenario.explore.holdMs !== null;
    const unproven = [...this.#rafts.keys()].filter(
      (name) =>
        isHoldShort &&
        !this.#failoversMs.has(name) &&
        entries.some((entry) => entry.outcome === 'passed' && measuredIn(entry).includes(name)),
    );
    return [
      ...qualifiersOf(
        'not-covered',
        unproven.map((name) => `${name} never failed over within explore.hold: raise it, or remove it`),
      ),
      ...qualifiersOf('untested', [...[...this.#gaps.values()].flat(), ...this.#sequenceGaps]),
      ...qualifiersOf('caveat', [
        ...this.#sequenceCaveats,
        ...unreached,
        ...this.#shortfalls.values(),
        ...this.#unreplaced.values(),
        ...cutShort.map(({ detail }) => `the storm ended early: ${detail}`),
      ]),
    ];
  }
}

/** Returns the first sequence for each feature that the user has declared. Its code tends to be the least tested. */
function firstOfEachFeature(
  sequences: readonly ElectionSequence[],
  { members }: TestedCluster,
): readonly ElectionSequence[] {
  if (members.some(isEtcd)) return [];
  const features = ['snapshots', 'removals', 'transfers'] as const;
  return features.flatMap((feature) => sequences.find(({ file }) => file.needs.includes(feature)) ?? []);
}

/** Says what a step with `isPartial` has left out. */
function shortfallOf({ action, detail, unsentWrites }: StepResult): { consequence: string; cause: string } {
  if (unsentWrites !== undefined)
    return {
      consequence: 'a long tail of uncommitted entries was not tried',
      cause: `${detail}; load.http sends more writes at once than a client program`,
    };
  if (action === 'writes') return { consequence: 'a follower was away for fewer writes than planned', cause: detail };
  return {
    consequence: "a member's copy may not have been read",
    cause: `its election was ${detail.replace(/line \d+, /, '')}`,
  };
}

/** Returns the clusters whose failover a trial waits for. */
function measuredIn({ trial }: FaultEntry): readonly string[] {
  return faultsIn(trial).flatMap(({ choice, failoverMaxMs }) => (failoverMaxMs === undefined ? [] : choice.aim.group));
}
