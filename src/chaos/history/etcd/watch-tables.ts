/** What watches were told, as tables of numbers: messages with their events. Hot path: see tables.ts. */
import type { KeyRange } from './key-range.ts';
import { doubled } from './tables.ts';

const rowsMin = 1024;

/** One watch of a client, from its creation to its end. */
export interface Watch {
  readonly line: number;
  readonly client: number;
  /** When the client was told that the watch exists. */
  readonly atMs: number;
  readonly range: KeyRange;
  /** The revision from which on it wants events. 0 means from the next one on. */
  readonly startRevision: number;
  /** The revision at which it was created, or 0 if that is not known. */
  readonly revision: number;
  /** Whether it wants to know what was there before each event. */
  readonly prevKv: boolean;
  readonly noPut: boolean;
  readonly noDelete: boolean;
}

export const messageType = {
  events: 0,
  progress: 1,
  canceled: 2,
  /** No message, but the end of waiting for one. */
  waited: 3,
} as const;

export interface MessageRow {
  readonly watch: number;
  readonly line: number;
  readonly atMs: number;
  readonly type: number;
  /** How far a progress notification says that the watch is, or how far it should have been after waiting. The compact revision if the watch was cancelled because of it. Otherwise 0. */
  readonly revision: number;
}

/** No message, at the end of the messages of a watch. */
export const noMessage = -1;

/** The messages of all watches, in the order of their lines. */
export class Messages {
  count = 0;
  #watches = new Uint32Array(rowsMin);
  #lines = new Uint32Array(rowsMin);
  #times = new Float64Array(rowsMin);
  #types = new Uint8Array(rowsMin);
  #revisions = new Float64Array(rowsMin);
  #firstEvents = new Uint32Array(rowsMin);
  /** The next message of the same watch. */
  #next = new Int32Array(rowsMin);
  readonly #first: number[] = [];
  readonly #last: number[] = [];
  readonly #events: Events;

  constructor(events: Events) {
    this.#events = events;
  }

  /** Adds a message. Its events must be added after it, and before the next message. */
  add({ watch, line, atMs, type, revision }: MessageRow): void {
    const place = this.count;
    if (place === this.#watches.length) {
      this.#watches = doubled(this.#watches);
      this.#lines = doubled(this.#lines);
      this.#times = doubled(this.#times);
      this.#types = doubled(this.#types);
      this.#revisions = doubled(this.#revisions);
      this.#firstEvents = doubled(this.#firstEvents);
      this.#next = doubled(this.#next);
    }
    this.#watches[place] = watch;
    this.#lines[place] = line;
    this.#times[place] = atMs;
    this.#types[place] = type;
    this.#revisions[place] = revision;
    this.#firstEvents[place] = this.#events.count;
    this.#next[place] = noMessage;
    const last = this.#last[watch];
    if (last === undefined) this.#first[watch] = place;
    else this.#next[last] = place;
    this.#last[watch] = place;
    this.count++;
  }

  /** Returns the first message of a watch, or `noMessage`. */
  firstOf(watch: number): number {
    return this.#first[watch] ?? noMessage;
  }

  /** Returns the next message of the same watch, or `noMessage`. */
  nextOf(message: number): number {
    return this.#next[message] as number;
  }

  watchOf(message: number): number {
    return this.#watches[message] as number;
  }

  lineOf(message: number): number {
    return this.#lines[message] as number;
  }

  timeOf(message: number): number {
    return this.#times[message] as number;
  }

  typeOf(message: number): number {
    return this.#types[message] as number;
  }

  revisionOf(message: number): number {
    return this.#revisions[message] as number;
  }

  firstEventOf(message: number): number {
    return this.#firstEvents[message] as number;
  }

  /** Returns the first event after those of the message. */
  endEventOf(message: number): number {
    return message + 1 < this.count ? (this.#firstEvents[message + 1] as number) : this.#events.count;
  }
}

/** The events of all messages. */
export class Events {
  count = 0;
  #keys = new Uint32Array(rowsMin);
  #values = new Uint32Array(rowsMin);
  #revisions = new Float64Array(rowsMin);
  #previous = new Uint32Array(rowsMin);

  /** `value` is 0 if the key was deleted. `previous` is 0 if the event does not say what was there before. */
  add(key: number, value: number, modRevision: number, previous: number): void {
    if (this.count === this.#keys.length) {
      this.#keys = doubled(this.#keys);
      this.#values = doubled(this.#values);
      this.#revisions = doubled(this.#revisions);
      this.#previous = doubled(this.#previous);
    }
    this.#keys[this.count] = key;
    this.#values[this.count] = value;
    this.#revisions[this.count] = modRevision;
    this.#previous[this.count] = previous;
    this.count++;
  }

  keyOf(event: number): number {
    return this.#keys[event] as number;
  }

  valueOf(event: number): number {
    return this.#values[event] as number;
  }

  revisionOf(event: number): number {
    return this.#revisions[event] as number;
  }

  previousOf(event: number): number {
    return this.#previous[event] as number;
  }
}
