/**
 * The attempts of a probe with `put`: each writes a new id into a key, and waits until the user's check shows it. No
 * further value is written until then, because a later change would hide a missed one.
 */
import type { Clock } from '../../../base/ports.ts';
import { quoted } from '../../../base/text/shortened.ts';
import type { AttemptFailure, AttemptResult } from '../../../supervisor/ready/check.ts';
import type { TimedAttempt } from '../context/timed-attempt.ts';
import { pause } from '../waits.ts';
import type { KeyWriter } from './key-writer.ts';

const pollMs = 50;

export interface ChangeOptions {
  readonly key: string;
  readonly writer: Pick<KeyWriter, 'write' | 'read'>;
  /** Returns a new id, and the value that contains it. */
  next(): Change;
  /** Runs the user's check once. The body of a success is its whole response or output. */
  look(signal: AbortSignal): Promise<TimedAttempt>;
  /** A change that arrives within this time is a success. */
  readonly withinMs: number;
  readonly clock: Clock;
}

interface Change {
  readonly id: string;
  readonly value: string;
}

export class ChangeProbe {
  readonly #options: ChangeOptions;
  /** The change that is overdue. */
  #awaited: Change | null = null;
  /** Until then, the application may have started after a write, so no change is awaited beyond its time. */
  #hasArrived = false;

  constructor(options: ChangeOptions) {
    this.#options = options;
  }

  async attempt(signal: AbortSignal): Promise<TimedAttempt> {
    const { key, writer, next, withinMs, clock } = this.#options;
    const isNew = this.#awaited === null;
    const change = this.#awaited ?? next();
    if (isNew) {
      const fromMs = clock.monotonicMs();
      const written = await writer.write(change.value, signal);
      if (!written.ok) return this.#skipped(fromMs, `cannot write ${key}: ${written.error}`);
    }
    const askedMs = clock.monotonicMs();
    const { answeredMs, result } = await this.#untilShown(change, askedMs + (isNew ? withinMs : 0), signal);
    this.#hasArrived ||= result.type === 'passed';
    this.#awaited = result.type === 'passed' || !this.#hasArrived ? null : change;
    if (result.type === 'passed') return { askedMs, answeredMs, result };

    const stored = await writer.read(signal);
    if (!stored.ok) return this.#skipped(askedMs, `cannot read ${key}: ${stored.error}`);
    if (stored.value === change.value) return { askedMs, answeredMs, result };
    // A restore has taken the change back, or somebody else has replaced it.
    this.#awaited = null;
    return this.#skipped(askedMs, `${key} has been overwritten: choose a key that nobody else writes`);
  }

  async #untilShown({ id }: Change, endMs: number, signal: AbortSignal): Promise<TimedAttempt> {
    const { key, look, clock } = this.#options;
    for (;;) {
      const attempt = await look(signal);
      if (attempt.result.type === 'passed' && attempt.result.body.includes(id)) return attempt;
      if (attempt.answeredMs > endMs || signal.aborted) return { ...attempt, result: missed(key, id, attempt.result) };
      await pause(pollMs, signal, clock);
    }
  }

  #skipped(askedMs: number, message: string): TimedAttempt {
    const result = { type: 'unavailable', code: 'no-response', message } as const;
    return { askedMs, answeredMs: this.#options.clock.monotonicMs(), result, isSkipped: true };
  }
}

function missed(key: string, id: string, last: AttemptResult): AttemptFailure {
  const start = `the last change of ${key} has not arrived`;
  return last.type === 'passed'
    ? {
        type: 'unavailable',
        code: 'content',
        message: `${start}: the check shows ${quoted(last.body.trim())}, without ${id}`,
      }
    : { ...last, type: 'unavailable', message: `${start}: ${last.message}` };
}
