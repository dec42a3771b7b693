/**
 * Notices a fault that has begun so late that another fault, which the late fault was written to overlap, was already
 * over. Pure.
 */
import { type Qualifier, qualifier } from '../../../base/notices/qualifier.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';

/** A step that has injected faults. The step's times are on the clock of the run. */
export interface FaultStep {
  readonly text: string;
  /** When the step began, or should have by its `at`. */
  readonly startMs: number;
  readonly injectedMs: number;
  /** The step's `for`, if any. */
  readonly forMs: number | undefined;
}

/** Steps whose times meet within this tolerance were written to follow each other. */
const toleranceMs = 50;

export class Overlaps {
  /** The steps whose faults are over, in that order. */
  readonly #ended: (FaultStep & { readonly endMs: number })[] = [];

  ended(step: FaultStep, endMs: number): void {
    this.#ended.push({ ...step, endMs });
  }

  /** Returns a warning if the faults of this step have missed the faults of another step. Otherwise null. */
  warningFor({ text, startMs, injectedMs, forMs }: FaultStep): Qualifier | null {
    const since = this.#ended.findLastIndex(({ endMs }) => endMs <= startMs) + 1;
    const missed = this.#ended.slice(since).find((other) => {
      // A heal may take long, which does not make its fault due for longer.
      const dueMs = Math.min(other.endMs, other.injectedMs + (other.forMs ?? Number.POSITIVE_INFINITY));
      const writtenEndMs = startMs + (forMs ?? Number.POSITIVE_INFINITY);
      return other.endMs < injectedMs && startMs + toleranceMs < dueMs && other.startMs + toleranceMs < writtenEndMs;
    });
    if (missed === undefined) return null;
    return qualifier(
      'missed-overlap',
      `\`${text}\` began ${durationText(injectedMs - startMs)} late, when \`${missed.text}\` was already over, ` +
        'so they did not overlap: raise `for` of the earlier fault',
    );
  }
}
