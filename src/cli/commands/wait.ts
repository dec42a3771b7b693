/**
 * `clusterctl wait` returns when the processes of a run are ready or have exited, or when its clusters have a leader or
 * have caught up. The command is meant for scripts.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { unreachable } from '../../base/assert.ts';
import { pollUntil } from '../../base/async/poll-until.ts';
import { qualifier } from '../../base/notices/qualifier.ts';
import { err, ok } from '../../base/result.ts';
import { timingOf, type WaitState } from '../../chaos/runner/faults/check-timing.ts';
import { etcdCluster } from '../../supervisor/config/clusters.ts';
import { askSupervisor, type ControlAddress, supervisorGone } from '../../supervisor/control/client.ts';
import type { ProcessStatus, RunStatus, WaitedRequest } from '../../supervisor/control/protocol.ts';
import {
  type ClusterMilestone,
  clusterNameOf,
  clustersOf,
  milestoneCheck,
  withMembers,
  withStoppingMembers,
} from '../../supervisor/observe/cluster-progress.ts';
import { isEtcd, isMember, type Observation } from '../../supervisor/observe/model.ts';
import { describeExit, type Exit } from '../../supervisor/process/machine.ts';
import { etcdHealth } from '../../supervisor/ready/attempt.ts';
import { describeService } from '../../supervisor/services/service.ts';
import { unknownProcessText } from '../../supervisor/unknown-process.ts';
import { defineCommand } from '../command-line/command.ts';
import { choiceFlag, described, taking, type Values } from '../command-line/flags.ts';
import { deadlineFlags, outputFlags, targetFlags } from '../command-line/shared-flags.ts';
import {
  type ControlTarget,
  findSupervisor,
  isCalled,
  mayRun,
  notResponding,
  ofThisRelease,
  processNames,
} from '../control/control-target.ts';
import { noCluster } from '../control/observed-run.ts';
import { exitCode } from '../exit-codes.ts';
import { complain } from '../output/complain.ts';
import { printResult } from '../output/output.ts';
import { warnTest } from '../output/warn-test.ts';

/** The delay between two polls. */
const intervalMs = 50;
/** The time limit of one health check. etcd itself searches longer for a leader. */
const healthTimeoutMs = 1_000;

/** Why the condition does not hold, or null if the condition holds. `never` means that waiting cannot help. */
type Missing = { readonly type: 'later' | 'never'; readonly reason: string } | null;

interface Goal {
  /** Says why the clusters have not reached the milestone. Null until the function is first needed. */
  problemOf: ((now: Observation) => string | null) | null;
  /** True while connected to the supervisor. The connection outlives the socket file, which a logout deletes. */
  isConnected: boolean;
  /** True once etcds that report no status have passed their health checks. */
  wasHealthy: boolean;
  /** The source of the run whose exit is awaited. Null until the run is found. */
  source: string | null;
  /**
   * The processes that were named. `leader` stands for the member that led at first. Null until the names are known.
   */
  names: readonly string[] | null;
  /** Where the supervisor was last found. */
  address: ControlAddress | null;
  /** The members and the clusters that the names have chosen. */
  scope: Pick<WaitedRequest, 'members' | 'clusters'>;
}

const ownFlags = {
  ...targetFlags,
  for: taking('STATE', choiceFlag('What to wait for', 'ready', 'leader', 'new-leader', 'caught-up', 'exit')),
  ...described(deadlineFlags, { deadline: 'Give up after this time, such as 30s (default: never)' }),
  ...outputFlags,
};
type OwnValues = Values<typeof ownFlags>;

export const command = defineCommand({
  summary: 'Wait until processes are ready, have a leader, or exit',
  usage: '[NAME…]',
  example: 'clusterctl wait --for leader --timeout 30s',
  operands: [{ type: 'processes' }],
  flags: ownFlags,
  run: ({ words, flags }) => wait(words, flags),
});

/** Waits until the condition holds, even if no supervisor runs yet. Without a deadline the command waits forever. */
async function wait(names: readonly string[], flags: OwnValues): Promise<number> {
  const goal: Goal = {
    problemOf: null,
    isConnected: false,
    wasHealthy: false,
    source: null,
    names: null,
    address: null,
    scope: { members: [], clusters: null },
  };
  const startMs = performance.now();
  let lastReason = '';
  const poll = async () => {
    const missing = await notYet(names, flags, goal);
    if (missing === null && timingOf(`wait ${flags.for}`).rule === 'success') await reportSuccess(flags.for, goal);
    // A restarting process is briefly down, so the reason must be seen twice.
    if (missing === null || (missing.type === 'never' && missing.reason === lastReason)) return ok(missing);
    lastReason = missing.reason;
    return err(missing.reason);
  };
  const waited = await pollUntil(poll, {
    timeoutMs: flags.deadline ?? Number.POSITIVE_INFINITY,
    pause: () => sleep(intervalMs),
  });
  const reason = waited.ok ? (waited.value?.reason ?? null) : `gave up waiting: ${waited.error}`;
  const waitedMs = Math.round(performance.now() - startMs);
  printResult(flags, { version: 1, for: flags.for, reached: reason === null, waitedMs, reason }, []);
  if (reason === null) return exitCode.ok;
  complain(reason);
  return waited.ok ? exitCode.failed : exitCode.timedOut;
}

/** Lets a test judge the wait, which began with this process. */
async function reportSuccess(state: WaitState, { address, scope }: Goal): Promise<void> {
  if (address !== null)
    await askSupervisor(address, { command: 'waited', waitedMs: performance.now(), state, ...scope });
}

async function notYet(given: readonly string[], flags: OwnValues, goal: Goal): Promise<Missing> {
  const target = await findSupervisor(flags, 'any');
  if (!target.ok) {
    if (flags.for !== 'exit') return { type: 'later', reason: target.error };
    const mayBeAlive = goal.isConnected || (await mayRun(flags));
    return mayBeAlive ? { type: 'later', reason: notResponding } : null;
  }
  const own = ofThisRelease(target.value);
  if (!own.ok) return { type: 'never', reason: own.error };
  const { status, address } = target.value;
  goal.source ??= status.source;
  goal.address = address;
  // Another run of this folder is found only once the first run has ended.
  if (flags.for === 'exit' && goal.source !== status.source)
    return goal.isConnected ? { type: 'later', reason: 'the supervisor is still shutting down' } : null;
  const services = (status.services ?? []).flatMap(({ name }) => (given.includes(name) ? name : []));
  if (services.length > 0) {
    if (flags.for !== 'ready')
      return {
        type: 'never',
        reason: `--for ${flags.for} works only on processes, and ${services[0]} is a service: use --for ready`,
      };
    const others = given.filter((name) => !services.includes(name));
    const missing = others.length === 0 ? null : await notYet(others, flags, goal);
    return missing ?? serviceDown(services, status) ?? serviceDownNow(services, address);
  }
  const named = goal.names === null ? await processNames(target.value, given) : ok(goal.names);
  if (!named.ok) return { type: 'later', reason: named.error };
  const names = named.value;
  goal.names = names;
  if (flags.for !== 'exit' && flags.for !== 'ready') return clustersMissing(flags.for, names, target.value, goal);
  const unknown = unknownName(names, status);
  if (unknown !== null) return unknown;
  const chosen = status.processes.filter((process) =>
    names.length === 0 ? process.dormant !== true : isCalled(process, names),
  );
  switch (flags.for) {
    case 'exit': {
      if (!goal.isConnected) {
        goal.isConnected = true;
        void supervisorGone(address).then(() => {
          goal.isConnected = false;
        });
      }
      const alive = chosen.find((process) => process.state !== 'stopped');
      return alive === undefined ? null : { type: 'later', reason: `${alive.name} is ${alive.state}` };
    }
    case 'ready':
      return whyDown(chosen, status.faults) ?? firstUnhealthy(chosen);
    default:
      return unreachable(flags.for);
  }
}

function serviceDown(names: readonly string[], { services = [] }: RunStatus): Missing {
  const down = services.find(({ name, isUp }) => !isUp && names.includes(name));
  return down === undefined ? null : { type: 'later', reason: `${describeService(down)} is down: ${down.error}` };
}

/** A plain status may still list a service as up that has gone down. */
async function serviceDownNow(names: readonly string[], address: ControlAddress): Promise<Missing> {
  const reply = await askSupervisor(address, { command: 'ports' });
  return reply?.ok ? serviceDown(names, reply.status) : { type: 'later', reason: notResponding };
}

function unknownName(names: readonly string[], { processes }: RunStatus): Missing {
  const unknown = names.find((name) => !processes.some((process) => isCalled(process, [name])));
  return unknown === undefined ? null : { type: 'never', reason: unknownProcessText(unknown, processes) };
}

/** `names` are those of processes or of declared clusters. Without names, every cluster has to reach the milestone. */
async function clustersMissing(
  milestone: ClusterMilestone,
  names: readonly string[],
  { status, address }: ControlTarget,
  goal: Goal,
): Promise<Missing> {
  const later = (reason: string | null): Missing => (reason === null ? null : { type: 'later', reason });
  const askedMs = performance.now();
  const reply = await askSupervisor(address, { command: 'observation' });
  if (reply?.ok !== true || reply.observation === undefined)
    return later(`the supervisor (process ${status.pid}) does not report its members: restart the run`);
  const { observation } = reply;
  const declared = (observation.clusters ?? []).map(({ name }) => name);
  const unknown = unknownName(
    names.filter((name) => !declared.includes(name)),
    status,
  );
  if (unknown !== null) return unknown;
  const chosen = status.processes.filter((process) => names.length === 0 || isCalled(process, names));
  const etcds = chosen.filter((process) => process.endpoint !== null);
  const members = observation.processes
    .filter(isMember)
    .filter(({ name }) => chosen.some((process) => process.name === name));
  const clusters = declared.filter(
    (name) => names.includes(name) || members.some((member) => clusterNameOf(member) === name),
  );
  if (etcds.length === 0 && clusters.length === 0) return { type: 'never', reason: noCluster };
  if (names.length > 0)
    goal.scope = {
      members: etcds.map(({ name }) => name),
      clusters: [...clusters, ...(etcds.length > 0 ? [etcdCluster] : [])],
    };

  // Some etcds report nothing but their health. For `leader`, the health of a named etcd is proof enough.
  const isReported = members.some((member) => isEtcd(member) && member.member.leader !== null);
  const observesEtcds = isReported && (names.length === 0 || milestone !== 'leader');
  const observed = clustersOf(observation.processes)
    .filter((cluster) =>
      cluster.some((one) =>
        isEtcd(one) ? observesEtcds && members.includes(one) : clusters.includes(clusterNameOf(one)),
      ),
    )
    .flat();
  const otherEtcds = status.processes.filter((process) => process.endpoint !== null && !etcds.includes(process));
  // The supervisor may have another clock than this command.
  const beganMs = observation.atMs - (performance.now() - askedMs);
  goal.problemOf ??= milestoneCheck(milestone, beganMs, (name) => !otherEtcds.some((etcd) => etcd.name === name));
  const problem =
    observed.length === 0 ? null : goal.problemOf(withStoppingMembers(withMembers(observation, observed)));
  if (problem !== null || (isReported && names.length === 0)) return later(problem);

  // Etcds that are named must follow the leader themselves.
  const unhealthy = await firstUnhealthy(etcds);
  if (unhealthy !== null || isReported || etcds.length === 0 || milestone === 'leader') return unhealthy;

  // An etcd that has just started may have become healthy after the observation.
  if (!goal.wasHealthy) {
    goal.wasHealthy = true;
    return later('etcd has not reported its status');
  }
  await warnTest(
    qualifier('health-only', `etcd does not report its status, so --for ${milestone} has checked only its health`),
  );
  return null;
}

/**
 * Returns why a process is not ready, or null. Failed processes come first, because other processes may wait for them.
 */
export function whyDown(processes: readonly ProcessStatus[], faults: RunStatus['faults']): Missing {
  const down = processes.filter((process) => !process.ready && process.outcome !== 'done');
  for (const { name, state, exit, outcome } of down) {
    // A process that its restart policy starts again is `waiting`, not `stopped`.
    const comesBack = faults.some(({ targets, healsMs }) => healsMs != null && targets.includes(name));
    if (state === 'stopped' && exit !== null && hasFailed(outcome, exit) && !comesBack)
      return { type: 'never', reason: `${name} ${describeExit(exit)}, and will not be ready` };
  }
  const [first] = down;
  if (first === undefined) return null;
  return {
    type: 'later',
    reason: `${first.name} is ${first.state}${first.state === 'running' ? ', not ready yet' : ''}`,
  };
}

/**
 * Whether the exit is a failure. A process that was stopped on purpose, by the supervisor or by a signal from
 * elsewhere, has not failed: somebody may start it again. A process that was killed will not come back.
 */
function hasFailed(outcome: ProcessStatus['outcome'], { signal }: Exit): boolean {
  if (outcome === null) return signal === 'SIGKILL';
  return outcome === 'failed' && !['SIGTERM', 'SIGINT', 'SIGHUP'].includes(signal ?? '');
}

/** Returns the error of the first unhealthy member, or null. A member is healthy once it knows a leader. */
async function firstUnhealthy(processes: readonly ProcessStatus[]): Promise<Missing> {
  const reasons = await Promise.all(
    processes.map(async ({ name, endpoint }) => {
      const health = endpoint === null ? null : await etcdHealth(endpoint, healthTimeoutMs);
      return health?.ok === false ? ({ type: 'later', reason: `${name}: ${health.error}` } as const) : null;
    }),
  );
  return reasons.find((reason) => reason !== null) ?? null;
}
