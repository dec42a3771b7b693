/**
 * Rechecks a fault's expectations before the heal: the expectations may have passed before the application noticed the
 * fault.
 */

import { setMaxListeners } from 'node:events';
import { isDeepStrictEqual } from 'node:util';
import { targetOf } from '../../../supervisor/ready/check.ts';
import type { CheckReport } from '../../result/result.ts';
import { nothingExpected, type StepExpectations } from '../../scenario/scenario.ts';
import { excuseMissedProgress } from '../context/missed-progress.ts';
import type { StepContext } from '../context/step-context.ts';
import { pause } from '../waits.ts';
import { checkAnswers, expectWithinMs } from './answers.ts';

/** The bounds of `recheckLeadMs` for a quick check. */
const leadMinMs = 750;
const leadMaxMs = 2_000;
/** A recheck is given up this long before the heal, while the fault is certain to be active. */
const marginMs = 100;
/** A new fault is not delayed to refresh a result that is newer than this. */
const freshMs = 1_000;

/** A fault step whose expectations have been met once. */
export interface MetStep {
  readonly expect: StepExpectations;
  /** What `checkAnswers` has returned for the expectations. */
  readonly answers: readonly CheckReport[];
  /** The ids of the step's faults. */
  readonly faults: readonly string[];
  /** When the faults heal by themselves. Infinite if the faults do not. */
  readonly healsMs: number;
  /** Called with a result that has not passed. */
  onBroken(answer: CheckReport): void;
}

interface SingleExpectation {
  /** `majority`, `minority`, `exec`, `port`, or a URL. */
  readonly subject: string;
  readonly wanted: string | number;
  readonly expect: StepExpectations;
}

interface Pending extends SingleExpectation {
  readonly step: MetStep;
  /** The ids of all faults that were active at the first result. */
  readonly under: readonly string[];
  answeredMs: number;
  /** The recheck in flight, if any. */
  asking: Promise<void> | null;
}

export class Rechecks {
  readonly #context: StepContext;
  readonly #pending = new Set<Pending>();
  readonly #timed: Promise<void>[] = [];
  readonly #closing = new AbortController();

  constructor(context: StepContext) {
    this.#context = context;
    setMaxListeners(0, this.#closing.signal);
  }

  add(step: MetStep): void {
    for (const [at, question] of questionsOf(step.expect).entries()) {
      const under = this.#context.run.faults.faults().map(({ id }) => id);
      const pending = { ...question, step, under, answeredMs: this.#context.clock.monotonicMs(), asking: null };
      const { fromMs = 0, toMs = 0 } = step.answers[at]?.when ?? {};
      const leftMs = step.healsMs - this.#context.clock.monotonicMs();
      const leadMs = recheckLeadMs(question.expect, toMs - fromMs, leftMs);
      if (leftMs <= leadMs) continue;
      this.#pending.add(pending);
      if (Number.isFinite(leftMs)) this.#timed.push(this.#askLast(pending, leftMs - leadMs));
    }
  }

  /** Forgets the expectations of which a later step wants something else. */
  replace(expect: StepExpectations): void {
    const later = questionsOf(expect);
    for (const pending of this.#pending) {
      const rivals = later.filter(({ subject }) => subject === pending.subject);
      if (rivals.length > 0 && !rivals.some((rival) => isDeepStrictEqual(rival.expect, pending.expect)))
        this.#pending.delete(pending);
    }
  }

  async beforeHeal(): Promise<void> {
    await Promise.all([...this.#pending].map((pending) => this.#ask(pending)));
  }

  /** May be the last chance, since rechecks pause during a later fault. Expected refusals are too slow to wait for. */
  async beforeFault(): Promise<void> {
    const due = [...this.#pending].filter(
      (pending) => pending.wanted !== 'refuses' && this.#context.clock.monotonicMs() - pending.answeredMs > freshMs,
    );
    await Promise.all(due.map((pending) => this.#ask(pending)));
  }

  /** Resolves when no recheck is in flight. */
  async close(): Promise<void> {
    this.#pending.clear();
    this.#closing.abort();
    await Promise.all(this.#timed);
  }

  async #askLast(pending: Pending, afterMs: number): Promise<void> {
    await pause(afterMs, this.#closing.signal, this.#context.clock);
    await this.#ask(pending);
    this.#pending.delete(pending);
  }

  #ask(pending: Pending): Promise<void> {
    pending.asking ??= this.#check(pending).finally(() => {
      pending.asking = null;
    });
    return pending.asking;
  }

  async #check(pending: Pending): Promise<void> {
    if (!this.#applies(pending)) return;
    const { expect, step } = pending;
    const endMs = Math.min(step.healsMs - marginMs, this.#context.clock.monotonicMs() + expectWithinMs);
    // Only a stall delays the recheck until no time is left for it.
    const missedMs =
      this.#context.clock.monotonicMs() < endMs
        ? 0
        : this.#context.stalls.within({ fromMs: pending.answeredMs, toMs: this.#context.clock.monotonicMs() });
    const [answer] = await checkAnswers(expect, this.#context, endMs);
    pending.answeredMs = this.#context.clock.monotonicMs();
    if (answer === undefined || answer.outcome === 'passed' || this.#context.interrupted.aborted) return;
    // Other steps may have changed the faults meanwhile. A heal that was due does not count as a change.
    if (!this.#applies(pending) && this.#context.clock.monotonicMs() < step.healsMs) return;
    if (!this.#pending.delete(pending)) return;
    const late = { isLateRecheck: true, stalledMs: missedMs };
    step.onBroken(missedMs > 0 ? excuseMissedProgress(answer, this.#context, late) : answer);
  }

  /** Whether the faults are still the faults that the expectation was written for. */
  #applies(pending: Pending): boolean {
    const { step, under, subject, wanted } = pending;
    const active = this.#context.run.faults.faults();
    if (!active.some(({ id }) => step.faults.includes(id))) this.#pending.delete(pending);
    if (!this.#pending.has(pending) || active.some(({ id }) => !under.includes(id))) return false;
    const expectsHarm = subject === 'minority' || wanted === 'refuses' || (typeof wanted === 'number' && wanted >= 400);
    // Expected success also holds under fewer faults. An expected failure may need all the faults.
    return active.every(({ isFlapping }) => !isFlapping) && (!expectsHarm || active.length === under.length);
  }
}

/**
 * Returns by how much a recheck precedes the heal: a fifth of the fault's remaining time, or more if the check was
 * slow. Writes get half of that time, because a write may take 1.5 s before it counts as refused. Example: with 4.5 s
 * left, a URL gets 0.9 s, and the majority 2 s.
 */
export function recheckLeadMs({ checks }: StepExpectations, tookMs: number, leftMs: number): number {
  const share = checks.length === 0 ? 1 / 2 : 1 / 5;
  return Math.max(leadMinMs + 2 * tookMs, Math.min(leadMaxMs, leftMs * share));
}

/** Splits expectations, in the order of their results. */
function questionsOf({ majority, minority, checks }: StepExpectations): readonly SingleExpectation[] {
  const question = (subject: string, wanted: string | number, part: Partial<StepExpectations>) => ({
    subject,
    wanted,
    expect: { ...nothingExpected, ...part },
  });
  return [
    ...(majority === null ? [] : [question('majority', majority, { majority })]),
    ...(minority === null ? [] : [question('minority', minority, { minority })]),
    ...checks.map((check) =>
      check.type === 'http'
        ? question(check.url, check.status, { checks: [check] })
        : question(check.type, targetOf(check), { checks: [check] }),
    ),
  ];
}
