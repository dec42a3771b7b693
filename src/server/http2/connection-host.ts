/** What the connections of a server have in common: their limits, and the owner that creates their streams. */
import type { Clock } from '../../base/ports.ts';
import type { PingPolicy } from './abuse.ts';
import type { ConnectionError } from './frame.ts';
import { noStreamLimit, type OwnSettings } from './frame-writer.ts';
import type { HeaderList } from './hpack-decoder.ts';
import type { KeepalivePolicy } from './keepalive.ts';
import type { OutputScheduler } from './output.ts';
import type { ServerStream, StreamConnection } from './stream.ts';
import { defaultShareMs } from './turn-share.ts';

/**
 * `maxConcurrentStreams` is the most open streams; further ones are refused. The windows are the bytes that a peer may send before we have
 * consumed them.
 */
export interface ConnectionOptions extends KeepalivePolicy, OwnSettings {
  /** The largest decoded header list, in bytes as counted by RFC 9113 §6.5.2. */
  readonly headerListBytesMax: number;
  readonly pings: PingPolicy;
  /** The time for a connection's input in one turn of the event loop. */
  readonly shareMs: number;
  /** Is told the headers of each request: names and values in turn. */
  readonly traceHeaders?: (fields: readonly string[]) => void;
}

export const defaultConnectionOptions: ConnectionOptions = {
  maxConcurrentStreams: noStreamLimit,
  streamWindow: 1 << 20,
  connectionWindow: 1 << 22,
  headerListBytesMax: 1 << 18,
  pings: { minTimeMs: 5000, permitWithoutStream: false },
  shareMs: defaultShareMs,
  keepaliveMs: 2 * 3600 * 1000,
  keepaliveTimeoutMs: 20_000,
};

/** What a connection needs from its owner. */
export interface ConnectionHost {
  readonly clock: Clock;
  readonly scheduler: OutputScheduler;
  readonly options: ConnectionOptions;
  /** Creates the stream of a well-formed request. Must not throw. */
  open(connection: StreamConnection, id: number, headers: HeaderList): ServerStream;
  /** Called once when the connection has ended. `error` is the violation that ended it, if there was one. */
  closed(connection: StreamConnection, error: ConnectionError | null): void;
}
