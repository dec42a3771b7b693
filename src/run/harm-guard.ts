/** Passes on all notices of a run, and notices the blockers that end a test before the test does more harm. */
import { isQualifier } from '../base/notices/notice.ts';
import { endedText, endsTest, type Qualifier } from '../base/notices/qualifier.ts';
import type { RunOptions } from './options.ts';
import type { Report } from './report.ts';

export class HarmGuard {
  /** Gets the reason at each such blocker, before `report` returns. */
  onHarm: (reason: string) => void = () => {};
  readonly report: Report;
  readonly #harmful: Qualifier[] = [];

  constructor({ isIsolated }: RunOptions, report: Report) {
    this.report = (notice) => {
      report(notice);
      if (!isIsolated || !isQualifier(notice) || !endsTest(notice)) return;
      this.#harmful.push(notice);
      this.onHarm(endedText(this.#harmful));
    };
  }

  /** Why the run must not go on, or null. */
  get reason(): string | null {
    return this.#harmful.length === 0 ? null : endedText(this.#harmful);
  }
}
