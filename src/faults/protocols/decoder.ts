/** Finds the calls in the bytes of one connection. A decoder never changes or buffers them. Pure. */
import type { CallHead } from '../model/call.ts';
import type { Command } from './command-reader.ts';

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
