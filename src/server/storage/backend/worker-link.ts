/** Runs the engine in its own thread, so that neither its work nor its garbage collection delays the member. */
import { join } from 'node:path';
import { SHARE_ENV, type Worker } from 'node:worker_threads';
import { hasOwnFile, startThread } from '../../../base/own-files.ts';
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
  readonly isRunning = true;
  onReply: (reply: EngineReply) => void = () => undefined;
  readonly #worker: Worker;
  #ended = false;

  /** Starts the thread. Requests wait for it. */
  constructor(script: string, threadDisk: ThreadDisk) {
    const worker = startThread(script, { env: SHARE_ENV, execArgv: [], workerData: threadDisk });
    worker.on('message', (reply: EngineReply) => this.onReply(reply));
    worker.on('error', (error) => this.onReply({ type: 'failed', error, isCorrupt: false }));
    worker.on('exit', (code) => {
      if (this.#ended) return;
      this.#ended = true;
      const error = new Error(`the backend's thread ended with ${code}`);
      this.onReply({ type: 'failed', error, isCorrupt: false });
      this.onReply({ type: 'closed' });
    });
    this.#worker = worker;
  }

  start(): void {}

  send(request: EngineRequest): void {
    if (request.type !== 'commit') {
      this.#worker.postMessage(request);
      return;
    }
    // Posting a view would copy its whole arena. Nothing is transferred: at the first buffer that is detached, V8 discards all compiled code
    // that uses typed arrays. The garbage collector would not see a buffer that both threads share.
    const parts = request.batch.parts.map((part) => new Uint8Array(part));
    this.#worker.postMessage({ ...request, batch: { ...request.batch, parts } });
  }

  async end(): Promise<void> {
    this.#ended = true;
    await this.#worker.terminate();
  }
}
