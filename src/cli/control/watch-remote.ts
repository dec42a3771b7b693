/** Watches a cluster that runs elsewhere for a command that only shows the cluster. */

import { err } from '../../base/result.ts';
import { withHeadlessRun } from '../../run/headless.ts';
import type { RemoteOptions } from '../../run/options.ts';
import type { Run } from '../../run/run.ts';
import { exitCode } from '../exit-codes.ts';
import { warn } from '../output/warn.ts';

/** Resolves to what is known when `watch` is done. The error is an exit code, and the user has been told why. */
export async function watchRemote(remote: RemoteOptions, watch: (run: Run) => Promise<unknown>) {
  const control = { socket: false, tcp: null, tokenFile: null };
  const wanted = { remote, control, config: false, envFiles: [], history: null } as const;
  const seen = await withHeadlessRun(wanted, warn, async (run) => {
    await run.start();
    await run.observer.poll();
    await watch(run);
    const observation = await run.observer.poll();
    return { status: { version: 1, pid: process.pid, source: remote.endpoints.join(',') } as const, observation };
  });
  return seen.ok ? seen : err(exitCode[seen.error]);
}
