/** Makes Node's HTTP/1.1 server behave like Go's where clients expect that. */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { boundRequests } from '../../base/http/bound-requests.ts';
import { systemClock } from '../http2/clock.ts';
import { TurnShare } from '../http2/turn-share.ts';

/** While this many requests of a connection wait for their turn, nothing more is read from it. */
const heldMax = 16;

/** What answers HTTP/1.1. */
export interface PageHandlers {
  request(request: IncomingMessage, response: ServerResponse): void;
  /**
   * Gets a request for a WebSocket instead. Either the response is used, which closes the connection, or it is detached from the socket.
   * `head` contains what the client has sent after the request.
   */
  upgrade?(request: IncomingMessage, response: ServerResponse, socket: Duplex, head: Buffer): void;
}

/** Returns a server that gets its connections as 'connection' events. Node's module is a parameter, so that it can be loaded late. */
export function createPageServer(http: typeof import('node:http'), handlers: PageHandlers): Server {
  const lines = new WeakMap<Socket, RequestLine>();
  const enter = (request: IncomingMessage, response: ServerResponse, handle: () => void): void => {
    const line = lines.get(request.socket) ?? new RequestLine(request.socket);
    lines.set(request.socket, line);
    line.add(request, response, handle);
  };
  const server = http.createServer(
    {
      // Go's server never closes an idle connection. If a connection is closed just when a client uses it, the request fails.
      keepAliveTimeout: 0,
      // A client may add requests to a stream of the JSON gateway for as long as it likes. The gateway limits all other requests.
      requestTimeout: 0,
      headersTimeout: 60_000,
      // This is Go's limit. Node's default of 16 KiB is less than the cookies that browsers collect for localhost.
      maxHeaderSize: 1024 * 1024,
      IncomingMessage: webSocketAware(http),
      requireHostHeader: false,
    },
    (request, response) => {
      const lacksHost = request.httpVersion === '1.1' && request.headers.host === undefined;
      if (lacksHost) enter(request, response, () => response.writeHead(400, { Connection: 'close' }).end());
      else enter(request, response, () => handlers.request(request, response));
    },
  );
  // Node would refuse these and those without a host by itself, and any number of them in one turn.
  server.on('checkExpectation', (request, response) => enter(request, response, () => response.writeHead(417).end()));
  // Otherwise Node closes a connection as soon as the client has closed its side, without the answers that are still due.
  Object.assign(server, { httpAllowHalfOpen: true });
  const { upgrade } = handlers;
  if (upgrade !== undefined)
    server.on('upgrade', (request, socket, head) => {
      const response = new http.ServerResponse(request);
      response.shouldKeepAlive = false;
      response.assignSocket(socket as Socket); // a socket, or what the caller has passed as one
      response.once('finish', () => socket.end());
      upgrade(request, response, socket, head);
    });
  boundRequests(server);
  return server;
}

/**
 * Handles the requests of a connection one after the other. A client may send the next one before it has the answer (RFC 9112 §9.3.2), and Node would handle both at
 * once, so that a read could miss the write before it.
 */
class RequestLine {
  readonly #socket: Socket;
  readonly #share = new TurnShare(systemClock);
  #last: ServerResponse | null = null;
  #held = 0;
  /** Whether a body has used up the share of this turn. Each of its bytes may be a chunk. */
  #isResting = false;

  constructor(socket: Socket) {
    this.#socket = socket;
    // Node reads on after each request, whoever has paused the socket.
    socket.on('resume', () => this.#pauseIfBusy());
  }

  add(request: IncomingMessage, response: ServerResponse, handle: () => void): void {
    const last = this.#last;
    this.#last = response;
    response.once('close', () => {
      if (this.#last !== response) return;
      this.#last = null;
      if (this.#socket.readableEnded) this.#socket.destroySoon();
    });
    if (last === null) {
      this.#begin(request, handle);
      return;
    }
    this.#held++;
    this.#pauseIfBusy();
    // Each request gets a turn of its own. Otherwise thousands that are answered at once would follow each other without a break.
    last.once('close', () =>
      setImmediate(() => {
        if (this.#held-- === heldMax) this.#socket.resume();
        if (!this.#socket.destroyed) this.#begin(request, handle);
      }),
    );
  }

  #begin(request: IncomingMessage, handle: () => void): void {
    if (request.headers['transfer-encoding'] !== undefined) request.on('data', () => this.#restIfSpent());
    handle();
  }

  #restIfSpent(): void {
    if (this.#isResting || !this.#share.isSpent()) return;
    this.#isResting = true;
    this.#pauseIfBusy();
    this.#share.wait(() => {
      this.#isResting = false;
      this.#socket.resume();
    });
  }

  #pauseIfBusy(): void {
    if (this.#isResting || this.#held >= heldMax) this.#socket.pause();
  }
}

/**
 * Returns a class of requests that leave HTTP only for a WebSocket. Go's server ignores every other upgrade, such as the h2c of curl. Node
 * decides by the property `upgrade`, which its parser sets.
 */
function webSocketAware({ IncomingMessage }: typeof import('node:http')): typeof import('node:http').IncomingMessage {
  return class extends IncomingMessage {
    /** This cannot be a #name: Node's constructor sets `upgrade` before this class has its own fields. */
    protected asksForUpgrade = false;

    get upgrade(): boolean {
      return this.asksForUpgrade && /(?:^|,)\s*websocket\s*(?:,|$)/i.test(this.headers.upgrade ?? '');
    }

    set upgrade(asks: boolean) {
      this.asksForUpgrade = asks;
    }
  };
}
