/** What the readers of all protocols have in common. Pure. */
import type { CallWrites, Unchecked } from '../model/write.ts';

/** Follows one connection from its first byte. Throws `UnreadableError`, or `RangeError` for a truncated message. */
export interface WriteReader {
  /** Reads bytes that the server will receive. A request that ends in them belongs to `call`. */
  up(chunk: Buffer, call: CallLog): void;
  /** Reads bytes from the server, whether or not the caller will receive them. */
  down(chunk: Buffer): void;
}

/** Collects what a reader learns about one call. */
export interface CallLog {
  add(writes: CallWrites): void;
  /** Takes back one `add` of this entry, because the server has refused its statement. */
  retract(unchecked: Unchecked): void;
  /** The outcome of the call is unknown until the returned function is called. Call that function once. */
  awaitOutcome(): () => void;
}

export const expectRemedy = 'check the result with expect';
const unknownProtocol: Unchecked = { reason: 'protocol', what: 'an unsupported protocol', remedy: expectRemedy };

/** The rest of the connection cannot be read. */
export class UnreadableError extends Error {
  readonly unchecked: Unchecked;

  constructor(unchecked = unknownProtocol) {
    super(unchecked.what);
    this.unchecked = unchecked;
  }
}

export function encrypted(remedy: string): UnreadableError {
  return new UnreadableError({ reason: 'tls', what: 'TLS', remedy });
}

/** `what` names the database and the reason, as in `MySQL with TLS`. */
export function unreadableDatabase(reason: 'tls' | 'protocol', what: string, remedy: string): UnreadableError {
  return new UnreadableError({ reason, what, remedy, isDatabase: true });
}

/** How much of a statement or a body is read. */
export const inspectedBytesMax = 1024 * 1024;
const queuedMax = 50_000;

/** Appends to a list whose length the caller controls, such as a pipeline. Throws `UnreadableError` if it is full. */
export function enqueue<T>(queue: T[], item: T): void {
  if (queue.push(item) > queuedMax)
    throw new UnreadableError({
      reason: 'statement',
      what: `a connection with more than ${queuedMax} requests in one pipeline or transaction`,
    });
}
