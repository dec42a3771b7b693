/**
 * One direction of a connection. Bytes leave in the order in which they came. They can be late or held back, but are
 * never lost. Hot path: every chunk of every link passes here, nearly always without waiting.
 */
import type { Socket } from 'node:net';
import type { Random } from '../../base/ports.ts';

export interface LaneSettings {
  /** True if bytes wait until the settings change. */
  readonly hold: boolean;
  readonly delayMs: number;
  readonly jitterMs: number;
  /** There is no limit if this is absent. */
  readonly bytesPerSecond?: number | undefined;
}

/** The most bytes that wait here. Beyond that, nothing is read from the source until half of them are gone. */
export const laneBytesMax = 1024 * 1024;

/** Under a rate limit, bytes leave at this interval. */
const rateStepMs = 10;
/** A lane that was idle, or whose timer was late, catches up on at most this much time. */
const burstMs = 50;

interface Waiting {
  readonly bytes: Buffer;
  /** When the bytes are to be sent, in milliseconds on the monotonic clock. */
  readonly dueMs: number;
  /** While this is closed, neither this entry nor a later one is sent. */
  readonly barrier?: { isClosed: boolean };
}

export class Lane {
  readonly #source: Socket;
  readonly #target: Socket;
  readonly #random: Random;
  /** Called when everything has been passed on and nothing more will come. */
  readonly #finished: () => void;
  #settings: LaneSettings = { hold: false, delayMs: 0, jitterMs: 0 };
  #waiting: Waiting[] = [];
  #waitingBytes = 0;
  #timer: NodeJS.Timeout | null = null;
  #ended = false;
  #isClosed = false;
  /** The time up to which the rate limit has been used up. */
  #spentUntilMs = 0;

  constructor(source: Socket, target: Socket, random: Random, finished: () => void) {
    this.#source = source;
    this.#target = target;
    this.#random = random;
    this.#finished = finished;
    target.on('drain', () => this.#pace());
  }

  /** True if bytes that arrive now are delayed or held back. */
  get isHit(): boolean {
    const { hold, delayMs, jitterMs, bytesPerSecond } = this.#settings;
    return hold || delayMs > 0 || jitterMs > 0 || bytesPerSecond !== undefined;
  }

  get isHeld(): boolean {
    return this.#settings.hold;
  }

  get holdsBytes(): boolean {
    return this.isHeld && this.#waitingBytes > 0;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  push(bytes: readonly Buffer[]): void {
    if (bytes.length === 0 || this.#isClosed) return;
    if (this.#waiting.length === 0 && !this.isHit) {
      this.#send(bytes);
      this.#pace();
      return;
    }
    const nowMs = performance.now();
    const dueMs = Math.max(nowMs + this.#lateness(), this.#waiting.at(-1)?.dueMs ?? 0);
    for (const chunk of bytes) {
      this.#waiting.push({ bytes: chunk, dueMs });
      this.#waitingBytes += chunk.length;
    }
    this.#drain(nowMs);
  }

  /** Holds all later bytes, and the end, until the returned function is called. */
  block(): () => void {
    const barrier = { isClosed: true };
    this.#waiting.push({ bytes: Buffer.alloc(0), dueMs: this.#waiting.at(-1)?.dueMs ?? 0, barrier });
    return () => {
      barrier.isClosed = false;
      if (!this.#isClosed) this.#drain(performance.now());
    };
  }

  /** Call this when the source has ended. */
  end(): void {
    this.#ended = true;
    this.#drain(performance.now());
  }

  apply(settings: LaneSettings): void {
    this.#settings = settings;
    const nowMs = performance.now();
    const latestMs = nowMs + settings.delayMs + settings.jitterMs;
    this.#waiting = this.#waiting.map((entry) => ({ ...entry, dueMs: Math.min(entry.dueMs, latestMs) }));
    this.#drain(nowMs);
  }

  /** Stops passing anything on. */
  close(): void {
    this.#isClosed = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    this.#waiting = [];
    this.#waitingBytes = 0;
  }

  /** Returns by how many milliseconds a chunk that arrives now is delayed. */
  #lateness(): number {
    const { delayMs, jitterMs } = this.#settings;
    if (jitterMs === 0) return delayMs;
    return Math.max(0, delayMs + (this.#random.below(2_001) / 1_000 - 1) * jitterMs);
  }

  #drain(nowMs: number): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    if (!this.#settings.hold && this.#waiting.length > 0) this.#write(nowMs);
    if (!this.#settings.hold && this.#waiting.length === 0 && this.#ended) this.#finished();
    else this.#pace();
  }

  #write(nowMs: number): void {
    const { bytesPerSecond } = this.#settings;
    const due =
      bytesPerSecond === undefined ? this.#take(nowMs, Infinity) : this.#takeAtRate(nowMs, bytesPerSecond / 1_000);
    for (const { bytes } of due) this.#waitingBytes -= bytes.length;
    this.#send(due.map((queued) => queued.bytes));
    const [next] = this.#waiting;
    // A timer fires at most a millisecond early. It is then set again.
    if (next !== undefined && !next.barrier?.isClosed) {
      const waitMs = next.dueMs > nowMs ? Math.ceil(next.dueMs - nowMs) : rateStepMs;
      this.#timer = setTimeout(() => this.#drain(performance.now()), waitMs);
    }
  }

  #takeAtRate(nowMs: number, bytesPerMs: number): Waiting[] {
    // The time for one more byte is added, or a rate below one byte in `burstMs` would let nothing pass.
    const sinceMs = Math.max(this.#spentUntilMs, nowMs - burstMs - 1 / bytesPerMs);
    const due = this.#take(nowMs, Math.floor((nowMs - sinceMs) * bytesPerMs));
    this.#spentUntilMs = sinceMs + due.reduce((sum, { bytes }) => sum + bytes.length, 0) / bytesPerMs;
    return due;
  }

  /** Removes what is due from the queue, but no more than `bytesMax`. */
  #take(nowMs: number, bytesMax: number): Waiting[] {
    let [count, room] = [0, bytesMax];
    for (const { bytes, dueMs, barrier } of this.#waiting) {
      if (dueMs > nowMs || bytes.length > room || barrier?.isClosed) break;
      room -= bytes.length;
      count++;
    }
    const due = this.#waiting.splice(0, count);
    const [next] = this.#waiting;
    if (next === undefined || next.dueMs > nowMs || room <= 0 || next.barrier?.isClosed) return due;
    this.#waiting[0] = { ...next, bytes: next.bytes.subarray(room) };
    return [...due, { ...next, bytes: next.bytes.subarray(0, room) }];
  }

  #send(bytes: readonly Buffer[]): void {
    const [only] = bytes;
    if (only !== undefined && bytes.length === 1) {
      this.#target.write(only);
      return;
    }
    this.#target.cork();
    for (const chunk of bytes) this.#target.write(chunk);
    this.#target.uncork();
  }

  /** Reads only as fast as the other side and the memory limit allow. */
  #pace(): void {
    const isFull = this.#waitingBytes >= laneBytesMax || this.#target.writableNeedDrain;
    if (isFull) this.#source.pause();
    else if (this.#source.isPaused() && this.#waitingBytes <= laneBytesMax / 2) this.#source.resume();
  }
}
