/**
 * Encoded saves that wait for the disk. All of them are written together with one write and one sync.
 *
 * The checksum continues from record to record, and each segment repeats it. So the end of a segment is decided when a save is encoded, not
 * when it is written, and the queue consists of pieces that each belong to one segment.
 */
import { type Entry, emptyHardState, type HardState } from '../../../etcd/proto/raftpb.ts';
import type { WalSnapshot } from '../../../etcd/proto/walpb.ts';
import { WalEncoder } from './encoder.ts';
import { newSegment, type Segment } from './layout.ts';

export type SaveCallback = (error: Error | null) => void;

/** Bytes for one segment. */
export interface Piece {
  /** The segment that these bytes begin, or null if they continue the current one. */
  readonly opens: Segment | null;
  readonly start: number;
  end: number;
  /** Whether these bytes complete their segment. */
  closes: boolean;
  mustSync: boolean;
  readonly callbacks: SaveCallback[];
}

/** The pieces, and the bytes to which their offsets refer. */
export interface Batch {
  readonly bytes: Buffer;
  readonly pieces: readonly Piece[];
}

/** The position at which an existing log continues. */
export interface QueueStart {
  readonly segment: Segment;
  readonly offset: number;
  readonly crc: number;
  readonly lastIndex: number;
  readonly hardState: HardState;
}

export class SaveQueue {
  readonly #segmentBytes: number;
  readonly #metadata: Uint8Array;
  readonly #encoder: WalEncoder;
  #pieces: Piece[] = [];
  #segment: Segment;
  /** The offset of the next record in `segment`. */
  #offset: number;
  #lastIndex: number;
  #hardState: HardState;

  constructor(segmentBytes: number, metadata: Uint8Array, start: QueueStart) {
    this.#segmentBytes = segmentBytes;
    this.#metadata = metadata;
    this.#encoder = new WalEncoder(start.crc);
    this.#segment = start.segment;
    this.#offset = start.offset;
    this.#lastIndex = start.lastIndex;
    this.#hardState = start.hardState;
  }

  get pendingBytes(): number {
    return this.#encoder.length;
  }

  isEmpty(): boolean {
    return this.#pieces.length === 0;
  }

  addHead(): void {
    const piece = this.#tail();
    const encoder = this.#encoder;
    encoder.appendCrc();
    encoder.appendMetadata(this.#metadata);
    if (!isEmpty(this.#hardState)) encoder.appendState(this.#hardState);
    this.#extend(piece, true);
  }

  /** Adds everything with which a new log begins, as one piece. */
  addBeginning(hardState: HardState, entries: readonly Entry[]): void {
    this.addHead();
    this.addSnapshot({ index: 0, term: 0, confState: null }, () => undefined);
    this.#encode(hardState, entries);
    this.#extend(this.#tail(), true);
  }

  addSave(hardState: HardState | null, entries: readonly Entry[], mustSync: boolean, done: SaveCallback): void {
    const piece = this.#tail();
    this.#encode(hardState, entries);
    this.#extend(piece, mustSync);
    piece.callbacks.push(done);
    if (this.#offset >= this.#segmentBytes && this.#encoder.length > piece.start) this.#cut(piece);
  }

  addSnapshot(snapshot: WalSnapshot, done: SaveCallback): void {
    const piece = this.#tail();
    this.#encoder.appendSnapshot(snapshot);
    if (snapshot.index > this.#lastIndex) this.#lastIndex = snapshot.index;
    this.#extend(piece, true);
    piece.callbacks.push(done);
  }

  /** Returns everything that waits. Call `written` when the bytes are no longer needed, and before the next `take`. */
  take(): Batch {
    const pieces = this.#pieces;
    this.#pieces = [];
    return { bytes: this.#encoder.take(), pieces };
  }

  written(): void {
    this.#encoder.recycle();
  }

  #encode(hardState: HardState | null, entries: readonly Entry[]): void {
    const encoder = this.#encoder;
    for (const entry of entries) encoder.appendEntry(entry);
    const last = entries.at(-1);
    if (last !== undefined) this.#lastIndex = last.index;
    if (hardState !== null && !isEmpty(hardState)) {
      encoder.appendState(hardState);
      this.#hardState = hardState;
    }
  }

  #cut(piece: Piece): void {
    piece.closes = true;
    piece.mustSync = true;
    this.#segment = newSegment(this.#segment.sequence + 1, this.#lastIndex + 1);
    this.#offset = 0;
    this.#push(this.#segment);
    this.addHead();
  }

  /** Returns the piece to which the next record belongs. */
  #tail(): Piece {
    return this.#pieces.at(-1) ?? this.#push(null);
  }

  #push(opens: Segment | null): Piece {
    const start = this.#encoder.length;
    const piece: Piece = { opens, start, end: start, closes: false, mustSync: false, callbacks: [] };
    this.#pieces.push(piece);
    return piece;
  }

  #extend(piece: Piece, mustSync: boolean): void {
    this.#offset += this.#encoder.length - piece.end;
    piece.end = this.#encoder.length;
    piece.mustSync ||= mustSync;
  }
}

function isEmpty(state: HardState): boolean {
  return state.term === emptyHardState.term && state.vote === emptyHardState.vote && state.commit === 0;
}
