/** Checks that the cluster and the application come back after the last heal. */

import { listed } from '../../../base/text/english.ts';
import { readinessNow } from '../../../run/processes/ready.ts';
import { clusterNameOf, followedLeaders } from '../../../supervisor/observe/cluster-progress.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';
import { isEtcd, isMember, type Observation } from '../../../supervisor/observe/model.ts';
import type { SupervisedProcess } from '../../../supervisor/process/process.ts';
import type { CheckReport } from '../../result/result.ts';
import { settleMinMs } from '../../scenario/ending.ts';
import { excuseMissedProgress } from '../context/missed-progress.ts';
import type { StepContext } from '../context/step-context.ts';
import { lastHealMs, stabilityPollMs, stabilityTimeoutMs, uptimeMinMs } from '../crashes/crash-loop.ts';
import { type Crashes, type Stability, upSinceMs, type WatchedRun } from '../crashes/crashes.ts';
import { inconclusive } from '../judge.ts';
import type { Probes } from '../probes/probes.ts';
import type { ScenarioRequest } from '../request.ts';
import { type SettlingContext, untilResumed, watchEndMs } from './settling.ts';
import type { StepRunner } from './steps.ts';
import { checkOf, hasCluster } from './wait-step.ts';

const recoveryTimeoutMs = 30_000;
/** Members are polled one after the other, so under load they need a moment to show the same index. */
const lastLookMs = 2_000;

type RecoveryRequest = Pick<ScenarioRequest, 'scenario' | 'progress' | 'interrupted'>;

interface RecoveryContext
  extends Pick<StepContext, 'clock' | 'stalls' | 'faults' | 'interrupted' | 'until' | 'memberTrouble' | 'lostMembers'> {
  readonly run: Pick<WatchedRun, 'supervisor' | 'observer'> & SettlingContext['run'];
}

export interface Watchers {
  readonly crashes: Crashes;
  readonly probes: Pick<Probes, 'settle'>;
  readonly steps: Pick<StepRunner, 'hasStopped' | 'waitedInVainMs'>;
}

/** Waits until everything is ready, gives the application time to show late harm, and checks again. */
export async function checkRecovery(
  request: RecoveryRequest,
  context: RecoveryContext,
  watchers: Watchers,
): Promise<CheckReport> {
  const report = await watchRecovery(request, context, watchers);
  // The crash fails a check of its own. Only a cluster can have recovered regardless.
  return report.outcome === 'passed' &&
    watchers.crashes.fatal.aborted &&
    !hasCluster(context.run.observer.observation())
    ? inconclusive('recovery', 'not checked, because a process has crashed')
    : report;
}

async function watchRecovery(
  request: RecoveryRequest,
  context: RecoveryContext,
  watchers: Watchers,
): Promise<CheckReport> {
  const { probes, steps } = watchers;
  // The time that processes take to become ready is not part of `settle`.
  const { settleMs } = request.scenario;
  const settleLeftMs = watchEndMs(context, settleMs) - context.clock.monotonicMs();
  const report = await untilRecovered(request, context, watchers);
  if (report.outcome !== 'passed' || steps.hasStopped) return report;
  const hasApplication = applicationProcesses(context).length > 0;
  const watchedUntilMs = context.clock.monotonicMs() + settleLeftMs;
  let awaited = '';
  const waitForLinks = (ms: number, links: string): Promise<void> => {
    if (awaited === '')
      request.progress.say?.(
        `waiting until TCP retransmits what the cut has dropped on ${links} (settle sets a fixed time)`,
      );
    if (links !== awaited) request.progress.begin(`wait for TCP's retransmissions on ${links}`, 0);
    awaited = links;
    return probes.settle(ms);
  };
  const hasResumed = settleMs === null && hasApplication && (await untilResumed(context, waitForLinks));
  const watchMs = Math.max(watchedUntilMs - context.clock.monotonicMs(), hasResumed ? settleMinMs : 0);
  const leftMs = settleMs === 0 ? 0 : Math.max(watchMs, missingUptimeMs(context));
  const isSettling = leftMs > 0 && hasApplication;
  if (isSettling) {
    if (settleMs === null && watchMs > settleMinMs)
      request.progress.say?.(
        `watching the application for ${durationText(leftMs)}, because its clients may back off for that long after the cut (settle sets this time)`,
      );
    request.progress.begin(`watch the application for another ${durationText(leftMs)}`, 0);
    await probes.settle(leftMs);
  }
  const restarted = await untilStable(request, context, watchers);
  const looping = restarted.find(({ isLooping }) => isLooping);
  // The check of that process says whether this is a failure.
  if (looping !== undefined)
    return inconclusive('recovery', `${looping.name} keeps exiting after its restarts: see its log`);
  const hasWaited = isSettling || restarted.length > 0;
  return hasWaited && !context.interrupted.aborted ? untilRecovered(request, context, watchers) : report;
}

/**
 * Returns how much longer to watch the processes that have a restart policy and have started since the first fault.
 * Such an instance may be the first of a crash loop, so it needs the same minimum uptime as an instance that follows a
 * crash.
 */
function missingUptimeMs(context: RecoveryContext): number {
  const firstFaultMs = context.faults.periods[0]?.fromMs ?? Infinity;
  const startsMs = applicationProcesses(context)
    .filter(({ spec }) => spec.restart.when !== 'no')
    .map((process) => upSinceMs(process, context.clock))
    .filter((startMs) => startMs >= firstFaultMs);
  return Math.max(0, ...startsMs.map((startMs) => startMs + uptimeMinMs - context.clock.monotonicMs()));
}

/**
 * Waits until each restarted process has stayed up, or a process is in a crash loop. Empty if the run has ended early.
 */
export async function untilStable(
  { progress }: RecoveryRequest,
  context: RecoveryContext,
  { crashes, probes, steps }: Watchers,
): Promise<readonly Stability[]> {
  const endMs = context.clock.monotonicMs() + stabilityTimeoutMs;
  while (!context.interrupted.aborted && !steps.hasStopped) {
    const restarted = await crashes.stability(context.faults.periods);
    const unstable = restarted.find(({ uptimeMs, requiredMs }) => uptimeMs < requiredMs);
    if (unstable === undefined || restarted.some(({ isLooping }) => isLooping) || context.clock.monotonicMs() > endMs)
      return restarted;
    progress.begin(`wait until ${unstable.name} stays up for ${durationText(unstable.requiredMs)}`, 0);
    await probes.settle(stabilityPollMs);
  }
  return [];
}

/** Waits until all members have caught up and all other processes are ready, except the processes that have exited. */
async function untilRecovered(
  { progress, interrupted }: RecoveryRequest,
  context: RecoveryContext,
  { crashes, steps }: Watchers,
): Promise<CheckReport> {
  const { observer } = context.run;
  const goal = goalOf(observer.observation());
  const clusterProblem = checkOf('caught-up', context.clock.now());
  let crashed: string | undefined;
  const problemOf = (now: Observation) => {
    const readiness = readinessNow(applicationProcesses(context));
    // A process that is not ready may depend on any crashed process.
    [crashed] = readiness.type === 'ready' ? context.lostMembers : crashes.lost;
    if (crashed !== undefined) return null;
    return (hasCluster(now) ? clusterProblem(now) : null) ?? (readiness.type === 'ready' ? null : readiness.reason);
  };
  progress.begin(`wait until ${goal}`, 0);
  const { waitedInVainMs } = steps;
  const fromMs = context.clock.monotonicMs() - waitedInVainMs;
  const timeoutMs = Math.max(lastLookMs, recoveryTimeoutMs - waitedInVainMs);
  const recovered = await context.until(timeoutMs, problemOf, interrupted);
  if (crashed !== undefined) return inconclusive('recovery', `not checked, because ${crashed} has crashed`);
  if (!recovered.ok) {
    const when = { fromMs, toMs: context.clock.monotonicMs() };
    const detail = `not within ${Math.round((waitedInVainMs + timeoutMs) / 1_000)} s: ${recovered.error}${await context.memberTrouble()}`;
    const now = observer.observation();
    const isOfCluster = hasCluster(now) && clusterProblem(now) !== null;
    const lacks = !isOfCluster ? undefined : followedLeaders(now).length === 0 ? 'leader' : 'catch-up';
    const missed: CheckReport = { kind: 'recovery', outcome: 'failed', code: 'not-recovered', lacks, detail, when };
    return excuseMissedProgress(missed, context);
  }
  const seen = observer.observation().processes.filter(({ ready }) => ready).length;
  // A crash has a check of its own.
  const required = crashes.fatal.aborted || context.faults.periods.length === 0 ? 0 : 1;
  const watchedMs = Math.max(0, context.clock.monotonicMs() - lastHealMs(context.faults.periods, 0));
  const watched = {
    what: 'seconds watched',
    phase: 'after',
    required: 0,
    seen: Math.floor(watchedMs / 1_000),
    advice: '',
  } as const;
  return {
    kind: 'recovery',
    outcome: 'passed',
    detail: `${goal}${commitAdvice(observer.observation())}`,
    coverage: [
      {
        what: 'ready processes',
        phase: 'after',
        required,
        seen,
        advice: 'restart the stopped processes in the last step',
      },
      ...(required > 0 && applicationProcesses(context).length > 0 ? [watched] : []),
    ],
  };
}

function goalOf(now: Observation): string {
  if (!hasCluster(now)) return 'all processes are ready';
  return clustersWithoutCommit(now).length === 0
    ? 'all members have caught up'
    : 'all members have a role, and one leads';
}

function commitAdvice(now: Observation): string {
  const settings = clustersWithoutCommit(now).map((name) => `clusters.${name}.commit`);
  return settings.length === 0 ? '' : `; replication is not checked without the setting ${listed(settings, 'and')}`;
}

function clustersWithoutCommit({ processes }: Observation): readonly string[] {
  const members = processes.filter(isMember).filter((one) => !one.member.hasCommit && !isEtcd(one));
  return [...new Set(members.map(clusterNameOf))];
}

function applicationProcesses({ run }: RecoveryContext): readonly SupervisedProcess[] {
  return run.supervisor.processes.filter(({ spec, isDown }) => spec.endpoint === null && !isDown);
}
