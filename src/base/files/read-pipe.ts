/**
 * Reads a pipe to its end, without blocking this process.
 *
 * `cat` does the reading. A thread that waits for a writer cannot be cancelled, and would keep the process from exiting.
 * Polling misses the end of the text if the writer opens the pipe again at once, as password managers do.
 */
import type { Readable } from 'node:stream';
import { err, ok, type Result } from '../result.ts';
import { runShell } from '../shell/shell.ts';
import { textBytesMax, tooLong } from './text-file.ts';

/** Ends when its standard input does. A `cat` that outlived this process would take the next text of the writer. */
const script = `exec 4<&0
if [ -n "$1" ]; then cat <"$1" & else cat <&3 & fi
reader=$!
{ read -r _ <&4; kill $reader; } >/dev/null 2>&1 3<&- &
watcher=$!
wait $reader
status=$?
kill $watcher 2>/dev/null
exit $status`;

/** `source` is a path or an open descriptor. `timeoutMs` may be infinite. Never rejects. */
export async function readPipe(source: string | number, timeoutMs: number): Promise<Result<Buffer, Error>> {
  const isPath = typeof source === 'string';
  const { child, exited, kill } = runShell(script, {
    cwd: '.',
    env: { PATH: `/usr/bin:/bin:${process.env['PATH'] ?? ''}` },
    args: ['clusterctl-pipe', isPath ? source : ''],
    stdio: ['pipe', 'pipe', 'pipe', isPath ? 'ignore' : source],
  });
  let failure: Error | null = null;
  const fail = (error: Error): void => {
    failure ??= error;
    kill('SIGKILL');
  };
  const onTimeout = (): void => fail(new Error('no program has written this pipe in time'));
  const timer = Number.isFinite(timeoutMs) ? setTimeout(onTimeout, timeoutMs) : undefined;

  const collect = async (stream: Readable | null): Promise<Buffer> => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of stream ?? []) {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes > textBytesMax) fail(tooLong(source, textBytesMax));
    }
    return Buffer.concat(chunks);
  };
  const [output, errors, exit] = await Promise.all([collect(child.stdout), collect(child.stderr), exited]);
  clearTimeout(timer);
  child.stdin?.destroy();

  if (failure !== null) return err(failure);
  const reason = exit.failure ?? errors.toString().trim().split(': ').at(-1);
  return exit.code === 0 ? ok(output) : err(new Error(reason || 'the read has failed'));
}
