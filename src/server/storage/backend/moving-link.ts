/**
 * Runs the engine in this thread while there is little to write, and moves it to a thread of its own for good once there is more. Such a
 * thread takes long to start, and has a heap of its own. Most clusters of tests end without one.
 *
 * A move closes the engine and opens the file again, as a restart would. Requests wait meanwhile, and keep their order. An engine that has
 * failed never moves, because the next one would commit later batches without the one that was lost.
 */
import type { EngineLink, EngineOptions, EngineReply, EngineRequest } from './messages.ts';

/** A larger file is for the thread, because opening reads all of it. */
const fileBytesMax = 4 * 1024 * 1024;
/** Committing a larger batch would hold up the member for more than a few milliseconds. */
const batchBytesMax = 256 * 1024;

export interface EnginePlaces {
  here(): EngineLink;
  thread(): EngineLink;
}

export class MovingLink implements EngineLink {
  onReply: (reply: EngineReply) => void = () => undefined;
  readonly #places: EnginePlaces;
  /** Null until the engine runs. */
  #link: EngineLink | null = null;
  /** Whether the engine stays where it is. */
  #isSettled = false;
  #fileBytes: number;
  /** How the file is to be opened now. */
  #options: EngineOptions | null = null;
  /** The requests that wait for a move to end. Null if there is no move. */
  #waiting: EngineRequest[] | null = null;

  constructor(places: EnginePlaces, fileBytes: number) {
    this.#places = places;
    this.#fileBytes = fileBytes;
  }

  get isRunning(): boolean {
    return this.#link !== null;
  }

  start(): void {
    if (this.#link === null) this.#run(this.#fileBytes > fileBytesMax ? 'thread' : 'here');
  }

  send(request: EngineRequest): void {
    if (request.type === 'open') {
      this.#options = request.options;
      this.#link?.send(request);
      return;
    }
    const moves = !this.#isSettled && !this.#isLight(request);
    if (this.#link === null) this.#run(moves ? 'thread' : 'here');
    else if (moves && this.#waiting === null) {
      this.#waiting = [];
      this.#link.send({ type: 'close' });
    }
    if (this.#waiting === null) this.#link?.send(request);
    else if (request.type !== 'seen') this.#waiting.push(request);
    if (request.type === 'close' && this.#waiting === null) this.#isSettled = true;
  }

  async end(): Promise<void> {
    await this.#link?.end();
  }

  /** Returns whether the engine in this thread takes a request. After these, it knows nothing that is not in the file. */
  #isLight(request: EngineRequest): boolean {
    if (request.type !== 'commit') return request.type === 'seen' || request.type === 'close';
    const bytes = request.batch.parts.reduce((sum, part) => sum + part.length, 0);
    return bytes <= batchBytesMax && this.#fileBytes <= fileBytesMax;
  }

  #run(place: keyof EnginePlaces): void {
    const link = this.#places[place]();
    this.#link = link;
    this.#isSettled = place === 'thread';
    link.onReply = place === 'here' ? (reply) => this.#replied(reply) : (reply) => this.#threadReplied(reply);
    if (this.#options === null) return;
    // An engine refuses to read until it has opened the file.
    if (place === 'thread') this.#waiting ??= [];
    link.send({ type: 'open', options: this.#options });
  }

  #threadReplied(reply: EngineReply): void {
    if (reply.type === 'opened' || reply.type === 'failed') this.#sendWaiting();
    this.onReply(reply);
  }

  #sendWaiting(): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = null;
    for (const request of waiting) this.#link?.send(request);
  }

  #replied(reply: EngineReply): void {
    if (reply.type === 'closed' && this.#waiting !== null) {
      if (this.#isSettled) this.#sendWaiting();
      else this.#run('thread');
      return;
    }
    if (reply.type === 'failed') this.#isSettled = true;
    if (reply.type === 'opened' || reply.type === 'committed') this.#follow(reply.state.size, reply.sums);
    this.onReply(reply);
  }

  /** Keeps up with the file. The next engine gets all checksums, and begins their log anew. */
  #follow(fileBytes: number, added: readonly SharedArrayBuffer[]): void {
    this.#fileBytes = fileBytes;
    const options = this.#options;
    if (options === null || options.sums === null) return;
    this.#options = { ...options, sums: { ...options.sums, buffers: [...options.sums.buffers, ...added], end: null } };
  }
}
