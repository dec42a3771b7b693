/**
 * Writes log lines to a file descriptor. Lines are written synchronously at the end of the event loop's turn: that is cheap, keeps
 * their order, and gets them out before the process can exit. The member goes on when the reader is gone. A slow reader holds the member
 * up, as it does real etcd, unless the descriptor is non-blocking: then lines wait in memory up to a limit.
 */
import { closeSync, writeSync } from 'node:fs';
import { errnoCode } from '../../base/go/errno.ts';

/** The most unwritten text, in UTF-16 units. While the reader does not keep up, lines that no longer fit are dropped and counted. */
export const pendingMax = 4 * 1024 * 1024;
/** Pending text of this size, in UTF-16 units, is written at once instead of at the end of the turn. */
const writeAtOnce = 64 * 1024;
/** When the descriptor accepts no more text, the next attempt comes after this time. */
const retryMs = 10;
/** `flush` waits this long in all for a full pipe, then gives up the rest. */
const flushWaitMs = 1000;

export interface Sink {
  write(line: string): void;
  /** Writes everything that is pending and waits up to a second for a slow reader. */
  flush(): void;
  /** Flushes, then closes the descriptor if the sink opened it. */
  close(): void;
  /** Returns how many lines were dropped since the last call. It returns 0 while the buffer is still more than half full. */
  takeDropped(): number;
}

/** The system calls that a sink uses. Tests replace them. */
export interface SinkIo {
  /** Returns the number of bytes written. Throws as fs.writeSync does. */
  write(descriptor: number, bytes: Uint8Array): number;
  sleep(ms: number): void;
}

const nodeIo: SinkIo = {
  write: (descriptor, bytes) => writeSync(descriptor, bytes),
  sleep: (ms) => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms),
};

export class DescriptorSink implements Sink {
  readonly #descriptor: number;
  readonly #owned: boolean;
  readonly #io: SinkIo;
  #lines: string[] = [];
  #linesSize = 0;
  /** Encoded text that is still to be written. It may begin in the middle of a line. */
  #unwritten: Uint8Array = new Uint8Array(0);
  #dropped = 0;
  #scheduled: NodeJS.Immediate | NodeJS.Timeout | null = null;
  #broken = false;

  /** `close` closes the descriptor if it is `owned`. Descriptors 1 and 2 never are. */
  constructor(descriptor: number, owned: boolean, io: SinkIo = nodeIo) {
    this.#descriptor = descriptor;
    this.#owned = owned;
    this.#io = io;
  }

  write(line: string): void {
    if (this.#broken) return;
    if (this.#linesSize + this.#unwritten.length + line.length > pendingMax) {
      this.#dropped++;
      return;
    }
    this.#lines.push(line);
    this.#linesSize += line.length;
    if (this.#scheduled !== null) return;
    if (this.#linesSize >= writeAtOnce) this.#writePending();
    else this.#scheduled = setImmediate(() => this.#writePending());
  }

  flush(): void {
    for (let waitedMs = 0; !this.#writePending() && waitedMs < flushWaitMs; waitedMs += retryMs)
      this.#io.sleep(retryMs);
  }

  close(): void {
    this.flush();
    this.#cancel();
    this.#broken = true;
    if (this.#owned) closeSync(this.#descriptor);
  }

  takeDropped(): number {
    if (this.#dropped === 0 || this.#linesSize + this.#unwritten.length > pendingMax / 2) return 0;
    const dropped = this.#dropped;
    this.#dropped = 0;
    return dropped;
  }

  /** Writes what it can. Returns true when nothing is left to write. */
  #writePending(): boolean {
    this.#cancel();
    if (this.#lines.length > 0) {
      this.#unwritten = Buffer.concat([this.#unwritten, Buffer.from(this.#lines.join(''))]);
      this.#lines = [];
      this.#linesSize = 0;
    }
    try {
      while (this.#unwritten.length > 0) {
        const written = this.#io.write(this.#descriptor, this.#unwritten);
        this.#unwritten = this.#unwritten.subarray(written);
      }
      return true;
    } catch (error) {
      return this.#onWriteError(errnoCode(error));
    }
  }

  #onWriteError(code: string | null): boolean {
    if (code === 'EAGAIN' || code === 'EINTR') {
      this.#scheduled = setTimeout(() => this.#writePending(), retryMs);
      this.#scheduled.unref();
      return false;
    }
    // A reader that is gone never comes back. A closed terminal fails with EIO, as does a broken disk. Everything else may pass, such as a
    // full disk or a quota.
    this.#broken = code === 'EPIPE' || code === 'EBADF' || (code === 'EIO' && !this.#owned);
    this.#unwritten = new Uint8Array(0);
    return true;
  }

  #cancel(): void {
    if (this.#scheduled instanceof Object && 'refresh' in this.#scheduled) clearTimeout(this.#scheduled);
    else if (this.#scheduled !== null) clearImmediate(this.#scheduled);
    this.#scheduled = null;
  }
}
