/**
 * The processes that run clusters for this program (`host.ts`). A cluster keeps running while this program is blocked, and ends with it.
 * When a cluster is closed, its process stays for a moment: the next cluster starts much sooner in a process that already runs.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { Socket } from 'node:net';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { clearTimeout, setTimeout } from 'node:timers'; // those of jsdom, in which tests may run, return numbers
import { extraCaVariable, extraCaVariableAside } from '../base/extra-ca-variable.ts';
import { closedDebuggerFlags } from '../base/launch/debugger.ts';
import { messageOf } from '../base/thrown.ts';
import type { ClusterRequest, HostReply, HostRequest } from './host-protocol.ts';

/** Only this many characters from the end of the host's standard error are kept. */
const saidMax = 16 * 1024;
/** More hosts without a cluster than this are ended at once. Each takes about 50 MB. */
const idleMax = 2;
/** How long a host waits for the next cluster. */
const idleMs = 5_000;

const idle: HostProcess[] = [];

/** Returns a host whose processes get `env` besides the environment of this process. */
export function takeHost(env: Readonly<Record<string, string>>): HostProcess {
  const environment = { ...process.env, ...env };
  // A host can be used again only if a new one would have the same folder and environment.
  const kind = JSON.stringify([process.cwd(), Object.entries(environment).sort(byName)]);
  const at = idle.findIndex((host) => host.kind === kind && host.isThere);
  return idle.splice(at, at < 0 ? 0 : 1)[0] ?? new HostProcess(kind, environment);
}

function byName([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return a < b ? -1 : Number(a > b);
}

export class HostProcess {
  /** The folder and the environment in which it was started, as text. */
  readonly kind: string;
  readonly #child: ChildProcess;
  /** Resolves when the process has ended and everything that it said has been read. */
  readonly #exited: Promise<null>;
  #said = '';
  #hasServed = false;
  #leaving: NodeJS.Timeout | null = null;

  /** Only `takeHost` calls this. */
  constructor(kind: string, { [extraCaVariable]: extraCa, ...environment }: NodeJS.ProcessEnv) {
    this.kind = kind;
    const flags = closedDebuggerFlags([environment['NODE_OPTIONS'] ?? '']);
    const child = spawn(process.execPath, [...flags, join(__dirname, 'host.js')], {
      env: extraCa === undefined ? environment : { ...environment, [extraCaVariableAside]: extraCa },
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    this.#child = child;
    child.stderr?.setEncoding('utf8').on('data', (said: string) => {
      this.#said = (this.#said + said).slice(-saidMax);
    });
    const ended = new Promise<void>((resolve) => {
      child.once('error', (error) => {
        this.#said += `cannot start the supervisor: ${messageOf(error)}`;
        resolve();
      });
      // Node emits no `close` event if this side has closed the channel to the child.
      child.once('exit', () => resolve());
    });
    this.#exited = ended.then(() => untilClosed(child.stderr)).then(() => null);
  }

  /** What the host has said since it was asked for its cluster. */
  get said(): string {
    return this.#said.replaceAll(/^host: /gm, '').trim();
  }

  /** False once the process has ended or is about to. */
  get isThere(): boolean {
    return this.#child.connected;
  }

  /** Whether it has run a cluster before. */
  get hasServed(): boolean {
    return this.#hasServed;
  }

  /** Asks for a cluster. Resolves to null if the host has ended without an answer. */
  async start(cluster: ClusterRequest): Promise<HostReply | null> {
    clearTimeout(this.#leaving ?? undefined);
    this.#said = '';
    this.#hold(true);
    const reply = await this.#ask({ type: 'start', ...cluster });
    if (reply?.type === 'failed') await this.#exited;
    // The cluster does not keep a program alive that has nothing else to do. It ends with the program.
    this.#hold(false);
    return reply;
  }

  /** Ends the cluster, and resolves when nothing of it is left. */
  async close(): Promise<void> {
    this.#hold(true);
    const reply = await this.#ask({ type: 'close' });
    this.#hold(false);
    if (reply === null) return;
    this.#hasServed = true;
    if (idle.length >= idleMax) this.#leave();
    else {
      idle.push(this);
      this.#leaving = setTimeout(() => this.#leave(), idleMs).unref();
    }
  }

  #leave(): void {
    const at = idle.indexOf(this);
    if (at >= 0) idle.splice(at, 1);
    if (this.#child.connected) this.#child.disconnect();
  }

  /** Resolves to the reply, or to null when the host has ended. */
  #ask(request: HostRequest): Promise<HostReply | null> {
    const child = this.#child;
    const reply = new Promise<HostReply>((resolve) => {
      child.once('message', (message) => resolve(message as HostReply)); // sent by our own host
    });
    if (child.connected) child.send(request, () => {}); // if it fails, the host has ended
    return Promise.race([reply, this.#exited]);
  }

  /** Sets whether the process keeps this program alive. */
  #hold(isHeld: boolean): void {
    const verb = isHeld ? 'ref' : 'unref';
    this.#child[verb]();
    this.#child.channel?.[verb]();
    if (this.#child.stderr instanceof Socket) this.#child.stderr[verb]();
  }
}

/** Resolves when the stream has delivered all that was written to it. */
function untilClosed(stream: Readable | null): Promise<void> {
  return new Promise((resolve) => {
    if (stream === null || stream.closed) resolve();
    else stream.once('close', () => resolve());
  });
}
