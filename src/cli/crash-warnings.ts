/** Reports the crashes during `clusterctl test`, which shows no output of its processes. */

import { warning } from '../base/notice.ts';
import { historyClock } from '../chaos/clock.ts';
import { Crashes } from '../chaos/runner/crashes/crashes.ts';
import { FaultWatch } from '../chaos/runner/faults/fault-watch.ts';
import type { Run } from '../run/run.ts';
import { complain } from './complain.ts';

/**
 * Starts watching for crashes. The returned function stops that, and warns of each process that has crashed without a
 * fault. It cannot be known earlier, because a fault may be announced after the exit that it has caused.
 */
export function watchCrashes(run: Run): () => Promise<void> {
  const faults = new FaultWatch(run.observer, historyClock);
  const crashes = new Crashes(run, { lastWords: () => '' }, historyClock, faults.timeline);
  return async () => {
    const reports = await crashes.checks();
    faults.close();
    const advice = '--exit-on-error fails the test on a crash, and --keep keeps the logs';
    for (const { detail } of reports) complain(warning(`${detail}, and no fault caused it (${advice})`));
  };
}
