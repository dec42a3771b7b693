/**
 * A connection that was opened under `stale-primary`. Chooses the filter for its protocol, which stays until the
 * connection closes.
 */
import type { Socket } from 'node:net';
import type { ReadOnlyObstacle } from '../../supervisor/observe/model.ts';
import type { TlsPolicies, TlsReason } from '../calls/tls-policies.ts';
import type { CallRecord } from '../model/call.ts';
import type { Direction } from '../model/link-backend.ts';
import { noBytes } from '../protocols/frame-rewriter.ts';
import { isMysql } from '../protocols/mysql/packets.ts';
import { ReplicaFilter } from '../protocols/mysql/replica.ts';
import { protocolOfRequest } from '../protocols/opening.ts';
import { type OptionalTls, sslRefusal } from '../protocols/postgres/optional-tls.ts';
import { StandbyFilter } from '../protocols/postgres/standby.ts';
import type { ReadOnlyFilter, ReadOnlyListener } from '../protocols/read-only-filter.ts';
import { replicaFilter } from '../protocols/redis/replica.ts';

export interface StaleOptions {
  readonly ends: Pick<CallRecord, 'caller' | 'server'>;
  readonly callerSocket: Socket;
  readonly serverSocket: Socket;
  readonly tls: TlsPolicies;
  readonly listener: ReadOnlyListener;
  /** Sends bytes that have already passed the filter. */
  send(direction: Direction, bytes: Buffer): void;
}

const unfiltered: ReadOnlyFilter = { up: (chunk) => chunk, down: (chunk) => chunk };

export class StaleConnection {
  readonly #options: StaleOptions;
  /** Null until the first bytes have shown the protocol. */
  #filter: ReadOnlyFilter | null = null;
  /** The caller's first bytes, while they fit several protocols. There are at most 13. */
  #start: Buffer = noBytes;
  /** What notices a caller that leaves for lack of TLS. */
  #tls: Pick<OptionalTls, 'callerClosed'> | null = null;

  constructor(options: StaleOptions) {
    this.#options = options;
  }

  /** Returns the bytes that take the place of this chunk. There may be none. */
  filter(direction: Direction, chunk: Buffer): Buffer {
    if (this.#filter !== null) return this.#filter[direction](chunk);
    if (direction === 'down' && this.#start.length === 0 && isMysql(chunk)) {
      this.#filter = this.#mysqlFilter();
      return this.#filter.down(chunk);
    }
    if (direction === 'down') {
      this.#stopWaiting();
      return chunk;
    }

    const start = Buffer.concat([this.#start, chunk]);
    const protocol = protocolOfRequest(start);
    this.#start = protocol === null ? start : noBytes;
    if (protocol === null) return noBytes;
    if (protocol === 'postgres') this.#filter = this.#standbyFilter();
    else this.#filter = protocol === 'redis' ? this.#replicaFilter() : unfiltered;
    return this.#filter.up(start);
  }

  /** Call this when the caller has closed or reset the connection. */
  callerClosed(): void {
    if (this.#filter === null) this.#stopWaiting();
    this.#tls?.callerClosed();
  }

  #stopWaiting(): void {
    this.#filter = unfiltered;
    if (this.#start.length > 0) this.#options.send('up', this.#start);
  }

  #standbyFilter(): ReadOnlyFilter {
    const { ends, serverSocket, tls, listener, send } = this.#options;
    const optionalTls = tls.optionalTlsFor(ends, serverSocket, (reason) => listener.onObstacle(tlsObstacles[reason]));
    this.#tls = optionalTls;
    const filter: ReadOnlyFilter = new StandbyFilter({
      ...listener,
      tls: optionalTls,
      // The caller sends nothing until it has the response, so no bytes can overtake these bytes.
      onSslRequest: (request, declines) =>
        void declines.then((isDeclined) => (isDeclined ? send('down', filter.down(sslRefusal)) : send('up', request))),
      onEncrypted: () => this.#noteEncrypted(),
    });
    return filter;
  }

  #mysqlFilter(): ReadOnlyFilter {
    const { ends, serverSocket, tls, listener, send } = this.#options;
    const filter = new ReplicaFilter({
      ...listener,
      declinesTls: tls.whyKept(ends, serverSocket) === null,
      onTlsRequired(by) {
        tls.noteRequired(ends, by);
        listener.onObstacle(tlsObstacles[by]);
      },
      onEncrypted: () => this.#noteEncrypted(),
      send: (bytes) => send('up', bytes),
    });
    this.#tls = filter;
    return filter;
  }

  #noteEncrypted(): void {
    const { ends, serverSocket, tls, listener } = this.#options;
    const reason = tls.whyKept(ends, serverSocket);
    listener.onObstacle(reason === null ? 'encrypted' : tlsObstacles[reason]);
  }

  /** The replica claims to follow the address that the caller has dialled, where the new primary is after the heal. */
  #replicaFilter(): ReadOnlyFilter {
    const { localAddress: host = '127.0.0.1', localPort: port = 0 } = this.#options.callerSocket;
    return replicaFilter(this.#options.listener, { host, port });
  }
}

export const tlsObstacles: Readonly<Record<TlsReason, ReadOnlyObstacle>> = {
  caller: 'caller-requires-tls',
  server: 'server-requires-tls',
  remote: 'remote-tls',
};
