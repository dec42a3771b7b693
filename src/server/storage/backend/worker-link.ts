/** Runs the engine in its own thread, so that neither its work nor its garbage collection delays the member. */
import { join } from 'node:path';
import { SHARE_ENV, type Worker } from 'node:worker_threads';
import { hasOwnFile, startThread } from '../../../base/own-files.ts';
import type { Disk } from '../../../base/ports.ts';
import { DiskFaults } from '../disk-faults.ts';
import { InProcessLink } from './in-process-link.ts';
import type { EngineLink, EngineReply, EngineRequest } from './messages.ts';

/** Returns the path of the engine's script, which the build puts beside this one, or null when running from source. */
export function bundledWorkerScript(): string | null {
  const script = typeof __dirname === 'string' ? join(__dirname, 'backend-worker.js') : null;
  return script !== null && hasOwnFile(script) ? script : null;
}

/** How the thread's disk differs from Node's. */
export interface ThreadDisk {
  /** Controls faults of the disk, or is null. */
  readonly faults: SharedArrayBuffer | null;
  /** --unsafe-no-fsync */
  readonly isUnsynced: boolean;
}

export class WorkerLink implements EngineLink {
  onReply: (reply: EngineReply) => void = () => undefined;
  readonly #script: string;
  readonly #disk: Disk;
  readonly #threadDisk: ThreadDisk;
  /** Null until the thread starts. */
  #worker: Worker | null = null;
  /** Takes the place of the thread if there is little left to do. */
  #here: InProcessLink | null = null;
  /** The request to open the database, while it waits for the thread to start. */
  #opening: EngineRequest | null = null;
  #ended = false;

  /** The disk is for the engine in this thread. The other thread opens its own, which differs from Node's in the same way. */
  constructor(script: string, disk: Disk, threadDisk: ThreadDisk) {
    this.#script = script;
    this.#disk = disk;
    this.#threadDisk = threadDisk;
  }

  get isRunning(): boolean {
    return this.#worker !== null || this.#here !== null;
  }

  start(): void {
    if (this.#here === null) this.#worker ??= this.#startThread();
  }

  startToClose(): void {
    if (this.isRunning) return;
    const { faults } = this.#threadDisk;
    const disk = faults === null ? this.#disk : new DiskFaults(faults).wrap(this.#disk);
    this.#here = new InProcessLink(disk, queueMicrotask);
    this.#here.onReply = (reply) => this.onReply(reply);
    if (this.#opening !== null) this.#here.send(this.#opening);
    this.#opening = null;
  }

  #startThread(): Worker {
    const worker = startThread(this.#script, { env: SHARE_ENV, execArgv: [], workerData: this.#threadDisk });
    worker.on('message', (reply: EngineReply) => this.onReply(reply));
    worker.on('error', (error) => this.onReply({ type: 'failed', error, isCorrupt: false }));
    worker.on('exit', (code) => {
      if (this.#ended) return;
      this.#ended = true;
      const error = new Error(`the backend's thread ended with ${code}`);
      this.onReply({ type: 'failed', error, isCorrupt: false });
      this.onReply({ type: 'closed' });
    });
    if (this.#opening !== null) worker.postMessage(this.#opening);
    this.#opening = null;
    return worker;
  }

  /** Requests that are sent before the thread has started wait for it. */
  send(request: EngineRequest): void {
    if (this.#here !== null) {
      this.#here.send(request);
      return;
    }
    if (request.type === 'open' && this.#worker === null) {
      this.#opening = request;
      return;
    }
    this.#worker ??= this.#startThread();
    const worker = this.#worker;
    if (request.type !== 'commit') {
      worker.postMessage(request);
      return;
    }
    // The bytes are copied, not transferred, because the member reads its own writes in them. The garbage collector would not see a buffer
    // that both threads share.
    const parts = request.batch.parts.map((part) => new Uint8Array(part));
    const moved = parts.map(({ buffer }) => buffer);
    worker.postMessage({ ...request, batch: { ...request.batch, parts } }, moved);
  }

  async end(): Promise<void> {
    this.#ended = true;
    await this.#worker?.terminate();
  }
}
