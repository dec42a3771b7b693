/**
 * Simulates the loss of power: what was written but not synced is gone. For a moment before that, each write remembers what it replaces.
 * Then the disk stops: nothing that is under way is ever reported as done, and what no sync has covered is put back as it was.
 */
import type { DiskFile } from '../../base/ports.ts';

/** How long writes remember what they replace. Under load, something is always unsynced at the end of this time. */
const rememberMs = 100;
/** If an operation takes longer than this, the power is lost without waiting for it. Its bytes may then be there or not, as in reality. */
const timeoutMs = 1_000;
const pollMs = 2;
/** Writes beyond this are not remembered, and have reached the disk. */
const rememberedBytesMax = 64 * 1024 * 1024;

interface Write {
  readonly file: DiskFile;
  readonly position: number;
  /** What was there. */
  readonly before: Buffer;
}

export class UnsyncedWrites {
  #phase: 'on' | 'remembering' | 'off' = 'on';
  /** Oldest first. Empty unless writes are remembered. */
  #writes: Write[] = [];
  #rememberedBytes = 0;
  /** The number of operations that are under way. */
  #busy = 0;
  #lostBytes = 0;
  #isReverting = false;

  get isPowerOff(): boolean {
    return this.#phase === 'off';
  }

  /** False once the power is to be turned off. */
  get isPowerOn(): boolean {
    return this.#phase === 'on';
  }

  /** Turns the power off for good. Resolves to the number of bytes that were lost. */
  async losePower(): Promise<number> {
    if (!this.isPowerOff) {
      this.#phase = 'remembering';
      await pause(rememberMs);
      this.#phase = 'off';
    }
    this.#revertIfIdle();
    const endMs = performance.now() + timeoutMs;
    while (this.#busy + this.#writes.length > 0 && performance.now() < endMs) await pause(pollMs);
    return this.#lostBytes;
  }

  /** Runs an operation. Never resolves if the power is off before or after it. */
  async during(operation: () => Promise<void>): Promise<void> {
    if (this.isPowerOff) return this.#darkness();
    this.#busy++;
    try {
      await operation();
    } finally {
      this.#busy--;
    }
    if (this.isPowerOff) return this.#darkness();
  }

  /** Runs a sync. If it succeeds, the writes before it are safe. */
  async duringSync(file: DiskFile, sync: () => Promise<void>): Promise<void> {
    const covered = this.#phase === 'on' ? null : new Set(this.#writes.filter((write) => write.file === file));
    await this.during(sync);
    if (covered !== null && covered.size > 0) this.#forget((write) => covered.has(write));
  }

  /** Closes a file. Its writes cannot be put back any more. */
  async duringClose(file: DiskFile, close: () => Promise<void>): Promise<void> {
    if (this.isPowerOff) return this.#darkness();
    if (this.#writes.length > 0) this.#forget((write) => write.file === file);
    await close();
  }

  /** Must be called before each write. */
  remember(file: DiskFile, buffers: readonly Uint8Array[], position: number): void {
    if (this.#phase !== 'remembering') return;
    let at = position;
    for (const bytes of buffers) {
      this.#rememberedBytes += bytes.length;
      if (this.#rememberedBytes > rememberedBytesMax) return;
      const before = Buffer.alloc(bytes.length);
      file.readNow(before, at);
      if (!before.equals(bytes)) this.#writes.push({ file, position: at, before });
      at += bytes.length;
    }
  }

  #forget(isDone: (write: Write) => boolean): void {
    this.#writes = this.#writes.filter((write) => !isDone(write));
  }

  /** Nothing comes back from a computer without power. */
  #darkness(): Promise<never> {
    this.#revertIfIdle();
    return new Promise(() => {});
  }

  #revertIfIdle(): void {
    if (this.#busy === 0 && !this.#isReverting) void this.#revert();
  }

  async #revert(): Promise<void> {
    this.#isReverting = true;
    for (const { file, position, before } of this.#writes.toReversed()) {
      // The process ends in a moment. A write that cannot be put back has reached the disk, then.
      await file.writev([before], position).catch(() => undefined);
      this.#lostBytes += before.length;
    }
    this.#writes = [];
  }
}

function pause(ms: number): Promise<void> {
  return new Promise((done) => setTimeout(done, ms));
}
