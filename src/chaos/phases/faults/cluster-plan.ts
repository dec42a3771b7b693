/** Proposes the trials of the clusters under test, and keeps what their failovers have shown. Pure. */

import { type Qualifier, qualifier, qualifiersOf } from '../../../base/notices/qualifier.ts';
import type { Random } from '../../../base/ports.ts';
import { err } from '../../../base/result.ts';
import { typicalFailoverMs } from '../../../faults/elections/election-time.ts';
import { formatMs } from '../../../faults/model/words.ts';
import { isEtcd, isRaft } from '../../../supervisor/participant.ts';
import type { ScenarioResult, StepResult } from '../../result/result.ts';
import { type Scenario, stormPattern } from '../../scenario/scenario.ts';
import type { Proposal } from '../../search/phase.ts';
import type { SequenceFile } from '../../search/search.ts';
import { failoverMsOf, type TestedCluster, testedClusters } from '../../tested-clusters.ts';
import type { Topology } from '../../topology.ts';
import type { FaultEntry } from './batches.ts';
import type { ExclusionsOf, FaultChoice } from './choices.ts';
import { clusterFaults, clusterTrials } from './cluster-trials.ts';
import { type ElectionSequence, faultsIn, type Move, sequencesIn } from './move.ts';
import { comesEarly, type Place, rankOf } from './order.ts';
import { type Pace, paceOf } from './pace.ts';
import { mayLoseWrites, replicationParts, replicationTrial } from './replication.ts';
import { planEnding, planSequences } from './sequences.ts';
import { stormOf, stormParts } from './storm.ts';
import { variationSeeds } from './variations.ts';

export class ClusterPlan {
  readonly #scenario: Scenario;
  readonly #exclusionsOf: ExclusionsOf;
  readonly #random: Random;
  readonly #sequences: readonly SequenceFile[];
  readonly #ofSequences: Qualifier[] = [];
  /** The sentences about steps that did less than they say, one for each consequence. */
  readonly #shortfalls = new Map<string, string>();
  /** By cluster. */
  readonly #ofTrials = new Map<string, readonly Qualifier[]>();
  readonly #failoversMs = new Map<string, readonly number[]>();
  readonly #rafts = new Map<string, TestedCluster>();
  /** Sequences steer only one Raft. */
  readonly #timeoutsMs: number[] = [];
  readonly #proposed = new Set<string>();
  /** The faults after which nobody took over, by their steps. */
  readonly #unreplaced = new Map<string, { readonly cluster: string; readonly detail: string }>();
  /** The clusters whose leader has changed in any run. */
  readonly #failedOver = new Set<string>();
  /** By cluster: why the cluster's replication is not cut. */
  readonly #ofReplication = new Map<string, Qualifier>();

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
      const { trials, qualifiers } = clusterTrials(
        this.#scenario,
        cluster,
        faults,
        new Map([...exclusions, ...ofStops]),
      );
      this.#ofTrials.set(name, qualifiers);
      if (isRaft(cluster.members)) this.#rafts.set(name, cluster);
      const rank = rankOf(isCalled ? 'essential for a called cluster' : 'essential for a cluster');
      for (const { essential, fault } of trials.filter((trial) => this.#isNew(trial.essential)))
        proposals.push({ trial: [fault], kind: 'single', rank, essential, shardKey: `cluster ${name}` });
      proposals.push(...(await this.#replication(cluster, topology, rank)));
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

  /** A later run may show the links between the members, so the trial is planned again until it is possible. */
  async #replication(cluster: TestedCluster, topology: Topology, rank: number): Promise<readonly Proposal<Move>[]> {
    const { name } = cluster;
    const essential = `the cut of the replication in ${name}`;
    if (!mayLoseWrites(cluster, this.#scenario) || this.#proposed.has(essential)) return [];

    const [exclusion] = (await this.#exclusionsOf(replicationParts(cluster, topology))).values();
    const fault = exclusion === undefined ? replicationTrial(cluster, topology, this.#scenario) : err(exclusion);
    if (!fault.ok) {
      const text = `the writes that a failover of ${name} may lose are not looked for: ${fault.error}`;
      this.#ofReplication.set(name, qualifier('untested', text));
      return [];
    }
    this.#ofReplication.delete(name);
    this.#proposed.add(essential);
    return [{ trial: [fault.value], kind: 'single', rank, essential, shardKey: `cluster ${name}` }];
  }

  async #electionSequences(cluster: TestedCluster, topology: Topology): Promise<readonly Proposal<Move>[]> {
    if (!isRaft(cluster.members)) return [];
    const subject = { cluster, topology, scenario: this.#scenario };
    const { sequences, qualifiers } = await planSequences(
      this.#sequences,
      subject,
      this.#exclusionsOf,
      () => this.paceOf(cluster.name)?.electionTimeoutMs ?? this.#failoverOf(cluster)(),
    );
    this.#ofSequences.push(...qualifiers);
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
  observe({
    steps,
    electionTimeoutMs,
    failedOver = [],
  }: Pick<ScenarioResult, 'steps' | 'electionTimeoutMs' | 'failedOver'>): void {
    for (const cluster of failedOver) this.#failedOver.add(cluster);
    if (electionTimeoutMs !== undefined) this.#timeoutsMs.push(electionTimeoutMs);
    for (const step of steps.filter(({ isPartial }) => isPartial)) {
      const { consequence, cause } = shortfallOf(step);
      this.#shortfalls.set(consequence, `${consequence}: ${cause}`);
    }

    const failovers = steps.flatMap(({ name, detail, failover }) =>
      failover === undefined ? [] : { ...failover, name, detail },
    );
    for (const [cluster, own] of Map.groupBy(failovers, ({ cluster }) => cluster)) {
      const times = own.flatMap(({ electionMs }) => electionMs ?? []);
      if (times.length > 0 && !this.#failoversMs.has(cluster)) this.#failoversMs.set(cluster, times);
    }
    for (const { cluster, name, detail, electionMs } of failovers)
      if (electionMs === null) this.#unreplaced.set(name, { cluster, detail });
  }

  /**
   * A storm waits until the essential trials have measured the failover time. On a cluster that an application calls,
   * the other trials that are not essential wait too, so that the storm keeps its place among those trials.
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
    // Without `hold`, a fault lasts until `expect.failover` fails, unless the user has turned that check off.
    const isHoldShort = this.#scenario.explore.holdMs !== null;
    const unproven = [...this.#rafts.keys()].filter(
      (name) =>
        isHoldShort &&
        !this.#failoversMs.has(name) &&
        entries.some((entry) => entry.outcome === 'passed' && measuredIn(entry).includes(name)),
    );
    const unreplaced = [...this.#unreplaced.values()];
    // A Raft that does not fail over has a finding.
    const neverReplaced = [...new Set(unreplaced.map(({ cluster }) => cluster))].filter(
      (name) => !this.#rafts.has(name) && !this.#failedOver.has(name) && !this.#failoversMs.has(name),
    );
    return [
      ...qualifiersOf(
        'no-successor',
        neverReplaced.map((name) => noSuccessorText(name, this.#scenario)),
      ),
      ...qualifiersOf(
        'not-covered',
        unproven.map((name) => `${name} never failed over within explore.hold: raise it, or remove it`),
      ),
      ...[...this.#ofTrials.values()].flat(),
      ...this.#ofReplication.values(),
      ...this.#ofSequences,
      ...qualifiersOf('untried-fault', [
        ...unreached,
        ...this.#shortfalls.values(),
        ...unreplaced
          .filter(({ cluster }) => !neverReplaced.includes(cluster))
          .map(({ cluster, detail }) => `${cluster} did not fail over: ${detail}`),
        ...cutShort.map(({ detail }) => `the storm ended early: ${detail}`),
      ]),
    ];
  }
}

function noSuccessorText(cluster: string, { explore, expect }: Scenario): string {
  const holdMs = explore.holdMs ?? failoverMsOf(expect, cluster);
  return (
    `${cluster} never failed over, so no failover was tested: trials took its leader away for ${formatMs(holdMs)}, and no other member led. ` +
    'Either nothing promotes a standby, or that takes longer: add the process that promotes, or raise explore.hold'
  );
}

/**
 * Returns the first sequence for each feature that the user has declared. Such a feature's code tends to be the least
 * tested.
 */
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
