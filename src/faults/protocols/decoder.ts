/** Finds the calls in the bytes of one connection. A decoder never changes or buffers them. Pure. */
import type { CallHead } from '../model/call.ts';

/** `offset` is where the message begins in the chunk, or 0 if an incomplete part came in an earlier chunk. */
export type Mark = { readonly offset: number } & (
  | { readonly type: 'request'; readonly call: CallHead }
  /** `call` is the same object as in the mark of the request. */
  | { readonly type: 'response'; readonly call: CallHead; readonly bytes: number }
  /** A TLS 1.3 handshake ends here. The server may send session tickets now, which look like a response. */
  | { readonly type: 'handshake' }
);

export interface CallDecoder {
  /** Reads a chunk from the caller. `commands` are those in the chunk, if its protocol has a `CommandReader`. */
  up(chunk: Buffer, commands?: readonly Command[]): readonly Mark[];
  /** Reads a chunk from the server. */
  down(chunk: Buffer): readonly Mark[];
  /** The connection no longer speaks this protocol, for example after an upgrade. */
  readonly hasFailed?: boolean;
  /** The size so far of a response head that has begun, but is not marked yet. */
  readonly partialHeadBytes?: number;
  /** Whether the responses to all earlier calls are complete. */
  isNext?(call: CallHead): boolean;
}

export interface Command {
  /** Such as `commit` or `PUB`. Like a label, it contains no payload. Absent if no filter selects the command. */
  readonly name?: string;
  /** Its label looks like a read, but it may write. */
  readonly hidesWrite?: true;
  /** Present if the command is a call of its own, because the server need not respond. */
  readonly message?: { readonly label: string; readonly offset: number; readonly bytes: number };
}

/**
 * Finds the commands that the label of a turn can miss: prepared statements, the end of a transaction in a batch, and
 * messages without a response. It follows its connection from the first byte, even while no call is counted.
 */
export interface CommandReader {
  /** Unless `isCounted`, the reader only has to keep its state. */
  up(chunk: Buffer, isCounted: boolean): readonly Command[];
  down?(chunk: Buffer): void;
}
