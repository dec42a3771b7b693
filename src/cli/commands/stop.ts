/** `clusterctl stop` ends the run of this folder, or the one that flags name. It returns when nothing of the run is left. */
import { askSupervisor } from '../../supervisor/control/client.ts';
import { isAlive } from '../../supervisor/process/alive.ts';
import { complain } from '../complain.ts';
import { findSupervisor } from '../control-target.ts';
import { exitCode } from '../exit-codes.ts';
import type { Options } from '../syntax.ts';

/** How long a supervisor may take to clean up when nothing runs any more. */
const farewellMs = 5_000;
const pollMs = 10;

export async function stop(names: readonly string[], options: Options, given: ReadonlySet<string>): Promise<number> {
  if (names.length > 0) {
    complain(`stop ends everything: clusterctl run stop ${names.join(' ')} ends what you name`);
    return exitCode.usage;
  }
  const target = await findSupervisor(options, given);
  if (!target.ok) return failed(target.error);
  const { pid } = target.value.status;
  const reply = await askSupervisor(target.value.address, { command: 'stop-all', names: [] });
  if (reply?.ok === false) return failed(reply.error);
  // Wait for the supervisor itself, so that the next start finds its files free.
  const endMs = performance.now() + farewellMs;
  while (isAlive(pid) && performance.now() < endMs) await new Promise((resolve) => setTimeout(resolve, pollMs));
  return exitCode.ok;
}

function failed(message: string): number {
  complain(message);
  return exitCode.failed;
}
