/** The listening side of the peer protocol: HTTP/1.1. TLS connections are accepted elsewhere and passed on. */

import { once } from 'node:events';
import http, { type IncomingMessage, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import { boundRequests } from '../../base/http/bound-requests.ts';
import { nodeClock } from '../../base/node-ports.ts';
import type { Clock } from '../../base/ports.ts';
import { requestSilenceMs } from './limits.ts';

export interface PeerPortOptions {
  readonly handler: RequestListener;
  /** The time limit for the headers of a request, also for connections that send nothing. The default is etcd's. */
  readonly headersTimeoutMs?: number;
  /** Measures the silence of requests. The default is the system's clock. */
  readonly clock?: Clock;
}

export interface PeerPort {
  /** Resolves with the port that it listens on, which is chosen by the system for port 0. Rejects with the OS error. */
  listen(host: string, port: number): Promise<number>;
  /** Serves a connection that was accepted elsewhere. */
  accept(connection: Duplex): void;
  /** Stops listening and closes every connection. */
  close(): Promise<void>;
}

/** The time limit for idle connections. It is longer than that of any peer, so that the client closes them. */
const keepAliveTimeoutMs = 60_000;

/** etcd's read timeout. */
const defaultHeadersTimeoutMs = 5_000;

export function createPeerPort(options: PeerPortOptions): PeerPort {
  const { headersTimeoutMs = defaultHeadersTimeoutMs, clock = nodeClock } = options;
  const settings = {
    noDelay: true,
    keepAliveTimeout: keepAliveTimeoutMs,
    requestTimeout: 0, // see limitSilence
    headersTimeout: headersTimeoutMs,
    connectionsCheckingInterval: Math.ceil(headersTimeoutMs / 5),
    insecureHTTPParser: false,
  };
  const server = http.createServer(settings, (request, response) => {
    limitSilence(request, clock);
    options.handler(request, response);
  });
  boundRequests(server);
  return {
    async listen(host, port) {
      await once(server.listen(port, host), 'listening');
      return (server.address() as AddressInfo).port; // it is a TCP address, because a port was given
    },
    accept: (connection) => {
      server.emit('connection', connection);
    },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

/**
 * Ends a request whose body no longer arrives, after one to two times `requestSilenceMs`. There is no limit for the whole request, because a
 * large database can take hours.
 */
function limitSilence(request: IncomingMessage, clock: Clock): void {
  const { socket } = request;
  let bytesRead = socket.bytesRead;
  const timer = clock.every(requestSilenceMs, () => {
    if (request.complete) timer.cancel();
    // If something waits to be read, the sender is not silent: this member's disk is slow.
    else if (socket.bytesRead === bytesRead && request.readableLength === 0) request.destroy(new Error('i/o timeout'));
    bytesRead = socket.bytesRead;
  });
  request.once('close', () => timer.cancel());
}
