/** Lets commands that only print end when their output is closed, and wait for a slow reader. */
import { once } from 'node:events';
import { setImmediate as turn } from 'node:timers/promises';
import { errnoText } from '../base/go/errno.ts';
import { complain } from './complain.ts';
import { exitCode } from './exit-codes.ts';

/** Ends this process once its output cannot be written any more. It does so silently if nobody reads any more, as with `head`. */
export function endWithOutput(): void {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(exitCode.ok);
    complain(`the output cannot be written: ${errnoText(error)}`);
    process.exit(exitCode.failed);
  });
}

/** Resolves when there is room for more output, so that a command that prints waits for a slow reader. */
export async function outputTaken(): Promise<void> {
  if (process.stdout.writableNeedDrain) await once(process.stdout, 'drain');
  else await turn(); // a turn, to hear if the output has ended
}
