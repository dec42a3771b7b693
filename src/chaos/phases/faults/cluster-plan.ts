/** Proposes the trials of the clusters under test, and keeps what their failovers have shown. Pure. */
import { groupBy } from '../../../base/group-by.ts';
import { isRaft } from '../../../supervisor/participant.ts';
import type { ScenarioResult } from '../../result/result.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import type { Limits, Proposal } from '../../search/phase.ts';
import type { ElectionSequence } from '../../search/search.ts';
import { type TestedCluster, testedClusters } from '../../tested-clusters.ts';
import type { Topology } from '../../topology.ts';
import type { FaultEntry } from './batches.ts';
import type { Candidate } from './candidates.ts';
import { clusterFaults, clusterTrials } from './cluster-trials.ts';
import { planSequences } from './sequences.ts';
import { stormOf, stormParts } from './storm.ts';
import type { TrialFault } from './trial.ts';

type ExclusionsOf = (candidates: readonly Candidate[]) => Promise<ReadonlyMap<Candidate, string>>;

/** The essential trials of an application that calls the cluster have a rank of about -30,000. */
const ranks = {
  essential: -45_000,
  sequence: -36_000,
  storm: -35_000,
  afterApplication: -25_000,
  sequenceAfterApplication: -24_500,
  stormAfterApplication: -24_000,
} as const;
/** For a storm whose search has measured no failover, as in another shard. It is etcd's election timeout. */
const electionDefaultMs = 1_000;

export class ClusterPlan {
  readonly #scenario: Scenario;
  readonly #exclusionsOf: ExclusionsOf;
  readonly #sequences: readonly ElectionSequence[];
  readonly #sequenceGaps: string[] = [];
  /** By cluster. */
  readonly #gaps = new Map<string, readonly string[]>();
  readonly #electionMs = new Map<string, number>();
  readonly #rafts = new Set<string>();
  readonly #proposed = new Set<string>();
  /** The sentences about faults after which nobody took over, by their steps. */
  readonly #unreplaced = new Map<string, string>();

  constructor(scenario: Scenario, exclusionsOf: ExclusionsOf, sequences: readonly ElectionSequence[] = []) {
    this.#sequences = sequences;
    this.#scenario = scenario;
    this.#exclusionsOf = exclusionsOf;
  }

  /** Resolves to the new trials. `exclusions` has the reason for each of the `candidates` that is left out. */
  async propose(
    topology: Topology,
    candidates: readonly Candidate[],
    exclusions: ReadonlyMap<Candidate, string>,
  ): Promise<readonly Proposal<TrialFault>[]> {
    const proposals: Proposal<TrialFault>[] = [];
    for (const cluster of testedClusters(topology)) {
      const { name, isCalled } = cluster;
      const faults = clusterFaults(cluster, candidates, exclusions);
      const ofStops = await this.#exclusionsOf(faults.filter((fault) => !candidates.includes(fault)));
      const { trials, gaps } = clusterTrials(this.#scenario, cluster, faults, new Map([...exclusions, ...ofStops]));
      this.#gaps.set(name, gaps);
      if (isRaft(cluster.members)) this.#rafts.add(name);
      const rank = isCalled ? ranks.afterApplication : ranks.essential;
      for (const { essential, fault } of trials.filter((trial) => this.#isNew(trial.essential)))
        proposals.push({ trial: [fault], kind: 'single', rank, essential, shardKey: `cluster ${name}` });
      if (this.#isNew(name))
        proposals.push(...(await this.#steered(cluster, topology)), ...(await this.#storm(cluster, topology)));
    }
    return proposals;
  }

  #isNew(key: string): boolean {
    return !this.#proposed.has(key) && this.#proposed.add(key).has(key);
  }

  async #steered(cluster: TestedCluster, topology: Topology): Promise<readonly Proposal<TrialFault>[]> {
    if (!isRaft(cluster.members)) return [];
    const electionMs = () => this.#electionMs.get(cluster.name) ?? electionDefaultMs;
    const subject = { cluster, topology, scenario: this.#scenario };
    const { trials, gaps } = await planSequences(this.#sequences, subject, this.#exclusionsOf, electionMs);
    this.#sequenceGaps.push(...gaps);
    const rank = cluster.isCalled ? ranks.sequenceAfterApplication : ranks.sequence;
    return trials.map((fault) => ({
      trial: [{ ...fault, ms: 0, isBehind: false }],
      kind: 'sequence',
      rank,
      shardKey: fault.candidate.words,
    }));
  }

  async #storm(cluster: TestedCluster, topology: Topology): Promise<readonly Proposal<TrialFault>[]> {
    const { name, isCalled } = cluster;
    const parts = [...stormParts(cluster, topology)];
    const exclusions = await this.#exclusionsOf(parts.flatMap(([, candidates]) => candidates));
    const allowed = new Map(parts.filter(([, candidates]) => !candidates.some((one) => exclusions.has(one))));
    const storm = stormOf(cluster, topology, allowed, () => this.#electionMs.get(name) ?? electionDefaultMs);
    if (storm === null) return [];
    const rank = isCalled ? ranks.stormAfterApplication : ranks.storm;
    return [{ trial: [{ ...storm, ms: 0, isBehind: false }], kind: 'sequence', rank, shardKey: `cluster ${name}` }];
  }

  /** Only the first run with failovers sets the election time, so that a storm is repeated with the same steps. */
  observe({ steps }: Pick<ScenarioResult, 'steps'>): void {
    const failovers = steps.flatMap(({ name, detail, failover }) =>
      failover === undefined ? [] : { ...failover, name, detail },
    );
    for (const [cluster, own] of groupBy(failovers, ({ cluster }) => cluster)) {
      const times = own.flatMap(({ electionMs }) => electionMs ?? []).sort((a, b) => a - b);
      const medianMs = times[Math.floor(times.length / 2)];
      if (medianMs !== undefined && !this.#electionMs.has(cluster)) this.#electionMs.set(cluster, medianMs);
    }
    for (const { cluster, name, detail, electionMs } of failovers)
      if (electionMs === null) this.#unreplaced.set(name, `${cluster} did not fail over: ${detail}`);
  }

  /** While a storm awaits its election time, only essential trials start, because it comes before all others. */
  startable(entries: readonly FaultEntry[], offered: readonly FaultEntry[]): readonly FaultEntry[] {
    const isOpen = ({ state }: FaultEntry) => state === 'waiting' || state === 'running';
    const measuring = entries
      .filter(isOpen)
      .flatMap(({ trial: [fault] }) => (fault?.failoverMs === undefined ? [] : fault.candidate.aim.group));
    const isHeld = ({ trial: [fault] }: FaultEntry) =>
      fault?.storm !== undefined &&
      measuring.includes(fault.candidate.aim.group) &&
      !this.#electionMs.has(fault.candidate.aim.group);
    return entries.some((entry) => isOpen(entry) && isHeld(entry))
      ? offered.filter((entry) => entry.essential !== undefined && !isHeld(entry))
      : offered;
  }

  limits(entries: readonly FaultEntry[]): Required<Pick<Limits, 'passBlockers' | 'gaps' | 'caveats'>> {
    const cutShort = entries.filter(({ trial, hasMissed }) => hasMissed && trial[0]?.storm !== undefined);
    const unreached = entries.flatMap(({ trial: [fault], hasMissed, detail }) =>
      hasMissed && fault?.sequence !== undefined && fault.sequence.seed === undefined
        ? `the ${fault.candidate.words} was ${detail}`
        : [],
    );
    // Without `hold`, a fault lasts until `expect.failover` fails, unless the user has turned that off.
    const isHoldShort = this.#scenario.explore.holdMs !== null;
    const unproven = [...this.#rafts].filter(
      (name) =>
        isHoldShort &&
        !this.#electionMs.has(name) &&
        entries.some(
          ({ outcome, trial: [fault] }) =>
            outcome === 'passed' && fault?.cluster === name && fault.failoverMs !== undefined,
        ),
    );
    return {
      passBlockers: unproven.map((name) => `${name} never failed over within explore.hold: raise it, or remove it`),
      gaps: [...this.#gaps.values()].flat(),
      caveats: [
        ...this.#sequenceGaps,
        ...unreached,
        ...this.#unreplaced.values(),
        ...cutShort.map(({ detail }) => `the storm ended early: ${detail}`),
      ],
    };
  }
}
