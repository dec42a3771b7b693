/**
 * Plans the essential trials of a cluster under test: the cluster loses its leader in three ways, and then all members.
 * Pure.
 */

import { type Qualifier, qualifiersOf } from '../../../base/notices/qualifier.ts';
import { listed } from '../../../base/text/english.ts';
import { canHaveLeader, canLead, isRaft, isVolatile, type Participant } from '../../../supervisor/participant.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { holdOf } from '../../search/timing.ts';
import { failoverMsOf, type TestedCluster } from '../../tested-clusters.ts';
import { asStop, endangersData, type FaultChoice, isOnLeader, samples } from './choices.ts';
import { type EssentialTrial, faultsIn, type SingleFault, singleFault, type Trial } from './move.ts';
import { shortMs } from './singles.ts';

export interface ClusterTrials {
  readonly trials: readonly EssentialTrial[];
  /** What a pass says nothing about. */
  readonly qualifiers: readonly Qualifier[];
}

const powerFailureRepetitions = 8;
const powerOffMs = 100;

/** An isolation leaves connections in TCP's back-off, which the restart after the isolation ends. */
const order: readonly string[] = [samples.kill, samples.pause, samples.isolate, samples.killAll];

/**
 * Returns the faults of these trials. With `exclusions`, a kill that would endanger data is replaced by a stop.
 * A leader that would come back empty is killed last, and stays down.
 */
export function clusterFaults(
  { name, members }: TestedCluster,
  choices: readonly FaultChoice[],
  exclusions: ReadonlyMap<FaultChoice, string>,
): readonly FaultChoice[] {
  const own = members.length < 2 ? [] : choices.filter(({ aim }) => aim.group === name);
  const faults = order
    .flatMap(
      (wanted) => own.find((one) => one.sample === wanted && (wanted === samples.killAll || isOnLeader(one))) ?? [],
    )
    .map((choice) => (exclusions.get(choice) === endangersData ? asStop(choice) : choice));
  const [kill] = faults;
  if (kill?.sample !== samples.kill || !members.some(isVolatile) || !survivesLeader(members)) return faults;
  return [...faults.slice(1), { ...kill, restarts: [], staysDown: true }];
}

/** `faults` come from `clusterFaults`, and `exclusions` has the reason for each fault that must not be injected. */
export function clusterTrials(
  scenario: Scenario,
  cluster: TestedCluster,
  faults: readonly FaultChoice[],
  exclusions: ReadonlyMap<FaultChoice, string>,
): ClusterTrials {
  const { name, members, hasPeerLinks } = cluster;
  const bypass = cluster.usesUdp
    ? 'its members have UDP sockets, and no TCP connection between them passes the relay, so it gets no failover check under a partition, no election sequence, and only restarts in a storm'
    : 'the links between its members bypass the relay: let them connect over TCP, to the ports in CLUSTERCTL_PORT_NAME';
  const reasonOf = (fault: FaultChoice) =>
    exclusions.get(fault) ?? (fault.sample === samples.isolate && !hasPeerLinks ? bypass : undefined);
  const allowed = faults.filter((fault) => reasonOf(fault) === undefined);
  const wordsOf = (some: readonly FaultChoice[]) =>
    listed(
      some.map(({ words }) => `"${words}"`),
      'and',
    );
  // An unavailable fault prevents a pass, unless the user has left the fault out.
  const waived = faults.filter((fault) => reasonOf(fault) !== fault.whyUnavailable);
  const stops = allowed.filter(({ verb }) => verb === 'stop');
  const lacksCommit = isRaft(members) && members.some(({ declared }) => declared?.hasCommit === false);
  // A client tries the first primary first. After one failover, a fault on the leader would miss that client's path.
  const needsFirstLeader = cluster.isCalled && !isRaft(members);
  return {
    trials: allowed.map((choice) => ({
      essential: `${choice.words} in ${name}`,
      fault: singleFault(choice, 0, { cluster: name, needsFirstLeader, ...timesOf(choice, cluster, scenario) }),
    })),
    qualifiers: qualifiersOf('untested', [
      ...[...new Set(waived.flatMap((fault) => reasonOf(fault) ?? []))].map(
        (reason) =>
          `${name} can pass without ${wordsOf(faults.filter((fault) => reasonOf(fault) === reason))}: ${reason}`,
      ),
      ...(stops.length === 0 ? [] : [`${name} gets ${wordsOf(stops)} in place of a kill: ${endangersData}`]),
      ...(lacksCommit
        ? [
            `a member of ${name} that stops replicating goes unnoticed: set clusters.${name}.commit to the path of the commit index in its JSON status, or add the group (?<commit>\\d+) to its patterns`,
          ]
        : []),
    ]),
  };
}

/**
 * Returns the trial as several power failures in a row, if the trial is a power failure of a real etcd under test. Such
 * an etcd gets no cuts at file calls, so each power failure takes something from its log only by chance.
 */
export function withRepeatedPowerFailure(trial: Trial, clusters: readonly TestedCluster[], holdMs: number): Trial {
  const [fault] = faultsIn(trial);
  const powerFailures: readonly string[] = [samples.powerFailure, samples.powerFailureOfAll];
  if (fault?.ms !== holdMs || !powerFailures.includes(fault.choice.sample) || !fault.choice.aim.isMain) return trial;

  const members = clusters.find(({ name, isCalled }) => name === fault.choice.aim.group && !isCalled)?.members;
  const isRealEtcd = members?.every(({ etcd }) => etcd?.isGenerated && !etcd.isBundled) === true;
  return isRealEtcd ? [{ ...fault, ms: powerOffMs, times: powerFailureRepetitions }] : trial;
}

function survivesLeader(members: readonly Participant[]): boolean {
  const leader = members.find(canLead);
  return canHaveLeader(members, (member) => member !== leader);
}

function timesOf(
  choice: FaultChoice,
  { name, members }: TestedCluster,
  scenario: Scenario,
): Pick<SingleFault, 'ms' | 'failoverMaxMs'> {
  const { explore, probes, expect } = scenario;
  const holdMs = holdOf(scenario);
  // A probe needs time to miss its limit.
  const minMs = explore.holdMs ?? (probes.some(({ type }) => type === 'polled') ? holdMs : 0);
  if (!isOnLeader(choice)) return { ms: choice.verb === 'stop' ? holdMs : minMs || shortMs };
  if (!survivesLeader(members)) return { ms: holdMs };
  return { ms: minMs, failoverMaxMs: explore.holdMs ?? Math.max(minMs, failoverMsOf(expect, name)) };
}
