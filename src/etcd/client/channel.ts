/**
 * Spreads calls over the servers of a cluster. Connects when a call needs it, to all servers at once, and gives each call to the next one
 * that is ready. A server that cannot be reached is tried again after a growing delay, and only while calls wait or others are made.
 *
 * Servers limit the calls on one connection, and watches or locks may last for ever. So a server whose connections are full gets another.
 */
import type { Random } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { statusCode } from '../grpc/status.ts';
import { type CallFailure, clientFailure } from './call-failure.ts';
import type { CallLimit } from './call-limit.ts';
import type { CallHandler, GrpcCall } from './grpc-call.ts';
import { type ConnectionOptions, GrpcConnection } from './grpc-connection.ts';
import type { DialTarget } from './socket.ts';

export interface ChannelOptions extends ConnectionOptions {
  readonly random: Random;
  /** Whether calls wait until a server can be reached, rather than fail with the reason why none can. */
  readonly waitsForReady: boolean;
  /** How long to wait after failed attempts to connect, by their number in a row. */
  readonly reconnectDelayMs: (failures: number, random: Random) => number;
}

/** With this many full connections to a server, further calls wait until others have ended. */
export const connectionsMax = 64;

interface Server {
  readonly target: DialTarget;
  /** The connections that take calls, or will when they are ready. */
  connections: readonly GrpcConnection[];
  /** The failed attempts to connect since the last success. */
  failures: number;
  retryMs: number;
}

export class Channel {
  readonly #options: ChannelOptions;
  #servers: readonly Server[];
  /** All connections that are not closed yet. Some may take no more calls. */
  readonly #open = new Set<GrpcConnection>();
  readonly #waiting = new Set<() => void>();
  #turn: number;
  #lastFailure: CallFailure | null = null;
  #isClosed = false;

  /** Does nothing until the first call. */
  constructor(targets: readonly DialTarget[], options: ChannelOptions) {
    this.#options = options;
    this.#servers = targets.map(newServer);
    this.#turn = options.random.below(Math.max(1, targets.length));
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get serverCount(): number {
    return this.#servers.length;
  }

  get targets(): readonly DialTarget[] {
    return this.#servers.map(({ target }) => target);
  }

  /** Gives further calls to these servers. Calls in progress on others go on. Returns whether anything has changed. */
  setTargets(targets: readonly DialTarget[]): boolean {
    const old = new Map(this.#servers.map((server) => [JSON.stringify(server.target), server]));
    const wanted = new Map(targets.map((target) => [JSON.stringify(target), target]));
    const left = [...old].filter(([name]) => !wanted.has(name));
    this.#servers = [...wanted].map(([name, target]) => old.get(name) ?? newServer(target));
    for (const connection of left.flatMap(([, server]) => server.connections)) connection.drain();
    this.#wake();
    return left.length > 0 || wanted.size !== old.size;
  }

  /**
   * Starts a call as soon as a server is ready. The limit ends the call, too. If this resolves to a failure, the handler is never called.
   */
  async call(
    path: string,
    headers: Readonly<Record<string, string>>,
    limit: CallLimit,
    handler: CallHandler,
  ): Promise<Result<GrpcCall, CallFailure>> {
    for (let attempt = 0; ; attempt++) {
      if (this.#isClosed) return err(closing);
      if (limit.ended !== null) return err(this.#waitedInVain(limit.ended));
      const mayRetry = () => this.#options.waitsForReady || this.#servers.some(isConnected);
      if (attempt === 0 || mayRetry()) this.#connect();
      const connection = this.#next();
      if (connection !== null) {
        const call = startCall(connection, path, headers, limit, handler);
        return call === null ? this.call(path, headers, limit, handler) : ok(call);
      }
      if (!mayRetry() && this.#lastFailure !== null) return err(this.#lastFailure);
      await this.#change(limit);
    }
  }

  /** Ends all connections and their calls. */
  close(): void {
    this.#isClosed = true;
    for (const connection of [...this.#open]) connection.close();
    this.#wake();
  }

  /**
   * Connects to all servers that are due, beginning with the one whose turn it is. The first to be dialled is usually
   * the first to be ready, so in a fixed order it would get the only call of every short-lived client.
   */
  #connect(): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (let i = 0; i < this.#servers.length; i++) {
      const server = this.#servers[(this.#turn + i) % this.#servers.length];
      if (server !== undefined && needsConnection(server) && server.retryMs <= nowMs) this.#connectTo(server, nowMs);
    }
  }

  #connectTo(server: Server, nowMs: number): void {
    let wasReady = false;
    const connection = new GrpcConnection(server.target, this.#options, {
      ready: () => {
        wasReady = true;
        this.#wake();
      },
      gone: (failure) => {
        const { random, reconnectDelayMs } = this.#options;
        this.#lastFailure = failure;
        server.connections = server.connections.filter((one) => one !== connection);
        server.failures = wasReady ? 0 : server.failures + 1;
        server.retryMs = wasReady ? 0 : nowMs + reconnectDelayMs(server.failures, random);
        this.#wake();
      },
      closed: () => this.#open.delete(connection),
    });
    server.connections = [...server.connections, connection];
    this.#open.add(connection);
  }

  /** Returns a ready connection to the next server in turn, or null. */
  #next(): GrpcConnection | null {
    for (let i = 0; i < this.#servers.length; i++) {
      const connections = this.#servers[this.#turn++ % this.#servers.length]?.connections ?? [];
      const connection = connections.find((one) => !one.isFull) ?? connections[connectionsMax - 1];
      if (connection?.isReady === true) return connection;
    }
    return null;
  }

  /** Resolves when a connection is ready or gone, when a server is due to be tried again, or when the limit has ended. */
  async #change(limit: CallLimit): Promise<void> {
    const retries = this.#servers.filter(needsConnection).map((server) => server.retryMs);
    const { clock } = this.#options;
    await new Promise<void>((resolve) => {
      const go = () => {
        timer?.cancel();
        stop();
        this.#waiting.delete(go);
        resolve();
      };
      const delayMs = Math.max(0, Math.min(...retries) - clock.monotonicMs());
      const timer = retries.length === 0 ? null : clock.after(delayMs, go);
      const stop = limit.onEnd(go);
      this.#waiting.add(go);
    });
  }

  #wake(): void {
    for (const go of [...this.#waiting]) go();
  }

  #waitedInVain(ended: CallFailure): CallFailure {
    const last = this.#lastFailure;
    const text =
      last === null
        ? `${ended.message} while waiting for connections to become ready`
        : `latest balancer error: ${last.message}`;
    return { ...ended, message: text, isUnprocessed: true, error: last?.error ?? null };
  }
}

const closing = clientFailure(statusCode.canceled, 'grpc: the client connection is closing');

/** Returns null if the connection has just broken. */
function startCall(
  connection: GrpcConnection,
  path: string,
  headers: Readonly<Record<string, string>>,
  limit: CallLimit,
  handler: CallHandler,
): GrpcCall | null {
  const { remainingMs } = limit;
  const timeout = remainingMs === null ? {} : { 'grpc-timeout': timeoutHeader(remainingMs) };
  let stop = () => {};
  const end = (failure: CallFailure | null) => {
    stop();
    handler.end(failure);
  };
  const call = connection.call(path, { ...headers, ...timeout }, { message: (bytes) => handler.message(bytes), end });
  if ('code' in call) return null;
  stop = limit.onEnd((failure) => call.cancel(failure));
  return call;
}

function newServer(target: DialTarget): Server {
  return { target, connections: [], failures: 0, retryMs: 0 };
}

function isConnected({ connections }: Server): boolean {
  return connections.length > 0;
}

function needsConnection({ connections }: Server): boolean {
  return connections.length < connectionsMax && connections.every((one) => one.isFull);
}

/** Returns the header with which the server learns the deadline: at most eight digits and a unit. */
function timeoutHeader(ms: number): string {
  return ms < 1e8 ? `${Math.ceil(ms)}m` : `${Math.min(99_999_999, Math.ceil(ms / 1000))}S`;
}
