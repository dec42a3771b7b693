/**
 * Hashes and compares passwords in threads, because bcrypt takes so long that heartbeats would be late. The threads start when they are
 * needed, and end when there was nothing to do for a while.
 */
import { randomBytes } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import type { Worker } from 'node:worker_threads';
import type { Caller } from '../../base/async/caller.ts';
import { hasOwnFile, startThread } from '../../base/own-files.ts';
import type { Clock, Timer } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { bytesOfText } from '../../base/text/byte-text.ts';
import { type RpcError, rpcErrors, statusCode } from '../../etcd/grpc/status.ts';
import { passwordBytesMax, saltBytes } from './bcrypt.ts';
import { carryOut, type PasswordAnswer, type PasswordTask } from './password-task.ts';

/** The most threads. More logins at once only make each of them slower. */
const threadsMax = Math.min(4, availableParallelism());
/** The most passwords that wait for a thread. Further ones are refused with "too many requests". */
const waitingMax = 1_000;
const idleMs = 10_000;

const tooLong: RpcError = {
  code: statusCode.unknown,
  message: `bcrypt: password length exceeds ${passwordBytesMax} bytes`,
};

type Done = (outcome: Result<PasswordAnswer, RpcError>) => void;

interface Waiting {
  readonly task: PasswordTask;
  readonly done: Done;
}

/** Returns the path of the threads' script, which the build puts beside this one, or null when running from source. */
export function bundledPasswordScript(): string | null {
  const script = typeof __dirname === 'string' ? join(__dirname, 'password-worker.js') : null;
  return script !== null && hasOwnFile(script) ? script : null;
}

export class Passwords {
  readonly #cost: number;
  readonly #clock: Pick<Clock, 'after'>;
  readonly #script: string | null;
  readonly #waiting: Waiting[] = [];
  readonly #idle: Thread[] = [];
  readonly #all = new Set<Thread>();
  #closed = false;

  /** `cost` is --bcrypt-cost. Without a script, passwords are handled in this thread, which is for tests. */
  constructor(cost: number, clock: Pick<Clock, 'after'>, script: string | null) {
    this.#cost = cost;
    this.#clock = clock;
    this.#script = script;
  }

  /** Resolves to the hash that etcd stores for a password. */
  async hash(password: string): Promise<Result<string, RpcError>> {
    if (bytesOfText(password.slice(0, passwordBytesMax + 1)).length > passwordBytesMax) return err(tooLong);
    const answer = await this.#ask({ type: 'hash', password, cost: this.#cost, salt: randomBytes(saltBytes) });
    return answer.ok ? ok(String(answer.value)) : answer;
  }

  /** Resolves to whether a hash is that of a password. If the caller gives up while others are ahead, nothing is compared. */
  async isRight(password: string, hash: Uint8Array, caller?: Caller): Promise<Result<boolean, RpcError>> {
    const answer = await this.#ask({ type: 'compare', password, hash: Buffer.from(hash).toString('latin1') }, caller);
    return answer.ok ? ok(answer.value === true) : answer;
  }

  /** Ends all threads. Callers that still wait are told that the server has stopped. */
  async close(): Promise<void> {
    this.#closed = true;
    for (const { done } of this.#waiting.splice(0)) done(err(rpcErrors.stopped));
    await Promise.all([...this.#all].map((thread) => thread.end()));
  }

  #ask(task: PasswordTask, caller?: Caller): Promise<Result<PasswordAnswer, RpcError>> {
    const script = this.#script;
    if (script === null) return new Promise((done) => setImmediate(() => done(ok(carryOut(task)))));
    if (this.#closed) return Promise.resolve(err(rpcErrors.stopped));
    if (this.#waiting.length >= waitingMax) return Promise.resolve(err(rpcErrors.tooManyRequests));
    return new Promise((done) => {
      const waiting = { task, done };
      this.#waiting.push(waiting);
      caller?.tellOfCancel({ callCancelled: () => this.#withdraw(waiting) });
      // The caller may have given up before.
      if (this.#waiting.length === 0) return;
      const thread = this.#idle.pop() ?? (this.#all.size < threadsMax ? this.#start(script) : null);
      if (thread !== null) this.#next(thread);
    });
  }

  #withdraw(waiting: Waiting): void {
    const at = this.#waiting.indexOf(waiting);
    if (at < 0) return; // A thread has it.
    this.#waiting.splice(at, 1);
    waiting.done(err(rpcErrors.canceled));
  }

  #start(script: string): Thread {
    const thread = new Thread(script, () => {
      this.#forget(thread);
      // The thread has failed, or it would have stopped waiting first.
      if (this.#waiting.length > 0 && this.#all.size === 0) this.#next(this.#start(script));
    });
    this.#all.add(thread);
    return thread;
  }

  #next(thread: Thread): void {
    const waiting = this.#waiting.shift();
    if (waiting !== undefined) {
      thread.carryOut(waiting.task, (outcome) => {
        waiting.done(outcome);
        if (outcome.ok) this.#next(thread);
      });
      return;
    }
    this.#idle.push(thread);
    thread.resting = this.#clock.after(idleMs, () => {
      this.#forget(thread);
      void thread.end();
    });
  }

  #forget(thread: Thread): void {
    this.#all.delete(thread);
    const at = this.#idle.indexOf(thread);
    if (at >= 0) this.#idle.splice(at, 1);
  }
}

/**
 * A thread needs descriptors to start, and a member may have none to spare. Its tasks are then carried out in the member's own thread,
 * because late heartbeats are better than logins that fail.
 */
class Thread {
  /** Runs while there is nothing to do. */
  resting: Timer | null = null;
  /** Null if the thread could not start. */
  #worker: Worker | null = null;
  #task: PasswordTask | null = null;
  #done: Done | null = null;

  /** `ended` is called when a thread that did start is gone, for whatever reason. */
  constructor(script: string, ended: () => void) {
    try {
      // A thread with flags of its own would obey the NODE_OPTIONS in its environment, which are for the user's processes.
      this.#worker = startThread(script, { env: {}, execArgv: [] });
    } catch {
      return;
    }
    this.#worker.unref();
    this.#worker.on('message', (answer: PasswordAnswer) => this.#finish(ok(answer)));
    this.#worker.on('error', () => {
      this.#worker = null;
      this.#send();
    });
    this.#worker.on('exit', () => {
      if (this.#worker === null) return;
      this.resting?.cancel();
      ended();
      this.#finish(err(rpcErrors.stopped));
    });
  }

  carryOut(task: PasswordTask, done: Done): void {
    this.resting?.cancel();
    this.resting = null;
    this.#task = task;
    this.#done = done;
    this.#send();
  }

  async end(): Promise<void> {
    this.resting?.cancel();
    await this.#worker?.terminate();
    this.#finish(err(rpcErrors.stopped));
  }

  #send(): void {
    const task = this.#task;
    if (task === null) return;
    if (this.#worker === null) setImmediate(() => this.#finish(ok(carryOut(task))));
    else this.#worker.postMessage(task);
  }

  #finish(outcome: Result<PasswordAnswer, RpcError>): void {
    const done = this.#done;
    this.#task = null;
    this.#done = null;
    done?.(outcome);
  }
}
