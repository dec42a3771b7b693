/** Runs an action under faults at its calls, heals them, and checks what must hold afterwards. */

import { channel } from 'node:diagnostics_channel';
import { err, ok } from '../../../base/result.ts';
import type { CallCommand } from '../../../faults/calls/call-words.ts';
import { matchesCall } from '../../../faults/model/call.ts';
import { withNestedFaults } from '../../../faults/planning/parse.ts';
import { readinessNow } from '../../../run/processes/ready.ts';
import { type Participant, selectorsOf } from '../../../supervisor/participant.ts';
import { type CallSite, callNames, type Profile, sitesOf, type Trace } from '../../call-sites.ts';
import type { CheckReport } from '../../result/result.ts';
import { pause, pollUntil } from '../waits.ts';
import { type ActionContext, briefOutcome, type Execution, type ScenarioAction } from './action.ts';
import type { AtomicCheck } from './atomic-check.ts';

/** A clean-up may follow the response of the action by this much. */
const cleanUpMs = 10;
const nestedFaultTimeoutMs = 10_000;
const readyTimeoutMs = 60_000;

export interface TrialReport {
  readonly execution: Execution;
  /** What the action has reported under the faults, such as `succeeded`. */
  readonly reported: string;
  /** The calls that it has made under them. */
  readonly sites: readonly CallSite[];
  /** Why a fault has had no effect, or null if all have. */
  readonly miss: string | null;
  /** The first check that has not passed, or null. The stack cannot serve another trial after it. */
  readonly violation: CheckReport | null;
  /** How long an attempt at `expect` has taken. */
  readonly checkMs: number;
}

/** Has a message for each trial of an atomic action. The recorder of the benchmark `verdicts` subscribes to it. */
export const trialChannel = channel('clusterctl:trial');

export interface TrialMessage extends Pick<TrialReport, 'execution' | 'sites'> {
  readonly atomic: AtomicCheck;
}

export async function runTrial(
  action: ScenarioAction,
  profile: Profile,
  faults: readonly CallCommand[],
  atomic: AtomicCheck | undefined,
  sharesWait: boolean,
): Promise<TrialReport> {
  const { context } = action;
  const controller = context.run.faults;
  const activeIds = () => controller.faults().map(({ id }) => id);
  const { settleWithinMs } = action.plan;
  const isLate = faults.slice(0, 1).some((fault) => !isInProfile(fault, profile, context.run.participants));
  // The fault must not hit the late call of an earlier execution.
  if (isLate)
    await pause(
      (action.executions.at(-1)?.toMs ?? 0) + settleWithinMs - context.clock.monotonicMs(),
      context.interrupted,
      context.clock,
    );
  await action.prepareExecution();
  const older = activeIds();
  const read = await action.startTrace();
  const armed = await Promise.all(
    faults.map((fault) => controller.execute(aimed(fault, profile, context.run.participants))),
  );
  const ids = armed.flatMap((result) => (result.ok ? result.value.faults.map(({ id }) => id) : []));
  const addedMs = faults
    .flatMap(withNestedFaults)
    .reduce((sum, fault) => sum + (fault.type === 'call' ? lateMs([fault]) : (fault.forMs ?? 0)), 0);

  const { execution, attempt, hang, tookMs } = await action.run(addedMs);
  await untilHit(context, ids, read, profile.windowMs + (isLate ? settleWithinMs : 0), lateMs(faults));
  // A worker retries on its own schedule, and does not signal completion.
  const hasHitWorker =
    (isLate || profile.tailMs > 0) && (await read()).some(({ effect, atMs }) => effect && atMs > tookMs);
  await pause(hasHitWorker ? profile.windowMs : cleanUpMs, context.interrupted, context.clock);
  await untilAllCalls(context, profile, read, Math.min(profile.windowMs, 2 * profile.tailMs));
  const trace = await read();
  const unhit = controller.faults();
  const healed = await controller.execute({ type: 'heal', ids: activeIds().filter((id) => !older.includes(id)) });

  const effects = healed.ok ? await Promise.all(ids.map((id) => context.faults.effect(id))) : [];
  const missedId = ids[effects.indexOf(null)];
  const missed = unhit.find(({ id }) => id === missedId)?.text ?? missedId;
  const refusal = [...armed, healed].find((result) => !result.ok)?.error;
  const sites = sitesOf(trace, profile.idle);
  if (atomic !== undefined) trialChannel.publish({ execution, sites, atomic } satisfies TrialMessage);
  return {
    execution,
    reported: briefOutcome(attempt),
    sites,
    miss:
      refusal ??
      (missed === undefined ? null : `no call was hit (${missed}); the calls were: ${callNames(trace) || 'none'}`),
    violation: hang ?? (await checkAftermath(action, profile, execution, atomic, sharesWait)),
    checkMs: action.checkMs,
  };
}

/** If `--match` selects a call of the action by its label, an earlier command in a batch must not take the hit. */
export function aimed(fault: CallCommand, profile: Profile, participants: readonly Participant[]): CallCommand {
  if (fault.match === undefined) return fault;
  return { ...fault, labelsOnly: isInProfile({ ...fault, nth: 1 }, profile, participants) };
}

/** Whether the executions without faults have shown the call that a fault is aimed at. Otherwise it may come late. */
function isInProfile(fault: CallCommand, { sites }: Profile, participants: readonly Participant[]): boolean {
  const named = (name: string) => participants.filter((participant) => selectorsOf(participant).includes(name));
  // An end that names no participant is a role, such as `leader`.
  const means = (end: string, name: string) =>
    named(end).length === 0 || named(name).some((one) => named(end).includes(one));
  const isOnLink = ({ caller, server }: CallSite['call']) =>
    fault.links.some(
      ({ from, to, bothWays }) =>
        (means(from, caller) && means(to, server)) || (bothWays && means(to, caller) && means(from, server)),
    );
  return sites.filter(({ call }) => isOnLink(call) && matchesCall(fault, call)).length >= fault.nth;
}

/** `expect` is checked twice: the next execution can repair the damage, or commit a transaction that was left open. */
async function checkAftermath(
  action: ScenarioAction,
  profile: Profile,
  execution: Execution,
  atomic: AtomicCheck | undefined,
  sharesWait: boolean,
): Promise<CheckReport | null> {
  const unready = await untilReady(action);
  if (unready !== null) return unready;
  await action.untilListening();
  const [violation] = await Promise.all([action.unmetExpectation(), atomic?.settle(execution, sharesWait)]);
  if (violation !== null) return violation;
  await action.prepareExecution();
  const read = await action.startTrace();
  const failure = await action.runUntilSuccess();
  if (failure !== null) return failure;
  // The calls of a worker must not reach into the next trial.
  await untilAllCalls(action.context, profile, read, profile.tailMs > 0 ? profile.windowMs : cleanUpMs);
  return (await atomic?.checkNextExecution()) ?? action.unmetExpectation();
}

async function untilHit(
  { run, interrupted: signal, clock }: ActionContext,
  ids: readonly string[],
  read: () => Promise<Trace>,
  windowMs: number,
  delayMs: number,
): Promise<void> {
  const active = () => run.faults.faults().filter(({ id }) => ids.includes(id));
  const areEffective = () => active().every(({ effectiveMs }) => effectiveMs !== null);
  if (!(await pollUntil(areEffective, { timeoutMs: windowMs, signal, clock }))) {
    const hits = (await read()).filter(({ effect }) => effect !== undefined);
    if (hits.length < ids.length) return;
    await pollUntil(areEffective, { timeoutMs: nestedFaultTimeoutMs, signal, clock });
  }
  await pollUntil(() => active().length === 0, { timeoutMs: delayMs, signal, clock });
}

async function untilAllCalls(
  { interrupted: signal, clock }: ActionContext,
  { sites, idle }: Profile,
  read: () => Promise<Trace>,
  timeoutMs: number,
): Promise<void> {
  const areComplete = async () => {
    const seen = new Map(sitesOf(await read(), idle).map(({ id, nth }) => [id, nth]));
    return sites.every(({ id, nth }) => (nth.response === null ? seen.has(id) : seen.get(id)?.response != null));
  };
  await pollUntil(areComplete, { timeoutMs, signal, clock });
}

async function untilReady(action: ScenarioAction): Promise<CheckReport | null> {
  const { run, interrupted: signal, clock } = action.context;
  const fromMs = clock.monotonicMs();
  const poll = () => {
    const underFault = run.faults.faults().flatMap(({ targets }) => targets);
    const readiness = readinessNow(
      run.supervisor.processes.filter(({ isDown, spec }) => !isDown && !underFault.includes(spec.name)),
    );
    return readiness.type === 'ready' ? ok(undefined) : err(readiness.reason);
  };
  const ready = await pollUntil(poll, { timeoutMs: readyTimeoutMs, signal, clock });
  return ready.ok ? null : action.failure('not-recovered', `cannot run again: ${ready.error}`, fromMs);
}

function lateMs(faults: readonly CallCommand[]): number {
  return faults.reduce(
    (sum, { effect, times }) => sum + (effect.type === 'late' ? effect.delayMs * (times ?? 1) : 0),
    0,
  );
}
