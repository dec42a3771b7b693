/** Listens for the remote control of a supervisor on a private socket, and on a loopback port if a port is asked for. */
import { chmodSync, statSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { removeIfThere } from '../small-files.ts';
import { askSupervisor } from './client.ts';
import { ControlConnection, closeGraceMs, type Handler } from './connection.ts';
import type { RunStatus } from './protocol.ts';

/** The most connections with at least one valid request. Further connections are refused. */
const servedMax = 64;
/**
 * The most connections without a valid request so far. When there are more, the oldest is closed, so that silent connections do not keep
 * other clients out. Until then connections may stay silent, because some programs connect early and ask late.
 */
const strangersMax = 256;

export type Listening =
  | { readonly type: 'listening'; readonly server: ControlServer }
  /** Another supervisor of the same source is alive. */
  | { readonly type: 'taken'; readonly by: RunStatus };

export class ControlServer {
  readonly #server: Server;
  /** The path of the socket. Null over TCP. */
  readonly #path: string | null;
  /** Tells the file of the socket from a file that another supervisor has put in its place. */
  #file: string | null = null;
  /** The token that clients over TCP must know. Null on the private socket. */
  readonly #token: string | null;
  readonly #handler: Handler;
  readonly #served = new Set<ControlConnection>();
  /** Connections that have not sent an allowed request yet, oldest first. */
  readonly #strangers = new Set<ControlConnection>();
  #closed: Promise<void> | null = null;

  private constructor(path: string | null, token: string | null, handler: Handler) {
    this.#path = path;
    this.#token = token;
    this.#handler = handler;
    this.#server = createServer({ allowHalfOpen: true }, (socket) => this.#serve(socket));
  }

  /** Listens at `path`, and replaces a socket that nobody answers at any more. Rejects if listening fails. */
  static async listen(path: string, handler: Handler): Promise<Listening> {
    const other = await askSupervisor(path, { command: 'status', names: [] });
    if (other?.ok === true) return { type: 'taken', by: other.status };
    removeIfThere(path);
    const server = new ControlServer(path, null, handler);
    await new Promise<void>((resolve, reject) => {
      server.#server.once('error', reject);
      server.#server.listen(path, resolve);
    });
    chmodSync(path, 0o600);
    server.#file = fileAt(path);
    server.#server.unref();
    return { type: 'listening', server };
  }

  /** Listens on a loopback address for requests that have the token. Port 0 stands for any free port. Rejects if listening fails. */
  static async listenTcp(host: string, port: number, token: string, handler: Handler): Promise<ControlServer> {
    const server = new ControlServer(null, token, handler);
    await new Promise<void>((resolve, reject) => {
      server.#server.once('error', reject);
      server.#server.listen({ host, port, exclusive: true }, resolve);
    });
    server.#server.unref();
    return server;
  }

  /** True while the server's socket is at its path. */
  get isReachable(): boolean {
    return this.#path !== null && this.#file !== null && fileAt(this.#path) === this.#file;
  }

  /** The port of a server over TCP. */
  get port(): number {
    const address = this.#server.address();
    return typeof address === 'object' && address !== null ? address.port : 0;
  }

  /** Removes the socket, and keeps serving the connections that are open. Resolves when the last connection has closed. */
  stopListening(): Promise<void> {
    if (this.#closed === null && this.#path !== null) removeIfThere(this.#path);
    this.#closed ??= new Promise((resolve) => this.#server.close(() => resolve()));
    return this.#closed;
  }

  /** Takes no more requests. Resolves when the responses to the requests in flight have been read. */
  async close(): Promise<void> {
    const closed = this.stopListening();
    const connections = [...this.#served, ...this.#strangers];
    const timer = setTimeout(() => {
      for (const connection of connections) connection.destroy();
    }, closeGraceMs);
    for (const connection of connections) void connection.finish();
    await closed;
    clearTimeout(timer);
  }

  #serve(socket: Socket): void {
    const connection = new ControlConnection(socket, this.#token, this.#handler, () => this.#admit(connection));
    this.#strangers.add(connection);
    socket.on('error', () => socket.destroy()); // the other side is gone: nobody is left to tell
    socket.on('close', () => {
      this.#strangers.delete(connection);
      this.#served.delete(connection);
    });
    const [oldest] = this.#strangers;
    if (this.#strangers.size <= strangersMax || oldest === undefined) return;
    this.#strangers.delete(oldest);
    oldest.destroy();
  }

  #admit(connection: ControlConnection): boolean {
    if ([...this.#served].filter(({ hasLeft }) => !hasLeft).length >= servedMax) return false;
    this.#strangers.delete(connection);
    this.#served.add(connection);
    return true;
  }
}

/** Returns what identifies the file at this path, or null if there is none that we may see. */
function fileAt(path: string): string | null {
  try {
    const { dev, ino } = statSync(path);
    return `${dev} ${ino}`;
  } catch {
    return null;
  }
}
