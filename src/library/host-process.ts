/**
 * The processes that run clusters for this program (`host-loop.ts`). A cluster keeps running while this program is blocked, and ends with it.
 * When a cluster is closed, its process stays for a moment: the next cluster starts much sooner in a process that already runs.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { extraCaVariable, extraCaVariableAside } from '../base/extra-ca-variable.ts';
import { nodeCommand, withoutNodeOptions } from '../base/launch/own-program.ts';
import type { Qualifier } from '../base/notices/qualifier.ts';
import { isPacked } from '../base/own-files.ts';
import { messageOf } from '../base/thrown.ts';
import type { GapVerdict, LoadGaps, TestEvent } from '../chaos/runner/test-judge.ts';
import type { ResetRequest } from '../run/etcd/reset.ts';
import type { ClusterRequest, HostMember, HostQuery, HostReply, HostRequest } from './host-protocol.ts';
import { clearTimeout, setTimeout } from './real-time.ts';

/** Only this many characters from the end of the host's standard error are kept. */
const outputMax = 16 * 1024;
/** Only this many hosts wait for a cluster: the latest, since the next cluster is most likely of their kind. Each takes about 50 MB. */
const idleMax = 2;
/** How long a host waits for the next cluster. */
const idleMs = 5_000;

const idle: HostProcess[] = [];

/** `member-host` runs the members as its own objects. */
export type HostProgram = 'host' | 'member-host';

/** Returns a host whose processes get `env` besides the environment of this process. */
export function takeHost(program: HostProgram, env: Readonly<Record<string, string>>): HostProcess {
  // Under `node --watch`, this variable would make the host report each module that it loads on its IPC channel.
  const { WATCH_REPORT_DEPENDENCIES: _, ...environment } = { ...process.env, ...env };
  // A host can be used again only if a new one would have the same folder and environment.
  const kind = JSON.stringify([program, process.cwd(), Object.entries(environment).sort(byName)]);
  const at = idle.findIndex((host) => host.kind === kind && host.isThere);
  return idle.splice(at, at < 0 ? 0 : 1)[0] ?? new HostProcess(program, kind, environment);
}

function byName([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return a < b ? -1 : Number(a > b);
}

export class HostProcess {
  /** Its program, and the folder and the environment in which it was started, as text. */
  readonly kind: string;
  /** Whether its last cluster has ended to protect development or its data. `output` then says why. */
  isRefused = false;
  readonly #child: ChildProcess;
  /** Resolves when the process has ended and all its output has been read. */
  readonly #exited: Promise<void>;
  #output = '';
  #summary = '';
  #hasServed = false;
  #holds = 0;
  #lastQueryId = 0;
  #lastVerb: 'ref' | 'unref' = 'ref';
  /** The callbacks that wait for a reply. */
  readonly #waiting = new Set<(reply: HostReply | null) => void>();
  #hasExited = false;
  #leaving: NodeJS.Timeout | null = null;

  /** Only `takeHost` calls this. */
  constructor(program: HostProgram, kind: string, { [extraCaVariable]: extraCa, ...environment }: NodeJS.ProcessEnv) {
    this.kind = kind;
    const { file, words, argv0 } = hostCommand(program, environment);
    const child = spawn(file, words, {
      argv0,
      env: withoutNodeOptions(
        extraCa === undefined ? environment : { ...environment, [extraCaVariableAside]: extraCa },
      ),
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    this.#child = child;
    child.stderr?.setEncoding('utf8').on('data', (output: string) => {
      this.#output = (this.#output + output).slice(-outputMax);
    });
    const ended = new Promise<void>((resolve) => {
      child.once('error', (error) => {
        this.#output += `cannot start the supervisor: ${messageOf(error)}`;
        resolve();
      });
      // Node emits no `close` event if this side has closed the channel to the child.
      child.once('exit', () => resolve());
    });
    this.#exited = ended
      .then(() => untilClosed(child.stderr))
      .then(() => {
        this.#hasExited = true;
        this.#onReply(null);
      });
    child.on('message', (message) => {
      // Node's own messages have no type.
      if (typeof message === 'object' && message !== null && 'type' in message) this.#onReply(message as HostReply);
    });
  }

  /** What the host has written to standard error since it was asked for its cluster. */
  get output(): string {
    return this.#output.replaceAll(/^host: /gm, '').trim();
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
    this.#output = '';
    this.#summary = '';
    this.isRefused = false;
    this.#hold(true);
    const reply = await this.#ask({ type: 'start', ...cluster });
    if (reply?.type === 'failed') await this.#exited;
    // The cluster does not keep a program alive that has nothing else to do. It ends with the program.
    this.#hold(false);
    return reply;
  }

  /** Resets the cluster. Resolves to another reply, or to null, if the cluster ends meanwhile. */
  async reset(request: ResetRequest): Promise<HostReply | null> {
    this.#hold(true);
    const reply = await this.#ask({ type: 'reset', ...request });
    this.#hold(false);
    return reply;
  }

  /** Resolves to the qualifiers that follow from an event of a test. There are none if the cluster ends meanwhile. */
  async judge(event: TestEvent): Promise<readonly Qualifier[]> {
    this.#hold(true);
    const reply = await this.#ask({ type: 'judge', id: ++this.#lastQueryId, event });
    this.#hold(false);
    return reply?.type === 'judged' ? reply.qualifiers : [];
  }

  /** Resolves to null if the cluster ends meanwhile. */
  async judgeGaps(load: LoadGaps): Promise<GapVerdict | null> {
    this.#hold(true);
    const reply = await this.#ask({ type: 'gaps', id: ++this.#lastQueryId, load });
    this.#hold(false);
    return reply?.type === 'gaps' ? reply.verdict : null;
  }

  /** Resolves to null if the cluster ends meanwhile. */
  async members(): Promise<readonly HostMember[] | null> {
    this.#hold(true);
    const reply = await this.#ask({ type: 'members', id: ++this.#lastQueryId });
    this.#hold(false);
    return reply?.type === 'members' ? reply.members : null;
  }

  /** Resolves to the summary of the cluster, or to the last one if the host has ended. Empty if there is none. */
  async summary(): Promise<string> {
    this.#hold(true);
    await this.#ask({ type: 'summary' });
    this.#hold(false);
    return this.#summary;
  }

  /** Ends the cluster, and resolves to its last summary when nothing of it is left. */
  async close(): Promise<string> {
    this.#hold(true);
    const reply = await this.#ask({ type: 'close' });
    if (reply?.type === 'failed') await this.#exited;
    this.#hold(false);
    if (reply === null || reply.type === 'failed') return this.#summary;
    this.#hasServed = true;
    idle.push(this);
    this.#leaving = setTimeout(() => this.#leave(), idleMs).unref();
    for (const oldest of idle.slice(0, -idleMax)) oldest.#leave();
    return this.#summary;
  }

  #leave(): void {
    const at = idle.indexOf(this);
    if (at >= 0) idle.splice(at, 1);
    if (this.#child.connected) this.#child.disconnect();
  }

  /** Resolves to the reply, or to null when the host has ended. */
  #ask(request: HostRequest | HostQuery): Promise<HostReply | null> {
    return new Promise((resolve) => {
      if (this.#hasExited) return resolve(null);
      const onReply = (reply: HostReply | null) => {
        // The answer to a reset may cross a `close`.
        if (reply?.type === 'reset' && request.type !== 'reset') return;
        if (reply?.type === 'summary' && request.type !== 'summary') return;
        if (reply !== null && 'id' in reply && !('id' in request && request.id === reply.id)) return;
        this.#waiting.delete(onReply);
        resolve(reply);
      };
      this.#waiting.add(onReply);
      if (this.#child.connected) this.#child.send(request, () => {}); // if it fails, the host has ended
    });
  }

  #onReply(reply: HostReply | null): void {
    if (reply?.type === 'summary') {
      this.#summary = reply.text;
      this.isRefused ||= reply.isRefused === true;
    }
    for (const onReply of [...this.#waiting]) onReply(reply);
  }

  /** Adds or takes away a reason for the process to keep this program alive. */
  #hold(isHeld: boolean): void {
    this.#holds += isHeld ? 1 : -1;
    const verb = this.#holds > 0 ? 'ref' : 'unref';
    // Bun counts these calls, so they must take turns.
    if (verb === this.#lastVerb) return;
    this.#lastVerb = verb;
    this.#child[verb]();
    this.#child.channel?.[verb]?.(); // that of Bun follows its process
    (this.#child.stderr as Socket | null)?.[verb](); // a pipe, which has these methods in Bun too
  }
}

/** Returns how to start a host. The single executable chooses its program by `argv0`. */
function hostCommand(program: HostProgram, env: NodeJS.ProcessEnv): { file: string; words: string[]; argv0: string } {
  if (isPacked()) return { file: process.execPath, words: [], argv0: `clusterctl-${program}` };
  const [file, ...words] = nodeCommand(__dirname, `${program}.js`, env);
  return { file, words, argv0: file };
}

/** Resolves when the stream has delivered all that was written to it. */
function untilClosed(stream: Readable | null): Promise<void> {
  return new Promise((resolve) => {
    if (stream === null || stream.closed) resolve();
    else stream.once('close', () => resolve());
  });
}
