/** Runs two actions, one after the other or overlapping, and records what they leave. */

import type { Result } from '../../../base/result.ts';
import { err, ok } from '../../../base/result.ts';
import type { CallCommand } from '../../../faults/calls/call-words.ts';
import type { TracedCall } from '../../../faults/model/call.ts';
import { isHold } from '../../../faults/model/call.ts';
import { formatMs } from '../../../faults/model/words.ts';
import { portVariables } from '../../../run/addresses/variables.ts';
import { commandCaller, isEtcd } from '../../../supervisor/participant.ts';
import { backgroundOf } from '../../atomic/background.ts';
import { isBackground } from '../../atomic/baseline.ts';
import { ruleTable } from '../../atomic/rules/table.ts';
import type { CommittedWrite } from '../../atomic/writes.ts';
import { writesIn } from '../../atomic/writes.ts';
import type { Profile, Trace } from '../../call-sites.ts';
import { betweenGroups, callName, callNames, isCommit } from '../../call-sites.ts';
import type { PairRecord } from '../../races/compare.ts';
import type { Periods } from '../../races/interleaving.ts';
import { groupsOf } from '../../topology.ts';
import { pause, pollUntil } from '../waits.ts';
import type { ActionContext, ActionResult } from './action.ts';
import { outcomeText, type ScenarioAction } from './action.ts';
import type { CallTracer } from './tracer.ts';
import { aimed } from './trial.ts';

export interface Side {
  readonly action: ScenarioAction;
  readonly profile: Profile;
}

export interface PairResult extends PairRecord {
  /** Of the first action, and of the second. */
  readonly results: readonly [ActionResult, ActionResult];
}

export interface OverlappedPair extends PairResult {
  readonly periods: Periods;
  /** Why the executions have not overlapped, or null. */
  readonly miss: string | null;
}

/** A second execution that has not ended after this many times its usual duration is taken to wait for the first. */
const patienceFactor = 3;
const patienceMinMs = 400;
/** The pause before a second execution that the lock has refused tries again. */
const retryMs = 250;

export class Pair {
  /** Whether the two executions were seen to reach different instances. */
  isSpread = false;
  readonly #sides: readonly [Side, Side];
  readonly #hasSameId: boolean;
  readonly #context: ActionContext;
  readonly #tracer: CallTracer;
  readonly #idle: Trace;
  #patienceMs = patienceMinMs;

  constructor(first: Side, second: Side, hasSameId: boolean) {
    this.#sides = [first, second];
    this.#hasSameId = hasSameId;
    this.#context = first.action.context;
    this.#tracer = first.action.tracer;
    this.#idle = [...first.profile.idle, ...second.profile.idle];
  }

  /** Fails if `prepare` does. */
  async inRow(isReversed: boolean): Promise<Result<PairResult, string>> {
    const ids = await this.#prepare();
    if (!ids.ok) return ids;
    const [{ action }] = this.#sides;
    const [firstId, secondId] = ids.value;
    const early = isReversed ? await this.#runSecond(secondId) : null;
    const first = await action.runInPair(firstId, 0);
    const second = early ?? (await this.#runSecond(secondId));
    this.#patienceMs = Math.max(patienceMinMs, patienceFactor * Math.max(first.tookMs, second.tookMs));
    const record = await this.#record([first, second]);
    const names = this.#names();
    const { participants } = this.#context.run;
    const callers = new Set(
      this.#tracer.ungrouped
        .filter((call) => betweenGroups([call], participants).some((own) => names.has(callName(own))))
        .map(({ caller }) => caller),
    );
    this.isSpread ||=
      callers.size > groupsOf(participants.filter(({ name }) => callers.has(name))).length &&
      !callers.has(commandCaller);
    return ok(record);
  }

  /** Fails if `prepare` does, or if a fault is refused. Nothing is held or paused when it settles. */
  async overlapping(hold: CallCommand, stallMs: number | null): Promise<Result<OverlappedPair, string>> {
    const ids = await this.#prepare();
    if (!ids.ok) return ids;
    const [{ action, profile }] = this.#sides;
    const [firstId, secondId] = ids.value;
    const { faults, participants } = this.#context.run;
    const older = faults.faults().map(({ id }) => id);
    const armed = await faults.execute(aimed(hold, profile, participants));
    if (!armed.ok) return armed;
    const extraMs = (stallMs ?? 0) + (1 + patienceFactor) * this.#patienceMs;
    const first = tracked(action.runInPair(firstId, extraMs));
    const release = () =>
      faults.execute({ type: 'heal', ids: faults.faults().flatMap(({ id }) => (older.includes(id) ? [] : id)) });
    const { second, heldAt, releasedAt, miss } = await this.#whileHeld(
      first,
      () => tracked(this.#runSecond(secondId, extraMs)),
      stallMs,
    ).finally(release);
    const record = await this.#record(await Promise.all([first.result, second.result]));
    const [trace, names] = [await this.#tracer.read(), this.#names()];
    const period = (from: number, to?: number): Trace =>
      trace.slice(from, to).filter((call) => call.effect || names.has(callName(call)));
    return ok({
      ...record,
      miss,
      periods: { before: period(0, heldAt), during: period(heldAt, releasedAt), after: period(releasedAt) },
    });
  }

  /** `heldAt` and `releasedAt` are lengths of the trace. */
  async #whileHeld(first: Tracked, startSecond: () => Tracked, stallMs: number | null) {
    const tracer = this.#tracer;
    const heldCall = () => tracer.ungrouped.find(({ effect }) => effect !== undefined && isHold(effect));
    await this.#until(() => first.hasEnded || heldCall() !== undefined, Number.POSITIVE_INFINITY);
    const [before, held] = [await tracer.read(), heldCall()];
    const stalled = held === undefined || stallMs === null ? null : await this.#stall(held);
    let second = startSecond();
    const resultWith = async (miss: string | null) => ({
      second,
      miss,
      heldAt: before.length,
      releasedAt: (await tracer.read()).length,
    });
    if (held === undefined) return resultWith(`no call was held; the calls were: ${callNames(before) || 'none'}`);
    if (stalled?.ok === false) return resultWith(stalled.error);
    if (stallMs === null) {
      const names = this.#names();
      const hasCalled = (trace: Trace): boolean => trace.slice(before.length).some((call) => names.has(callName(call)));
      const hasBegun = await this.#until(
        (trace) => second.hasEnded || hasCalled(trace),
        patienceFactor * this.#patienceMs,
      );
      if (hasBegun) await this.#until(() => second.hasEnded, this.#patienceMs);
      const isAbsent = !hasCalled(await tracer.read()) && !(this.isSpread && second.hasEnded);
      return resultWith(isAbsent ? this.#absenceText(held) : null);
    }
    const { stalls, interrupted, clock } = this.#context;
    const endMs = stalls.runningMs() + stallMs;
    while (await this.#until(() => second.hasEnded, endMs - stalls.runningMs())) {
      if ((await second.result).execution.outcome === 'succeeded') return resultWith(null);
      if (stalls.runningMs() > endMs || interrupted.aborted) break;
      await pause(retryMs, interrupted, clock);
      second = startSecond();
    }
    return resultWith(
      `the second execution has not got the lock within ${formatMs(stallMs)}: raise stall, or explore.hold in a search, above its TTL`,
    );
  }

  /** Ends the renewals of a lock. A single instance cannot be paused, because it also serves the second execution. */
  async #stall({ caller }: TracedCall): Promise<Result<unknown, string>> {
    const { faults, participants } = this.#context.run;
    if (this.isSpread) return faults.execute({ type: 'pause', target: caller });
    const links = participants.filter(isEtcd).map(({ name }) => ({ from: caller, to: name, bothWays: false }));
    const renewals = { links, match: '/lease/keepalive', nth: 1, times: null, share: 1 };
    return links.length === 0
      ? ok(null)
      : faults.execute({ type: 'call', ...renewals, effect: { type: 'hold-request' } });
  }

  #absenceText({ caller }: TracedCall): string {
    const advice = this.isSpread
      ? 'if a lock that the relay cannot see is the reason, add race to explore.except'
      : `run two instances, with replicas: 2 for ${caller}, and use $CLUSTERCTL_PORT_NAME in the action`;
    return `nothing overlapped, because the second execution made no call while the first was held: ${advice}`;
  }

  /** Runs each different `prepare` once for each id, and starts the trace. */
  async #prepare(): Promise<Result<readonly [number, number], string>> {
    const [{ action: first }, { action: second }] = this.#sides;
    const one = await first.prepare();
    const isShared = this.#hasSameId && first.plan.prepare === second.plan.prepare;
    const other = isShared ? one : await second.prepare(this.#hasSameId ? one.id : undefined);
    await this.#tracer.startUnjudged();
    const failure = one.failure ?? other.failure;
    return failure === null ? ok([one.id, other.id]) : err(`the pair ${outcomeText(failure.result)}`);
  }

  /** The variable of an entry names its first instance, so the second execution gets the last. */
  #runSecond(id: number, extraMs = 0): Promise<ActionResult> {
    const specs = this.#context.run.supervisor.processes.flatMap(({ spec, isDown }) => (isDown ? [] : spec));
    const usual = portVariables(specs);
    const others = Object.entries(portVariables(specs.toReversed())).filter(([name, port]) => usual[name] !== port);
    return this.#sides[1].action.runInPair(id, extraMs, Object.fromEntries(others));
  }

  /** Waits until workers have done their part. */
  async #record(results: PairResult['results']): Promise<PairResult> {
    const { interrupted, clock } = this.#context;
    const quietMs = Math.max(
      ...this.#sides.map(({ profile: { sites, awaited, windowMs } }) =>
        sites.some((site) => isCommit(site) && !awaited.has(site.id)) ? windowMs : 0,
      ),
    );
    const sites = this.#sides.flatMap(({ profile }) => profile.sites);
    const judge = { rules: ruleTable, background: backgroundOf(this.#idle, sites), queues: [] };
    const isOwn = (write: CommittedWrite): boolean =>
      write.hasId
        ? results.some(({ execution }) => write.actionIds?.includes(execution.id))
        : !isBackground(write, judge);
    // The executions end at different times, so only the profiles show which writes follow the end of an action.
    const awaitedKinds = new Set(this.#sides.flatMap(({ profile }) => awaitedKindsOf(profile)));
    const lateKinds = new Set(
      writesIn(sites.map(({ call }) => call)).flatMap(({ kind }) => (awaitedKinds.has(kind) ? [] : kind)),
    );
    const read = async (): Promise<readonly CommittedWrite[]> =>
      writesIn(await this.#tracer.read())
        .filter(isOwn)
        .map((write) => ({ ...write, isLate: lateKinds.has(write.kind) }));
    let writes = await read();
    const isQuiet = async (): Promise<boolean> => {
      const { length } = writes;
      await pause(quietMs, interrupted, clock);
      writes = await read();
      return writes.length === length;
    };
    await pollUntil(isQuiet, { timeoutMs: this.#sides[0].action.plan.settleWithinMs, signal: interrupted, clock });
    return { results, writes, successes: results.filter(({ execution }) => execution.outcome === 'succeeded').length };
  }

  /** Returns the names of the calls that the actions wait for. */
  #names(): ReadonlySet<string> {
    return new Set(
      this.#sides.flatMap(({ profile }) =>
        profile.sites.flatMap(({ id, call }) => (profile.awaited.has(id) ? callName(call) : [])),
      ),
    );
  }

  #until(isDone: (trace: Trace) => boolean, timeoutMs: number): Promise<boolean> {
    const { interrupted: signal, clock, stalls } = this.#context;
    return pollUntil(() => this.#tracer.read().then(isDone), {
      timeoutMs,
      signal,
      clock,
      nowMs: () => stalls.runningMs(),
    });
  }
}

function awaitedKindsOf({ sites, awaited }: Profile): readonly string[] {
  return writesIn(sites.flatMap(({ id, call }) => (awaited.has(id) ? call : []))).map(({ kind }) => kind);
}

interface Tracked {
  readonly result: Promise<ActionResult>;
  hasEnded: boolean;
}

function tracked(result: Promise<ActionResult>): Tracked {
  const state = { result, hasEnded: false };
  const end = (): void => {
    state.hasEnded = true;
  };
  result.then(end, end);
  return state;
}
