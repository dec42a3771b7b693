/**
 * Asks Compose which services a call starts, with the folder, the variables and the flags of that call. Both the
 * variables and Compose's output hold secrets, so both pass through pipes, and only the names of the services are kept.
 */
import { constants, openSync } from 'node:fs';
import { Socket } from 'node:net';
import { basename } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { pause } from '../../base/async/pause.ts';
import { descriptorOf } from '../../base/files/piped-files.ts';
import { isObject, parseObject } from '../../base/json/json-check.ts';
import { runShell } from '../../base/shell/shell.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { isAlive } from '../process/alive.ts';
import { tagVariable } from '../process/scan.ts';
import { shimShell } from '../process/shims.ts';
import { removeIfThere } from '../small-files.ts';
import { type ComposeCall, type ComposeServices, guessServices, servicesOf } from './compose-call.ts';
import type { ListedContainer } from './container.ts';
import type { Announcement } from './shim-script.ts';

/** Compose waits for ever if one of its files is a named pipe whose writer has gone. */
const timeoutMs = 10_000;

/** A Compose client that is about to start services. The object must be closed. */
export class ComposeClient {
  readonly #announcement: Announcement;
  readonly #call: ComposeCall;
  readonly #pid: number;
  readonly #closed = new AbortController();
  readonly #exited = new AbortController();
  /** The shell commands that export the client's variables. Null if the commands do not arrive. */
  readonly #exports: Promise<Buffer | null>;

  /** The shim writes its variables into the named pipe `variablesPipe`, whose name begins with the shim's pid. */
  constructor(announcement: Announcement, call: ComposeCall, variablesPipe: string) {
    this.#announcement = announcement;
    this.#call = call;
    this.#pid = Number.parseInt(basename(variablesPipe), 10);
    this.#exports = readExports(variablesPipe, this.#exited.signal).catch(() => {
      removeIfThere(variablesPipe); // the shim would wait for a reader
      return null;
    });
  }

  get isRunning(): boolean {
    return isAlive(this.#pid);
  }

  /** Call this while the client waits for its listing of `project`: the client has read its files by then. Never rejects. */
  async services(project: string, all: readonly ListedContainer[]): Promise<ComposeServices> {
    const call = this.#call;
    if (call.named.length > 0 && !call.startsDependencies) return servicesOf(call, call.named);
    const late = pause(timeoutMs, this.#closed.signal).then(() => null);
    const selected = await Promise.race([this.#ask(project).catch(() => null), late]);
    this.close();
    return selected === null ? guessServices(call, project, all) : servicesOf(call, selected);
  }

  /** Ends the question to Compose. The pipe stays open for a shim that has yet to write, which would otherwise wait for ever. */
  close(): void {
    this.#closed.abort();
    if (!this.isRunning) this.#exited.abort();
  }

  /** Resolves to the named services and their dependencies, or to null. */
  async #ask(project: string): Promise<readonly string[] | null> {
    const { program, cwd } = this.#announcement;
    const { globalWords, named } = this.#call;
    // The client has used up its standard input and its descriptors.
    const hasDescriptor = globalWords.some((word) => descriptorOf(word.replace(/^(?:--[\w-]+=|-f=?)/, '')) !== null);
    const exports = hasDescriptor ? null : await this.#exports;
    const { signal } = this.#closed;
    if (exports === null || signal.aborted) return null;

    // With this flag, `config` leaves out the dependencies of `links`, `network_mode` and `volumes_from`, but `up` starts them.
    const words = globalWords.filter((word) => !/^--compatibility(?:=|$)/.test(word));
    const config = (...flags: readonly string[]) =>
      `${[program, ...words, 'config', '--format', 'json', ...flags, ...named].map(shellWord).join(' ')} </dev/null`;
    // The flag spares the env files of the services, which may be pipes. Older releases of Compose lack the flag.
    const script = `\nunset ${tagVariable}; cd ${shellWord(cwd)} && { ${config('--no-env-resolution')} || ${config()}; }\n`;
    const { child, exited } = runShell(`exec ${shimShell()} -s`, {
      cwd: '/',
      env: {},
      stdio: ['pipe', 'pipe', 'ignore'],
      signal,
    });
    child.stdin?.end(Buffer.concat([exports, Buffer.from(script)]));
    const output = child.stdout === null ? '' : (await buffer(child.stdout)).toString();
    const { name, services } = ((await exited).code === 0 && parseObject(output)) || {};
    return name === project && isObject(services) ? Object.keys(services) : null;
  }
}

/** Resolves to what arrives in a named pipe before a NUL. On macOS, Node does not see the end of such a pipe. */
function readExports(path: string, signal: AbortSignal): Promise<Buffer | null> {
  return new Promise((resolve) => {
    // With both directions, the pipe does not end before the shim has opened the pipe.
    const fd = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
    const pipe = new Socket({ fd, readable: true, writable: false, signal }).unref();
    const chunks: Buffer[] = [];
    pipe.on('error', () => {}).on('close', () => resolve(null));
    pipe.on('data', (chunk: Buffer) => {
      chunks.push(chunk);
      if (chunk.at(-1) !== 0) return;
      resolve(Buffer.concat(chunks).subarray(0, -1));
      pipe.destroy();
    });
  });
}
