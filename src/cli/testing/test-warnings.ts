/** Prints the warnings of `clusterctl test`, which shows no output of its processes, and gives them their exit code. */

import { isQualifier, noticeText } from '../../base/notices/notice.ts';
import { failsTest, preventsPass, type Qualifier, type WarningPolicy } from '../../base/notices/qualifier.ts';
import { historyClock } from '../../chaos/clock.ts';
import { isWaitState } from '../../chaos/runner/faults/check-timing.ts';
import { TestJudge } from '../../chaos/runner/test-judge.ts';
import type { Report } from '../../run/report.ts';
import type { Run } from '../../run/run.ts';
import { exitCode } from '../exit-codes.ts';
import { complain } from '../output/complain.ts';

export class TestWarnings {
  readonly #policy: WarningPolicy;
  readonly #qualifiers: Qualifier[] = [];

  constructor(policy: WarningPolicy) {
    this.#policy = policy;
  }

  readonly report: Report = (notice) => {
    complain(noticeText(notice));
    if (isQualifier(notice)) this.#qualifiers.push(notice);
  };

  /** Watches the run until it ends. The returned function reports on the test, once the test's command has exited. */
  watch(run: Run): () => Promise<void> {
    const judge = new TestJudge(run, historyClock, '--keep keeps the logs');
    run.ending.addEventListener('abort', () => judge.close());
    const waits: Promise<readonly Qualifier[]>[] = [];
    run.onWaited = ({ state, waitedMs: tookMs, members, clusters }) => {
      if (isWaitState(state))
        waits.push(judge.judge({ type: 'succeeded', check: `wait ${state}`, tookMs, members, clusters }));
    };
    return async () => {
      for (const item of (await Promise.all(waits)).flat()) this.report(item);
      const awaitsRestarts = preventsPass({ level: 'warning', code: 'crash' }, this.#policy);
      const onWait = (name: string) => complain(`${name} has crashed and was restarted: waiting until it stays up`);
      for (const item of await judge.judge({ type: 'ended', awaitsRestarts }, onWait)) this.report(item);
    };
  }

  get preventPass(): boolean {
    return this.#preventing.length > 0;
  }

  /**
   * Returns the exit code of a run that has ended with `code`. A failure keeps its own exit code, which may be 3 as
   * well.
   */
  exitCodeOf(code: number): number {
    if (code !== exitCode.ok || !this.preventPass) return code;

    const codes = [...new Set(this.#preventing.map((item) => item.code))].join(',');
    const isBlocked = this.#preventing.some(({ level }) => level === 'blocker');
    const advice = isBlocked ? 'remove the cause' : `remove the cause, or pass --accept-warnings ${codes}`;
    const hasFailed = failsTest(this.#preventing);
    complain(
      `the command has passed, but the test ${hasFailed ? 'has failed' : 'is inconclusive'} because of ${codes}: ${advice}`,
    );
    return hasFailed ? exitCode.failed : exitCode.undecided;
  }

  get #preventing(): readonly Qualifier[] {
    return this.#qualifiers.filter((item) => preventsPass(item, this.#policy));
  }
}
