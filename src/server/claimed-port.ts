/**
 * A port that listens before there is a server behind it. Connections are accepted and wait, as with etcd while a member starts. So a port
 * in use is noticed before anything is written, and clients that come early are not refused.
 */
import { lstat, unlink } from 'node:fs/promises';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { errnoCode } from '../base/go/errno.ts';
import { err, ok, type Result } from '../base/result.ts';
import { type EtcdUrl, socketTarget } from './config/urls.ts';
import { listenHosts } from './listen-host.ts';

/** At most this many connections wait for a member to start; further ones are closed. */
const waitingMax = 4_096;

/** How many connections may wait in the kernel. As with Go, the system's own limit applies: net.core.somaxconn, usually 4096. */
const backlog = 65_535;

/** After this silence, the kernel asks whether the other machine is still there. A stream of the JSON gateway has no other way to notice. */
const keepAliveMs = 30_000;

/** The errors of a machine that does not have the address's family. */
const noFamily: ReadonlySet<string> = new Set(['EAFNOSUPPORT', 'EADDRNOTAVAIL', 'EINVAL']);

export interface ClaimOptions {
  /** While this many connections are open, new ones are closed. Default: no limit. */
  readonly connectionsMax?: number;
  /** Whether other processes that ask for the same may listen on this TCP port, too. Node always sets SO_REUSEADDR, as Go does. */
  readonly reusePort?: boolean;
}

export class ClaimedPort {
  readonly url: EtcdUrl;
  readonly #server: Server;
  #waiting: Socket[] = [];
  #handler: ((socket: Socket) => void) | null = null;

  private constructor(url: EtcdUrl, server: Server) {
    this.url = url;
    this.#server = server;
    server.on('connection', (socket: Socket) => this.#accept(socket));
  }

  /** Listens on the URL's address. Errors have Go's wording: "listen tcp 127.0.0.1:2380: bind: address already in use". */
  static async claim(url: EtcdUrl, options: ClaimOptions = {}): Promise<Result<ClaimedPort, string>> {
    const target = socketTarget(url);
    if ('path' in target) {
      await removeAbandonedSocket(target.path);
      const claimed = await ClaimedPort.#listen(url, target, options);
      return claimed.ok ? claimed : err(claimed.error.text);
    }
    let hosts: readonly [string, ...string[]];
    try {
      hosts = await listenHosts(target.host);
    } catch (error) {
      return err(`listen tcp: lookup ${target.host}: ${error instanceof Error ? error.message : error}`);
    }
    const [first, ...others] = hosts;
    let claimed = await ClaimedPort.#listen(url, { host: first, port: target.port }, options);
    for (const host of others) {
      if (claimed.ok || !noFamily.has(claimed.error.code)) break;
      claimed = await ClaimedPort.#listen(url, { host, port: target.port }, options);
    }
    return claimed.ok ? claimed : err(claimed.error.text);
  }

  static #listen(
    url: EtcdUrl,
    target: ReturnType<typeof socketTarget>,
    { connectionsMax = Number.POSITIVE_INFINITY, reusePort = false }: ClaimOptions,
  ): Promise<Result<ClaimedPort, ListenError>> {
    const server = createServer({
      pauseOnConnect: true,
      noDelay: true,
      allowHalfOpen: true,
      keepAlive: true,
      keepAliveInitialDelay: keepAliveMs,
    });
    server.maxConnections = connectionsMax;
    const port = new ClaimedPort(url, server);
    return new Promise((done) => {
      server.once('error', (error: NodeJS.ErrnoException) => done(err(listenError(url, target, error))));
      server.listen({ ...target, backlog, ...(reusePort && 'port' in target && { reusePort }) }, () => {
        server.removeAllListeners('error');
        // An error while accepting, such as having no file descriptors left, concerns only that one connection.
        server.on('error', () => {});
        done(ok(port));
      });
    });
  }

  /** Passes all connections to the handler from now on, the waiting ones first. The handler owns them. */
  serve(handler: (socket: Socket) => void): void {
    this.#handler = handler;
    for (const socket of this.#waiting.splice(0)) this.#hand(socket, handler);
  }

  /** Stops listening, and closes the connections that no handler has taken. The others belong to their owners. */
  close(): Promise<void> {
    for (const socket of this.#waiting.splice(0)) socket.destroy();
    return new Promise((done) => {
      this.#server.close(() => done());
      // `close` calls back only when the owners have closed all their connections. There is no need to wait for that.
      done();
    });
  }

  #accept(socket: Socket): void {
    if (this.#handler !== null) {
      this.#hand(socket, this.#handler);
      return;
    }
    if (this.#waiting.length >= waitingMax) {
      socket.destroy();
      return;
    }
    socket.once('close', () => {
      this.#waiting = this.#waiting.filter((one) => one !== socket);
    });
    socket.on('error', ignore);
    this.#waiting.push(socket);
  }

  #hand(socket: Socket, handler: (socket: Socket) => void): void {
    handler(socket);
    socket.off('error', ignore);
    socket.resume();
  }
}

function ignore(): void {}

/**
 * Removes a socket file that a killed process has left behind, because no process can listen on it again. A socket on which a process still
 * answers is left alone.
 */
async function removeAbandonedSocket(path: string): Promise<void> {
  const refused = await new Promise<boolean>((done) => {
    const probe = connect(path);
    probe.once('connect', () => {
      probe.destroy();
      done(false);
    });
    probe.once('error', (error) => done(errnoCode(error) === 'ECONNREFUSED'));
  });
  const isSocket = refused && (await lstat(path)).isSocket();
  if (isSocket) await unlink(path);
}

const reasons: Readonly<Record<string, string>> = {
  EADDRINUSE: 'bind: address already in use',
  EACCES: 'bind: permission denied',
  EADDRNOTAVAIL: 'bind: cannot assign requested address',
};

interface ListenError {
  readonly code: string;
  readonly text: string;
}

function listenError(url: EtcdUrl, target: ReturnType<typeof socketTarget>, error: NodeJS.ErrnoException): ListenError {
  const code = error.code ?? '';
  // An error shows the address that a name stands for, but a wildcard as it was written.
  const isNamed = 'host' in target && url.host === 'localhost';
  const address = isNamed ? `${target.host}:${target.port}` : url.address;
  return { code, text: `listen ${'path' in target ? 'unix' : 'tcp'} ${address}: ${reasons[code] ?? error.message}` };
}
