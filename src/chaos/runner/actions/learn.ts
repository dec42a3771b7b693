/** Learns the calls of an action from a few executions without faults. */
import { err, ok, type Result } from '../../../base/result.ts';
import { commandCaller, observedCaller } from '../../../supervisor/participant.ts';
import { writesIn } from '../../atomic/writes.ts';
import {
  type CallSite,
  callName,
  isCommit,
  type Profile,
  regularSites,
  sitesOf,
  type Trace,
} from '../../call-sites.ts';
import type { CheckReport } from '../../result/result.ts';
import { judge } from '../judge.ts';
import { pause } from '../waits.ts';
import { outcomeText, type ScenarioAction } from './action.ts';
import { needsSession, sessionAdvice } from './first-failure.ts';

export const cleanExecutions = 3;
/** Long enough to see a poll or a heartbeat that comes once a second. */
const longWindowMs = 1_100;
const idleWindowsMax = 5;
const shortWindowMs = 50;
/** A timer exceeds its rate by this factor in at most a quarter of all executions, and so rarely in three of three. */
const excessFactor = 4;

const timeoutAdvice = "if its process starts slowly, give that a ready check; otherwise raise the action's timeout";
const repeatAdvice =
  'it must be repeatable: put $CLUSTERCTL_ACTION_ID, which is unique to each execution, into names that must be unique';

interface CleanExecution {
  readonly id: number;
  readonly trace: Trace;
  /** When the action ended, on the clock of the trace. */
  readonly endMs: number;
}

/** Fails if the action or `expect` does not pass even without a fault. */
export async function learnProfile(action: ScenarioAction): Promise<Result<Profile, string>> {
  // The first execution opens connections and fills caches, so its calls are not typical.
  const first = await cleanExecution(action, longWindowMs);
  if (!first.ok) return first;
  const checkedMs = action.context.clock.monotonicMs();
  const checks = await action.checkExpectations();
  const unmet = checks.find(({ outcome }) => outcome !== 'passed');
  if (unmet !== undefined) return brokenBaseline(unmet);
  // A check that had to be repeated has waited for a slow worker.
  const lagMs = Math.max(0, ...checks.map(({ when }) => (when?.fromMs ?? 0) - checkedMs));
  const isSlow = lagMs > shortWindowMs;
  const idleMs = longWindowMs + (isSlow ? lagMs + longWindowMs : 0);
  const idle = isSlow || tailOf(first.value, []) > 0 ? await steadyIdleCalls(action, idleMs) : [];
  const hasPollingWorker = idle.length > 0 && new Set(first.value.trace.map(({ caller }) => caller)).size > 1;
  const windowMs = isSlow || hasPollingWorker || tailOf(first.value, idle) > 0 ? idleMs : shortWindowMs;
  await routeCommand(action, idle, windowMs);

  const executions: CleanExecution[] = [];
  for (let count = 1; executions.length < cleanExecutions; count++) {
    const execution = await cleanExecution(action, windowMs);
    if (!execution.ok) return execution;
    executions.push(execution.value);
    // A worker that starts slowly does the work of the first executions during a later one.
    if (
      count === cleanExecutions &&
      new Set(executions.map(({ trace }) => sitesOf(trace, idle).filter(isCommit).length)).size > 1
    )
      executions.length = 0;
  }
  const unmetLater = await action.unmetExpectation();
  if (unmetLater !== null) return brokenBaseline(unmetLater);
  const tailMs = Math.max(...executions.map((execution) => tailOf(execution, idle)));
  return ok({
    ...regularSites(executions.map(({ trace }) => sitesOf(trace, idle))),
    idle,
    tailMs,
    windowMs: idleMs,
    executionIds: executions.map(({ id }) => id),
    awaited: awaitedCalls(executions, idle),
    disguised: disguisedCalls(executions, idle, idleMs),
  });
}

/**
 * Observes one execution of a command. It goes on passing the relay only if it sends several requests, or if it drives no
 * process and so is the caller itself.
 */
async function routeCommand(action: ScenarioAction, idle: Trace, windowMs: number): Promise<void> {
  const {
    plan: { check, atomic },
    tracer,
  } = action;
  if (check.type !== 'exec' || atomic === null) return;
  action.caller = observedCaller;
  // A command may fail under the tap, or with other ports.
  const execution = await cleanExecution(action, windowMs);
  const requested = new Set(tracer.requests);
  const requests = execution.ok ? requested.size : 0;
  const isCaller =
    execution.ok &&
    requests === 0 &&
    tracer.observed.length > 0 &&
    !sitesOf(execution.value.trace, idle).some(isCommit);
  action.caller = isCaller ? commandCaller : requests > 1 ? observedCaller : null;
  const direct = isCaller ? [] : writesIn(tracer.observed.filter((call) => !requested.has(call)));
  action.bypassedTargets = [...new Set(direct.flatMap(({ verb, target }) => (verb === 'opaque' ? [] : target)))];
  action.hidesRequests = !isCaller && requests === 0 && !isOneCurl(check.command);
}

function awaitedCalls(executions: readonly CleanExecution[], idle: Trace): ReadonlySet<string> {
  const sites = executions.flatMap(({ trace, endMs }) =>
    sitesOf(trace, idle).map(({ id, call }) => ({ id, isLate: call.atMs > endMs })),
  );
  return new Set(
    [...Map.groupBy(sites, ({ id }) => id)].flatMap(([id, alike]) => (alike.some(({ isLate }) => isLate) ? [] : id)),
  );
}

function isOneCurl(command: string): boolean {
  return /^curl\s/.test(command) && !/&&|;|\n|\$\(|--next/.test(command.trim().replace(/'[^']*'/g, ''));
}

/** Returns the idle calls that came far more often during each execution than their idle rate explains. */
function disguisedCalls(executions: readonly CleanExecution[], idle: Trace, idleMs: number): Trace {
  const leftOut = executions.map(({ trace, endMs }) => {
    const during = trace.filter(({ atMs, wasPending }) => atMs <= endMs && !wasPending);
    const [all, own] = [
      Map.groupBy(during, callName),
      Map.groupBy(sitesOf(during, idle), ({ call }) => callName(call)),
    ];
    return { endMs, countOf: (name: string) => (all.get(name)?.length ?? 0) - (own.get(name)?.length ?? 0) };
  });
  return [...Map.groupBy(idle, callName)].flatMap(([name, calls]) =>
    leftOut.every(({ endMs, countOf }) => countOf(name) > (excessFactor * calls.length * endMs) / idleMs)
      ? calls.slice(0, 1)
      : [],
  );
}

/**
 * Looks for calls that come later than `learnProfile` has watched, but within `settleWithin`. That takes one such period
 * if the execution is quiet, and up to five more to tell a worker's call from a slow heartbeat or a retry of an earlier trial.
 */
export async function learnLateCalls(action: ScenarioAction, profile: Profile): Promise<Result<Profile, string>> {
  const windowMs = action.plan.settleWithinMs;
  if (windowMs <= longWindowMs) return ok(profile);
  const first = await cleanExecution(action, windowMs);
  if (!first.ok) return first;
  const known = new Set(profile.sites.map(({ id }) => id));
  const unexplained = (execution: CleanExecution, idle: Trace): readonly CallSite[] => {
    const idleNames = new Set(idle.map(callName));
    return sitesOf(execution.trace, []).filter(
      ({ id, call }) => call.atMs > execution.endMs && !known.has(id) && !idleNames.has(callName(call)),
    );
  };
  let idle: Trace = [];
  for (const idleMs of [longWindowMs, windowMs]) {
    if (unexplained(first.value, idle).length === 0) return ok(profile);
    idle = [...idle, ...(await idleCalls(action, idleMs))];
  }
  const executions = [first.value];
  // Timers and new connections leave a different call in each execution.
  const isRegular = (): boolean => {
    const [names = [], ...others] = executions.map((one) => unexplained(one, idle).map(({ call }) => callName(call)));
    return names.some((name) => others.every((other) => other.includes(name)));
  };
  while (executions.length < cleanExecutions && isRegular()) {
    const execution = await cleanExecution(action, windowMs);
    if (!execution.ok) return execution;
    executions.push(execution.value);
  }
  // A timer that has fired in two periods in a row also fires in the next two.
  if (isRegular()) idle = [...idle, ...(await idleCalls(action, 2 * windowMs))];
  if (!isRegular()) return ok(profile);
  // The first execution also has the late calls of earlier executions.
  const quietExecutions = executions.slice(1);
  const tailMs = Math.max(...quietExecutions.map((execution) => tailOf(execution, idle)));
  return ok({
    ...profile,
    ...regularSites(quietExecutions.map(({ trace }) => sitesOf(trace, idle))),
    idle,
    tailMs,
    windowMs,
    executionIds: quietExecutions.map(({ id }) => id),
  });
}

async function cleanExecution(action: ScenarioAction, windowMs: number): Promise<Result<CleanExecution, string>> {
  await action.prepareExecution();
  const read = await action.startTrace();
  const { execution, attempt, tookMs } = await action.runWhenListening();
  if (attempt.type !== 'passed') {
    const lacksSession = action.successes === 0 && needsSession(attempt);
    const advice = attempt.code === 'timeout' ? timeoutAdvice : lacksSession ? sessionAdvice : repeatAdvice;
    return err(`${action.plan.name} ${outcomeText(attempt)} without any fault; ${advice}`);
  }
  const endMs = Math.max(tookMs, (await read()).at(-1)?.atMs ?? 0);
  await pause(windowMs, action.context.interrupted, action.context.clock);
  return ok({ id: execution.id, trace: await read(), endMs });
}

/** A write counts as background work only if it recurs. Otherwise it is the first job of a worker that starts slowly. */
async function steadyIdleCalls(action: ScenarioAction, windowMs: number): Promise<Trace> {
  let [earlier, idle]: readonly [Trace, Trace] = [[], await idleCalls(action, windowMs)];
  for (let windows = 1; windows < idleWindowsMax && hasNewWrites(idle, earlier); windows++)
    [earlier, idle] = [[...earlier, ...idle], await idleCalls(action, windowMs)];
  return idle;
}

function hasNewWrites(trace: Trace, earlier: Trace): boolean {
  const known = new Set(writesIn(earlier).map(({ kind }) => kind));
  return writesIn(trace).some(({ kind }) => !known.has(kind));
}

async function idleCalls(action: ScenarioAction, windowMs: number): Promise<Trace> {
  const read = await action.startTrace();
  await pause(windowMs, action.context.interrupted, action.context.clock);
  return read();
}

function tailOf({ trace, endMs }: CleanExecution, idle: Trace): number {
  return Math.max(0, (sitesOf(trace, idle).at(-1)?.call.atMs ?? 0) - endMs);
}

function brokenBaseline(report: CheckReport): Result<never, string> {
  const { name, detail } = judge(report);
  return err(
    `${name} fails without any fault (${detail}): if a service or a file keeps data of an earlier run, reset it in setup`,
  );
}
