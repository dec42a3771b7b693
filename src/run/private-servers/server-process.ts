/** Runs one private server. Its script ends the server and removes its folder when our end of its input closes, as after `kill -9`. */
import { read } from 'node:fs';
import type { Writable } from 'node:stream';
import { promisify } from 'node:util';
import { err, ok, type Result } from '../../base/result.ts';
import { within } from '../../base/within.ts';
import { firstError, type Place, spawnScript } from './place.ts';

/** Everything that is needed to start any number of equal servers. */
export interface ServerTemplate {
  readonly place: Place;
  /** What the server begins with: a text, or a file without a name, which nothing can leave behind. */
  readonly input: string | { readonly descriptor: number; readonly bytes: number };
  /** The command that puts the input into the working folder. */
  readonly unpack: string;
  /** The command of the server, which listens at `$host` and `$port`, and logs that it is "ready to accept connections". */
  readonly command: string;
  /** The signal that ends the server at once. */
  readonly stopSignal: 'QUIT' | 'KILL';
}

export interface ServerProcess {
  /** Resolves when the server and its data are gone. */
  stop(): Promise<void>;
}

const startTimeoutMs = 5 * 60_000;
const stopTimeoutMs = 30_000;
const logLengthMax = 4_096;

/**
 * The beginning of a script. It enters a new folder of mode 700, which is removed at the exit, after the function `finish` has run. The
 * name has the script's pid, so that a later script can remove what a killed one has left.
 */
export const inPrivateFolder = `
trap '' PIPE; trap 'exit 1' HUP INT TERM
for old in "$TMPDIR"/clusterctl-server-*; do
  pid=\${old%-*}; pid=\${pid##*-}
  if [ -O "$old" ] && ! kill -0 "$pid"; then pg_ctl -s -m immediate -D "$old/data" stop; rm -rf "$old"; fi
done >/dev/null 2>&1 </dev/null
folder=$(mktemp -d "$TMPDIR/clusterctl-server-$$-XXXXXX") && cd "$folder" || exit
trap '{ finish; } >/dev/null 2>&1 || :; cd /; rm -rf "$folder"' EXIT`;

/** Resolves when the server accepts connections at this port of 127.0.0.1. Its log is dropped, since it may quote data. */
export async function startServer(template: ServerTemplate, port: number): Promise<Result<ServerProcess, string>> {
  const { place, input, unpack, command, stopSignal } = template;
  const script = `finish() { kill $watcher; kill -${stopSignal} $server; wait $server; }${inPrivateFolder}
host=$1 port=${port}
head -c ${typeof input === 'string' ? Buffer.byteLength(input) : input.bytes} | ${unpack} || exit
exec 3<&0
${command} 2>&1 3<&- & server=$!
{ read -r _ <&3; kill -${stopSignal} $server; } >/dev/null 2>&1 & watcher=$!
wait $server`;
  const child = spawnScript(place, script, port);
  child.stdin.on('error', () => {}); // `ended` reports a script that is gone
  let log = '';
  const ended = new Promise<void>((resolve) => {
    child.on('close', () => resolve());
    child.on('error', ({ message }) => {
      log += message;
      resolve();
    });
  });
  let isReady = false;
  const ready = new Promise<void>((resolve) => {
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => {
        if (isReady) return;
        log = log.slice(-logLengthMax) + chunk.toString();
        isReady = /ready to accept connections/i.test(log);
        if (isReady) resolve();
      });
  });
  const stop = (): Promise<void> => {
    child.stdin.destroy();
    return within(ended, stopTimeoutMs);
  };
  const sent = send(input, child.stdin).catch(() => child.stdin.destroy());
  await within(Promise.race([ready, ended]), startTimeoutMs);
  if (!isReady) await stop();
  await sent;
  return isReady ? ok({ stop }) : err(firstError(log));
}

/** Reads at explicit positions, because the trials of a search share the descriptor. A read stream would close it on an error. */
async function send(input: ServerTemplate['input'], sink: Writable): Promise<void> {
  const write = promisify<Buffer | string, void>(sink.write.bind(sink));
  if (typeof input === 'string') return write(input);
  const buffer = Buffer.allocUnsafe(1024 * 1024);
  for (let position = 0; position < input.bytes; ) {
    const { bytesRead } = await promisify(read)(input.descriptor, buffer, 0, buffer.length, position);
    if (bytesRead === 0) throw new Error('the dump is truncated');
    await write(buffer.subarray(0, bytesRead));
    position += bytesRead;
  }
}
