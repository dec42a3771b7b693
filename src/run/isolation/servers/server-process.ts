/** Runs one private server. Its script ends the server and removes its folder when our end of its input closes, as after `kill -9`. */
import { randomUUID } from 'node:crypto';
import { closeSync, constants, lstatSync, openSync, read, readdirSync, rmSync } from 'node:fs';
import { constants as osConstants } from 'node:os';
import { join } from 'node:path';
import type { Writable } from 'node:stream';
import { promisify } from 'node:util';
import { within } from '../../../base/async/within.ts';
import { errnoCode } from '../../../base/go/errno.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { tryOr } from '../../../base/try-or.ts';
import type { Address } from '../../../supervisor/participant.ts';
import {
  type Child,
  firstError,
  type Place,
  socketParent,
  spawnInContainer,
  spawnInstalled,
  spawnScript,
} from './place.ts';

export interface ServerTemplate {
  readonly place: Place;
  /** What the server begins with: a text, or a file without a name, which nothing can leave behind. */
  readonly input: string | { readonly descriptor: number; readonly bytes: number };
  /** The command that puts the input into the working folder. */
  readonly unpack: string;
  /** The command of the server, which listens at `$host` and `$port`. */
  readonly command: string;
  /** In lower case, what the server logs once it accepts connections. */
  readonly readyText: string;
  /** The signal that ends the server at once. */
  readonly stopSignal: 'QUIT' | 'KILL';
}

export interface ServerProcess {
  readonly address: Address;
  /** Its private working folder, as its programs see it. */
  readonly folder: string;
  /** Resolves when the server has exited, to a clause such as "was killed by SIGKILL". */
  readonly ended: Promise<string>;
  /** Starts one of the server's programs. */
  spawn(args: readonly string[], variables: Readonly<Record<string, string>>): Child;
  /** Resolves when the server and its data are gone. */
  stop(): Promise<void>;
}

const startTimeoutMs = 5 * 60_000;
const stopTimeoutMs = 30_000;
const logLengthMax = 4_096;
const deathCauses = /no space left on device|out of memory|terminated by signal \d+|got signal \d+/i;

/**
 * The beginning of a script. It enters a new folder of mode 700, which is removed at the exit, after the function `finish` has run. As long as
 * the script lives, it has the named pipe `alive` open as descriptor 4. Unlike a pid, that shows in every PID namespace.
 */
export const inPrivateFolder = `
trap '' PIPE; trap 'exit 1' HUP INT TERM
folder=$(mktemp -d "$TMPDIR/clusterctl-server-XXXXXX") && cd "$folder" || exit
trap '{ finish; } >/dev/null || :; cd /; rm -rf "$folder"' EXIT
if mkfifo new 2>/dev/null; then exec 4<>new; mv new alive; fi`;

/** Starts a script that begins with `inPrivateFolder`, after removing what killed scripts have left. Returns it with its container's name. */
export function spawnInFolder(
  place: Place,
  script: string,
  port: number | null,
  sandbox?: readonly string[],
): readonly [Child, string] {
  const parent = place.type === 'installation' ? socketParent(place.owner) : null;
  for (const name of parent === null ? [] : tryOr(() => readdirSync(parent), []))
    if (name.startsWith('clusterctl-server-')) tryOr(() => removeIfDead(join(parent ?? '', name)), undefined);
  const container = `clusterctl-server-${randomUUID()}`;
  return [spawnScript(place, script, port, container, sandbox), container];
}

/** A PostgreSQL that has outlived its script ends by itself once its data folder is gone. */
function removeIfDead(folder: string): void {
  const pipe = join(folder, 'alive');
  if (!lstatSync(folder).isDirectory() || !lstatSync(pipe).isFIFO()) return;
  try {
    closeSync(openSync(pipe, constants.O_WRONLY | constants.O_NONBLOCK));
  } catch (error) {
    if (errnoCode(error) === 'ENXIO') rmSync(folder, { recursive: true, force: true });
  }
}

/** Resolves when the server accepts connections at this port of 127.0.0.1. Its log is dropped, since it may quote data. */
export async function startServer(
  template: ServerTemplate,
  port: number,
  sandbox: readonly string[] | undefined,
): Promise<Result<ServerProcess, string>> {
  const { place, input, unpack, command, readyText, stopSignal } = template;
  const script = `finish() { kill $watcher; kill -${stopSignal} $server; wait $server; } 2>/dev/null${inPrivateFolder}
host=$1 port=${port}
echo "folder: $folder"
head -c ${typeof input === 'string' ? Buffer.byteLength(input) : input.bytes} | ${unpack} || exit
exec 3<&0
${command} 2>&1 3<&- 4<&- & server=$!
{ read -r _ <&3; kill -${stopSignal} $server; } >/dev/null 2>&1 & watcher=$!
wait $server`;
  const [child, container] = spawnInFolder(place, script, port, sandbox);
  child.stdin.on('error', () => {}); // `ended` reports a script that is gone
  let log = '';
  /** Unlike the rest of a running server's log, these words quote no data. */
  let cause: string | undefined;
  const ended = new Promise<string>((resolve) => {
    child.on('close', (code, signal) => resolve(endText(code, signal) + (cause === undefined ? '' : ` (${cause})`)));
    child.on('error', ({ message }) => {
      log += message;
      resolve('has not started');
    });
  });
  let [isReady, folder] = [false, ''];
  const ready = new Promise<void>((resolve) => {
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => {
        if (isReady) {
          cause ??= deathCauses.exec(chunk.toString())?.[0];
          return;
        }
        log = log.slice(-logLengthMax) + chunk.toString();
        folder ||= /^folder: (.*)\n/m.exec(log)?.[1] ?? '';
        isReady = log.toLowerCase().includes(readyText);
        if (isReady) resolve();
      });
  });
  const stop = async (): Promise<void> => {
    child.stdin.destroy();
    await within(ended, stopTimeoutMs);
  };
  const sent = sendInput(input, child.stdin).catch(() => child.stdin.destroy());
  await within(Promise.race([ready, ended]), startTimeoutMs);
  if (!isReady) await stop();
  await sent;
  const spawn: ServerProcess['spawn'] = (args, variables) =>
    place.type === 'image' ? spawnInContainer(container, args, variables) : spawnInstalled(place, args, variables);
  return isReady ? ok({ address: { host: '127.0.0.1', port }, folder, ended, spawn, stop }) : err(firstError(log));
}

/** The script exits with the status of the server, which a shell reports as 128 plus the number of a signal. */
function endText(code: number | null, signal: string | null): string {
  const name = signal ?? Object.entries(osConstants.signals).find(([, number]) => number + 128 === code)?.[0];
  if (name === undefined) return `has exited with code ${code}`;
  return `was killed by ${name}${name === 'SIGKILL' ? ', as when the machine runs out of memory' : ''}`;
}

/** Reads at explicit positions, because the trials of a search share the descriptor. A read stream would close it on an error. */
export async function sendInput(input: ServerTemplate['input'], sink: Writable): Promise<void> {
  const write = promisify<Buffer | string, void>(sink.write.bind(sink));
  if (typeof input === 'string') return write(input);
  const buffer = Buffer.allocUnsafe(1024 * 1024);
  for (let position = 0; position < input.bytes;) {
    const { bytesRead } = await promisify(read)(input.descriptor, buffer, 0, buffer.length, position);
    if (bytesRead === 0) throw new Error('the dump is truncated');
    await write(buffer.subarray(0, bytesRead));
    position += bytesRead;
  }
}
