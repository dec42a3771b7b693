/**
 * Simulates the loss of power: what was written but not synced is gone. For a moment before that, each write remembers what it replaces.
 * Then the disk stops: nothing that is under way is ever reported as done, and what no sync has covered is put back as it was.
 *
 * The state lies in shared memory, because a member writes in several threads. Each thread puts back its own writes.
 */
import type { DiskFile } from '../../base/ports.ts';

/** Positions in the shared memory. */
const phaseAt = 0;
/** Writes of all threads that no sync has covered yet, and operations that are under way. */
const openAt = 1;
const lostBytesAt = 2;

const phases = { on: 0, remembering: 1, off: 2 } as const;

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
  /** The number of 32-bit cells that this needs. */
  static readonly cells = 3;
  readonly #cells: Int32Array;
  /** Oldest first. Empty unless writes are remembered. */
  #writes: Write[] = [];
  #rememberedBytes = 0;
  /** Operations of this thread that are under way. */
  #busy = 0;

  constructor(cells: Int32Array) {
    this.#cells = cells;
  }

  get isPowerOff(): boolean {
    return this.#phase === phases.off;
  }

  /** False once the power is to be turned off. */
  get isPowerOn(): boolean {
    return this.#phase === phases.on;
  }

  /** Turns the power off for good. Resolves to the number of bytes that were lost. */
  async losePower(): Promise<number> {
    if (!this.isPowerOff) {
      Atomics.store(this.#cells, phaseAt, phases.remembering);
      await pause(rememberMs);
      Atomics.store(this.#cells, phaseAt, phases.off);
    }
    this.#revertIfIdle();
    const endMs = performance.now() + timeoutMs;
    while (Atomics.load(this.#cells, openAt) > 0 && performance.now() < endMs) await pause(pollMs);
    return Atomics.load(this.#cells, lostBytesAt);
  }

  /** Runs an operation. Never resolves if the power is off before or after it. */
  async during(operation: () => Promise<void>): Promise<void> {
    if (this.isPowerOff) return this.#darkness();
    this.#busy++;
    Atomics.add(this.#cells, openAt, 1);
    try {
      await operation();
    } finally {
      this.#busy--;
      Atomics.sub(this.#cells, openAt, 1);
    }
    if (this.isPowerOff) return this.#darkness();
  }

  /** Runs a sync. If it succeeds, the writes before it are safe. */
  async duringSync(file: DiskFile, sync: () => Promise<void>): Promise<void> {
    const covered = this.#phase === phases.on ? null : new Set(this.#writes.filter((write) => write.file === file));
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
    if (this.#phase !== phases.remembering) return;
    let at = position;
    for (const bytes of buffers) {
      this.#rememberedBytes += bytes.length;
      if (this.#rememberedBytes > rememberedBytesMax) return;
      const before = Buffer.alloc(bytes.length);
      file.readNow(before, at);
      if (!before.equals(bytes)) {
        this.#writes.push({ file, position: at, before });
        Atomics.add(this.#cells, openAt, 1);
      }
      at += bytes.length;
    }
  }

  get #phase(): number {
    return Atomics.load(this.#cells, phaseAt);
  }

  #forget(isDone: (write: Write) => boolean): void {
    const left = this.#writes.filter((write) => !isDone(write));
    Atomics.sub(this.#cells, openAt, this.#writes.length - left.length);
    this.#writes = left;
  }

  /** Nothing comes back from a computer without power. */
  #darkness(): Promise<never> {
    this.#revertIfIdle();
    return new Promise(() => {});
  }

  #revertIfIdle(): void {
    if (this.#busy === 0) void this.#revert();
  }

  async #revert(): Promise<void> {
    const writes = this.#writes.reverse();
    this.#writes = [];
    for (const { file, position, before } of writes) {
      // The process ends in a moment. A write that cannot be put back has reached the disk, then.
      await file.writev([before], position).catch(() => undefined);
      Atomics.add(this.#cells, lostBytesAt, before.length);
      Atomics.sub(this.#cells, openAt, 1);
    }
  }
}

function pause(ms: number): Promise<void> {
  return new Promise((done) => setTimeout(done, ms));
}
