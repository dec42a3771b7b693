/**
 * The client port: gRPC over HTTP/2 and plain HTTP/1.1 on the same socket, distinguished by the first bytes of a connection. Our own
 * implementation handles HTTP/2. Everything else goes to Node's HTTP server, which is loaded for the first connection that needs it.
 */

import { once } from 'node:events';
import type { Server as HttpServer } from 'node:http';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { PingPolicy } from '../http2/abuse.ts';
import { Http2Connection } from '../http2/connection.ts';
import type { ConnectionHost } from '../http2/connection-host.ts';
import { type ConnectionError, clientPreface } from '../http2/frame.ts';
import { noStreamLimit } from '../http2/frame-writer.ts';
import type { HeaderList } from '../http2/hpack-decoder.ts';
import { OutputScheduler } from '../http2/output.ts';
import type { ServerStream, StreamConnection } from '../http2/stream.ts';
import { createPageServer, type PageHandlers } from './page-server.ts';
import type { GrpcServer } from './server.ts';

export interface ClientPortHooks {
  /** Called when a client has violated HTTP/2 or was abusive, so that its connection was ended. */
  readonly connectionFailed?: (remoteAddress: string, error: ConnectionError) => void;
}

export interface ClientPortOptions {
  readonly grpc: GrpcServer;
  /** Handles HTTP/1.1. If it is null, such connections are closed (for a port that serves only gRPC). */
  readonly http1: PageHandlers | null;
  /** Creates the stream of a request over HTTP/2 that is not gRPC, or returns null. It is asked only about connections with TLS. */
  readonly http2?: (connection: StreamConnection, id: number, headers: HeaderList) => ServerStream | null;
  /** Whether HTTP/2 is only for connections with TLS, as on a port without gRPC. Default: false. */
  readonly needsTlsForHttp2?: boolean;
  readonly hooks?: ClientPortHooks;
  /** Returns the name in the client's certificate, if it says who the client is. Default: null. */
  readonly commonNameOf?: (duplex: Duplex) => string | null;
}

/** How long a port waits for what is in progress. */
export interface DrainLimits {
  /** The time for everything but calls, in milliseconds. */
  readonly graceMs: number;
  /** The time for calls that end by themselves, in milliseconds. */
  readonly callsMs: number;
  /** Returns whether no call can succeed any more. Asked after `graceMs`. */
  readonly isHopeless: () => boolean;
  /** Whether every call gets `callsMs`, even a stream or a hopeless one. */
  readonly waitsForAll?: () => boolean;
}

export interface ClientPort {
  /** Listens on a TCP address. Rejects with the OS error. May be called for several addresses. */
  listen(host: string, port: number): Promise<AddressInfo>;
  /** Serves a connection that was accepted elsewhere, such as a TLS socket after its handshake. */
  accept(duplex: Duplex): void;
  /** Returns the number of open connections of both kinds. */
  connectionCount(): number;
  /** Stops listening, tells HTTP/2 clients to go away, and closes idle connections. */
  goAway(): void;
  /** Hands what HTTP/2 connections have written to their sockets now, instead of at the end of the turn. */
  flush(): void;
  /**
   * Stops listening, tells HTTP/2 clients to go away, and resolves when all calls that end by themselves have ended. The others, such as
   * watches, go on until `close`.
   */
  drain(limits: DrainLimits): Promise<void>;
  /**
   * Stops listening, tells HTTP/2 clients to go away, and waits at most `graceMs` for all calls and requests. Then it ends the rest.
   * Resolves when every connection is closed.
   */
  close(graceMs: number): Promise<void>;
}

/** The interval between two checks whether a port still has calls to wait for. */
const pollMs = 5;

/** The time limit for the bytes from which a client's protocol is recognised. */
const sniffTimeoutMs = 120_000;

/** What a limit of 0 streams means to grpc-go, and to Go's HTTP server, which etcd uses for connections with TLS that also serve pages. */
const streamsForZero = { grpc: noStreamLimit, pages: 250 };

/** Go's HTTP server lets clients ping as often as they like. grpc-go does not. */
const pingsForPages: PingPolicy = { minTimeMs: 0, permitWithoutStream: true };

/** A connection that starts with these 14 bytes ("PRI * HTTP/2.0") cannot be HTTP/1.1. Go's gRPC decides by the same prefix. */
const prefixThatDecides = 14;

export function createClientPort(options: ClientPortOptions): ClientPort {
  return new SniffingPort(options);
}

class SniffingPort implements ClientPort {
  readonly #options: ClientPortOptions;
  readonly #servers: Server[] = [];
  readonly #host: ConnectionHost;
  /** The host of connections with TLS. As in etcd, only those serve pages over HTTP/2. */
  readonly #secureHost: ConnectionHost;
  /** Every open connection, with what is needed to end it. */
  readonly #open = new Map<Duplex, Http2Connection | 'sniffing' | 'http1'>();
  readonly #duplexes = new Map<StreamConnection, Duplex>();
  readonly #busyHttp1 = new Set<Duplex>();
  #httpServer: Promise<HttpServer> | null = null;
  /** Resolves when the port no longer listens. Null while it does. */
  #closing: Promise<unknown> | null = null;
  #whenEmpty: (() => void) | null = null;

  constructor(options: ClientPortOptions) {
    this.#options = options;
    const { grpc } = options;
    const { connection } = grpc.options;
    const { maxConcurrentStreams } = connection;
    this.#host = {
      clock: grpc.options.clock,
      scheduler: new OutputScheduler(),
      options: { ...connection, maxConcurrentStreams: maxConcurrentStreams || streamsForZero.grpc },
      open: (connection, id, headers) => grpc.open(connection, id, headers),
      closed: (connection, error) => this.#connectionClosed(connection, error),
    };
    const { http2 } = options;
    this.#secureHost =
      http2 === undefined
        ? this.#host
        : {
            ...this.#host,
            options: {
              ...connection,
              maxConcurrentStreams: maxConcurrentStreams || streamsForZero.pages,
              pings: pingsForPages,
            },
            open: (...request) => http2(...request) ?? grpc.open(...request),
          };
  }

  async listen(host: string, port: number): Promise<AddressInfo> {
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => this.accept(socket));
    await once(server.listen({ host, port, backlog: listenBacklog }), 'listening');
    // Errors of accept(2), such as EMFILE, are temporary. The clients will try again.
    server.on('error', () => {});
    this.#servers.push(server);
    const address = server.address();
    if (address === null || typeof address === 'string')
      throw new Error(`no address after listening on ${host}:${port}`);
    return address;
  }

  accept(duplex: Duplex): void {
    // A duplex that is already destroyed may never emit 'close'.
    if (this.#closing !== null || duplex.destroyed) {
      duplex.destroy();
      return;
    }
    this.#open.set(duplex, 'sniffing');
    duplex.once('close', () => this.#forget(duplex));
    this.#sniff(duplex);
  }

  connectionCount(): number {
    return this.#open.size;
  }

  goAway(): void {
    void this.#goAway();
  }

  flush(): void {
    for (const kind of this.#open.values()) if (kind instanceof Http2Connection) kind.output.endTurn();
  }

  drain(limits: DrainLimits): Promise<void> {
    this.goAway();
    const { clock } = this.#host;
    const begunMs = clock.monotonicMs();
    return new Promise((resolve) => {
      const poll = clock.every(pollMs, () => {
        if (this.#isWorthWaiting(clock.monotonicMs() - begunMs, limits)) return;
        poll.cancel();
        resolve();
      });
    });
  }

  #isWorthWaiting(waitedMs: number, { graceMs, callsMs, isHopeless, waitsForAll }: DrainLimits): boolean {
    if (waitsForAll?.() === true && waitedMs < callsMs && this.#options.grpc.hasCalls) return true;
    const connections = [...this.#open.values()].filter((kind) => kind instanceof Http2Connection);
    const isAnswering = this.#options.grpc.isAnswering || connections.some((connection) => connection.isAnswering);
    if (waitedMs >= graceMs) return isAnswering && waitedMs < callsMs && !isHopeless();
    return isAnswering || this.#busyHttp1.size > 0 || connections.some((connection) => connection.mayGetMore);
  }

  /** Accepts nothing more, and closes what is idle. Resolves when the port no longer listens. */
  #goAway(): Promise<unknown> {
    if (this.#closing !== null) return this.#closing;
    this.#closing = Promise.all(
      this.#servers.map((server) => new Promise<void>((resolve) => server.close(() => resolve()))),
    );
    for (const [duplex, kind] of this.#open) {
      if (kind instanceof Http2Connection) kind.drain();
      else if (!this.#busyHttp1.has(duplex)) duplex.destroy();
    }
    return this.#closing;
  }

  async close(graceMs: number): Promise<void> {
    const stopped = this.#goAway();
    if (this.#open.size > 0) {
      const empty = new Promise<void>((resolve) => {
        this.#whenEmpty = resolve;
      });
      const timer = setTimeout(() => this.#destroyAll(), graceMs);
      await empty;
      clearTimeout(timer);
    }
    await stopped;
    // Its timer would keep the whole member in memory.
    (await this.#httpServer)?.close();
  }

  #destroyAll(): void {
    for (const [duplex, kind] of this.#open) {
      if (kind instanceof Http2Connection) kind.destroy();
      else duplex.destroy();
    }
  }

  #forget(duplex: Duplex): void {
    this.#open.delete(duplex);
    this.#busyHttp1.delete(duplex);
    if (this.#open.size === 0) this.#whenEmpty?.();
  }

  #connectionClosed(connection: StreamConnection, error: ConnectionError | null): void {
    const duplex = this.#duplexes.get(connection);
    this.#duplexes.delete(connection);
    if (error !== null) this.#options.hooks?.connectionFailed?.(remoteAddress(duplex), error);
  }

  #sniff(duplex: Duplex): void {
    let seen: Buffer = Buffer.alloc(0);
    const timer = this.#host.clock.after(sniffTimeoutMs, () => duplex.destroy());
    const fail = (): void => {
      duplex.destroy();
    };
    const onData = (chunk: Buffer): void => {
      seen = seen.length === 0 ? chunk : Buffer.concat([seen, chunk]);
      const isHttp2 = startsLikeHttp2(seen) && (this.#options.needsTlsForHttp2 !== true || 'encrypted' in duplex);
      if (isHttp2 && seen.length < prefixThatDecides) return;
      timer.cancel();
      duplex.off('data', onData);
      duplex.off('end', fail);
      duplex.off('close', timer.cancel);
      if (isHttp2) this.#startHttp2(duplex, seen);
      else void this.#startHttp1(duplex, seen);
    };
    duplex.on('data', onData);
    duplex.on('error', fail);
    duplex.on('end', fail);
    duplex.on('close', timer.cancel);
  }

  #startHttp2(duplex: Duplex, firstBytes: Buffer): void {
    const commonName = this.#options.commonNameOf?.(duplex) ?? null;
    const host = 'encrypted' in duplex ? this.#secureHost : this.#host;
    const connection = new Http2Connection(duplex, host, firstBytes, commonName);
    this.#open.set(duplex, connection);
    this.#duplexes.set(connection, duplex);
    if (this.#closing !== null) connection.drain();
  }

  async #startHttp1(duplex: Duplex, firstBytes: Buffer): Promise<void> {
    const { http1 } = this.#options;
    if (http1 === null) {
      duplex.destroy();
      return;
    }
    this.#open.set(duplex, 'http1');
    duplex.pause();
    duplex.unshift(firstBytes);
    this.#httpServer ??= this.#createHttpServer(http1);
    const server = await this.#httpServer;
    if (duplex.destroyed) return;
    server.emit('connection', duplex);
    duplex.resume();
  }

  async #createHttpServer(handlers: PageHandlers): Promise<HttpServer> {
    const { upgrade } = handlers;
    return createPageServer(await import('node:http'), {
      ...(upgrade !== undefined && {
        upgrade: (request, response, socket, head) => {
          this.#busyHttp1.add(socket);
          upgrade(request, response, socket, head);
        },
      }),
      request: (request, response) => {
        const { socket } = request;
        this.#busyHttp1.add(socket);
        response.once('close', () => {
          this.#busyHttp1.delete(socket);
          if (this.#closing !== null) socket.destroySoon();
        });
        handlers.request(request, response);
      },
    });
  }
}

const listenBacklog = 4096;

function startsLikeHttp2(bytes: Buffer): boolean {
  const length = Math.min(bytes.length, prefixThatDecides);
  return bytes.toString('latin1', 0, length) === clientPreface.slice(0, length);
}

function remoteAddress(duplex: Duplex | undefined): string {
  const socket = duplex as Partial<Socket> | undefined; // TLS and TCP sockets have an address, other streams do not
  return socket?.remoteAddress === undefined ? 'unknown' : `${socket.remoteAddress}:${socket.remotePort ?? 0}`;
}
