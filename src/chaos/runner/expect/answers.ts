/** Checks the `expect` of a step or a scenario against the cluster and the application. */

import { setMaxListeners } from 'node:events';
import { invariant } from '../../../base/assert.ts';
import type { Clock } from '../../../base/ports.ts';
import { type AttemptFailure, type AttemptResult, type Check, targetOf } from '../../../supervisor/ready/check.ts';
import type { CheckReport } from '../../result/result.ts';
import type { ExpectedCheck, StepExpectations, WriteAnswer } from '../../scenario/scenario.ts';
import { sidesOf } from '../../scenario/sides.ts';
import { excuseMissedProgress } from '../context/missed-progress.ts';
import type { Stalls } from '../context/stalls.ts';
import type { StepContext } from '../context/step-context.ts';
import { timedAttempt } from '../context/timed-attempt.ts';
import { inconclusive } from '../judge.ts';
import { pause } from '../waits.ts';
import { faultTooShort, MemberWrites, probeKey } from './member-writes.ts';

/** How long expectations may take to come true after a step without a time of its own. */
export const expectWithinMs = 10_000;
/** A write that is to be refused ends this long before the fault does, or it could be accepted after the heal. */
const marginMs = 100;
const requestTimeoutMs = 2_000;
const retryMs = 50;
/** A failure this close to the deadline may only be an aborted attempt. Timers can fire a few milliseconds early. */
const cutShortMs = 20;
/** Commands are repeated less often, because each one is a new process. */
const commandRetryMs = 500;
/** Stalls of the machine explain wrong answers only if they last this long, and for most of the wait. */
const harmfulStallMs = 1_000;

export type ExpectContext = Pick<
  StepContext,
  'clock' | 'interrupted' | 'members' | 'prefix' | 'expand' | 'variable' | 'poll' | 'start' | 'end' | 'stalls'
> & { readonly faults: Pick<StepContext['faults'], 'timeline'> };

/**
 * Resolves to the result of each expectation. All must be met by `endMs`, when a fault may be over. A command that
 * began before may take until `commandEndMs`.
 */
export async function checkAnswers(
  { majority, minority, checks }: StepExpectations,
  context: ExpectContext,
  endMs: number,
  commandEndMs = endMs,
): Promise<readonly CheckReport[]> {
  const results: Promise<CheckReport>[] = [];
  if (majority !== null || minority !== null) {
    const sides = sidesOf(await context.poll());
    // A member that is cut off from the leader refuses writes, although the cluster works.
    const enough = majority === 'accepts' ? sides.listeners : sides.majority.length;
    if (majority !== null) results.push(checkSide('majority', majority, sides.majority, context, endMs, enough));
    if (minority !== null) results.push(checkSide('minority', minority, sides.minority, context, endMs));
  }
  for (const check of checks) results.push(untilPassed(check, context, endMs, commandEndMs));
  return Promise.all(results);
}

/** Polls all members of a side until `enough` of them respond as expected. */
async function checkSide(
  side: 'majority' | 'minority',
  expected: WriteAnswer,
  names: readonly string[],
  context: ExpectContext,
  endMs: number,
  enough = names.length,
): Promise<CheckReport> {
  const title = { kind: side, subject: expected };
  if (names.length === 0)
    return {
      ...inconclusive(
        side,
        `no running member is in the ${side}: ${side === 'minority' ? 'inject a partition' : 'restart a member'} first`,
      ),
      ...title,
    };
  const { members, prefix, interrupted } = context;
  invariant(prefix !== null, 'writes to a cluster that runs elsewhere have a prefix');
  const done = new AbortController();
  setMaxListeners(0, done.signal);
  const stop = () => done.abort();
  interrupted.addEventListener('abort', stop);
  if (interrupted.aborted) stop();
  const agreeing = new Set<string>();
  const failures = new Failures(context.clock);
  const problems = await Promise.all(
    names.map(async (name) => {
      const endpoint = members.get(name);
      const ask = expected === 'accepts' ? untilAccepted : checkRefusal;
      const problem =
        endpoint === undefined
          ? null
          : await ask(
              name,
              new MemberWrites(endpoint, prefix + probeKey, done.signal, context.clock),
              {
                endMs,
                signal: done.signal,
                failures,
                clock: context.clock,
              },
              context.stalls,
            );
      if (problem === null) agreeing.add(name);
      if (agreeing.size >= enough) stop();
      return problem;
    }),
  );
  stop();
  interrupted.removeEventListener('abort', stop);
  const problem = problems.find((found) => found?.outcome === 'failed') ?? problems.find((found) => found !== null);
  if (problem != null && agreeing.size < enough) return failures.excuse(failures.resultOf(title, problem, ''), context);
  const verb = agreeing.size === 1 ? expected : expected.replace(/s$/, '');
  const listed = names.filter((name) => agreeing.has(name)).join(', ');
  return failures.resultOf(title, null, `${listed} ${verb} writes`, agreeing.size, enough);
}

type Problem = {
  readonly outcome: 'failed' | 'inconclusive';
  readonly text: string;
  readonly failure?: AttemptFailure;
} | null;

/** Counts the attempts that fail before an expectation is met. */
class Failures {
  #count = 0;
  #first = '';
  readonly #clock: Clock;
  readonly #startMs: number;
  #lastMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#startMs = clock.monotonicMs();
    this.#lastMs = this.#startMs;
  }

  add(reason: string): void {
    if (this.#count++ === 0) this.#first = reason;
    this.#lastMs = this.#clock.monotonicMs();
  }

  /**
   * Returns the result of the attempts. Without a problem, it has the detail `met`, and the time of the good attempt.
   */
  resultOf(
    title: Pick<CheckReport, 'kind' | 'subject'>,
    problem: Problem,
    met: string,
    seen = 1,
    required = 1,
  ): CheckReport {
    const when = { fromMs: problem === null ? this.#lastMs : this.#startMs, toMs: this.#clock.monotonicMs() };
    if (problem !== null) {
      const { outcome, text: detail, failure } = problem;
      return {
        ...title,
        outcome,
        code: outcome === 'failed' ? 'expectation-unmet' : 'undecided',
        detail,
        when,
        failure,
      };
    }
    const coverage = [
      { what: 'good answers', phase: 'run', required, seen, advice: 'give the step more time' },
    ] as const;
    return { ...title, outcome: 'passed', detail: met + this.#note, when, coverage };
  }

  /** Returns the result, with its excuses. After a failed attempt, only long stalls are one. */
  excuse(result: CheckReport, context: ExpectContext): CheckReport {
    const stalledMs = context.stalls.within({ fromMs: this.#startMs, toMs: this.#clock.monotonicMs() });
    const isBrief = stalledMs < Math.max(harmfulStallMs, (this.#clock.monotonicMs() - this.#startMs) / 2);
    return excuseMissedProgress(result, context, { ignoresStalls: this.#count > 0 && isBrief });
  }

  /** What to append to the detail of a passed check. Empty if the first attempt passed. */
  get #note(): string {
    if (this.#count === 0) return '';
    const attempts = this.#count === 1 ? '1 failed attempt' : `${this.#count} failed attempts, the first`;
    return ` (after ${attempts}: ${this.#first})`;
  }
}

async function untilAccepted(name: string, writes: MemberWrites, attempts: Attempts): Promise<Problem> {
  const problem = await untilMet(async (leftMs) => {
    const written = await writes.attempt(leftMs);
    return written.ok ? null : { outcome: 'failed', text: written.error };
  }, attempts);
  return problem?.outcome === 'failed' ? { ...problem, text: `${name} accepts no writes: ${problem.text}` } : problem;
}

interface Attempts {
  readonly clock: Clock;
  /** No try begins later. */
  readonly endMs: number;
  /** The deadline for responses. Default: `endMs`. */
  readonly lastMs?: number;
  /** The delay between a response and the next attempt. Default: `retryMs`. */
  readonly pauseMs?: number;
  readonly signal: AbortSignal;
  readonly failures: Failures;
}

/**
 * Polls until the expectation is met. Resolves to null, or to the last failure on timeout. A response after `lastMs`
 * does not count, because a heal releases blocked requests. If the last attempt was aborted, the previous failure is
 * reported, since it is more informative.
 */
async function untilMet(
  ask: (leftMs: number) => Promise<Problem>,
  { endMs, lastMs = endMs, pauseMs = retryMs, signal, failures, clock }: Attempts,
): Promise<Problem> {
  let problem: Problem = { outcome: 'inconclusive', text: faultTooShort };
  for (;;) {
    if (clock.monotonicMs() >= endMs || signal.aborted) return problem;
    const answer = await ask(lastMs - clock.monotonicMs());
    if (answer === null && clock.monotonicMs() < lastMs) return null;
    const isCutShort = signal.aborted || lastMs - clock.monotonicMs() < cutShortMs;
    if (problem.outcome === 'failed' && isCutShort) return problem;
    problem = answer ?? { outcome: 'failed', text: 'succeeded only after the deadline' };
    if (!isCutShort) failures.add(problem.text);
    if (clock.monotonicMs() + pauseMs >= endMs) return problem;
    await pause(pauseMs, signal, clock);
  }
}

/** A write that times out counts as refused. A stall of the machine has that effect too, so such a write is repeated. */
async function checkRefusal(name: string, writes: MemberWrites, attempts: Attempts, stalls: Stalls): Promise<Problem> {
  const { endMs, clock, signal } = attempts;
  const fromMs = clock.monotonicMs();
  const refuses = await writes.refuses(endMs - marginMs);
  if (!refuses.ok) return { outcome: 'inconclusive', text: refuses.error };

  const toMs = clock.monotonicMs();
  if (refuses.value && !signal.aborted && stalls.explain({ fromMs, toMs })) {
    if (endMs - toMs > requestTimeoutMs) return checkRefusal(name, writes, attempts, stalls);
    if (stalls.within({ fromMs, toMs }) >= harmfulStallMs)
      return {
        outcome: 'inconclusive',
        text: `the machine stood still during the write to ${name}: run again when it is less busy`,
      };
  }
  return refuses.value
    ? null
    : { outcome: 'failed', text: `${name} has acknowledged a write that it should have refused` };
}

async function untilPassed(
  check: ExpectedCheck,
  context: ExpectContext,
  endMs: number,
  commandEndMs: number,
): Promise<CheckReport> {
  const signal = context.interrupted;
  const start = (command: string) => context.start(command, 'commands');
  const isCommand = check.type === 'exec';
  let text = '';
  const ask = async (leftMs: number): Promise<Problem> => {
    const timeoutMs = Math.min(leftMs, check.timeoutMs ?? (isCommand ? leftMs : requestTimeoutMs));
    const { result } = await timedAttempt(check, context, { timeoutMs, signal, start });
    text = resultText(check, result);
    return result.type === 'passed' ? null : { outcome: 'failed', text, failure: result };
  };
  const failures = new Failures(context.clock);
  const pauseMs = check.intervalMs ?? (isCommand ? commandRetryMs : retryMs);
  const problem = await untilMet(ask, {
    endMs,
    lastMs: isCommand ? commandEndMs : endMs,
    pauseMs,
    signal,
    failures,
    clock: context.clock,
  });
  const title = { kind: check.type === 'exec' ? 'command' : check.type, subject: targetOf(check) } as const;
  return failures.excuse(failures.resultOf(title, problem, text), context);
}

/** The name of the check is printed before this. */
function resultText(check: Check<string>, result: AttemptResult): string {
  if (result.type === 'passed') {
    if (check.type === 'exec') return `exited with code 0${result.body && `: ${result.body}`}`;
    return check.type === 'http' ? `answers with ${check.status}` : 'accepts connections';
  }
  if (check.type !== 'http' || result.code === 'content') return result.message;
  const seen = result.code === 'status' ? `answers with ${result.status}` : `does not answer: ${result.message}`;
  return `${seen}, expected ${check.status}`;
}
