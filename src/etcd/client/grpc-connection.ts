/** One gRPC connection to an etcd, over Node's own HTTP/2. It is never reopened: if it breaks, its owner opens another one. */
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from 'node:http2';
import type { Socket } from 'node:net';
import { remoteAlertText } from '../../base/certificates/alerts.ts';
import { errnoCode, errnoText } from '../../base/go/errno.ts';
import type { Clock, Timer } from '../../base/ports.ts';
import { type CallFailure, connectionFailure } from './call-failure.ts';
import { type CallHandler, GrpcCall } from './grpc-call.ts';
import { authorityOf, type DialTarget, openSocket, textOf } from './socket.ts';
import { socketStream } from './socket-stream.ts';

/** Finds out whether a silent server is still there. All times are in milliseconds. */
export interface KeepAlive {
  /** How long nothing may arrive before a ping is sent. */
  readonly timeMs: number;
  /** How long to wait for its answer. Then the connection is given up. */
  readonly timeoutMs: number;
  /** Whether to send pings while there are no calls, too. */
  readonly withoutCalls: boolean;
}

export interface ConnectionOptions {
  readonly clock: Clock;
  readonly keepAlive: KeepAlive | null;
  /** The longest message that is accepted. */
  readonly receiveBytesMax: number;
  /** How long a connection may take to be ready. */
  readonly connectTimeoutMs: number;
}

/** The events that a connection reports to its owner. */
export interface ConnectionOwner {
  /** The server has answered, so calls can start. */
  ready(): void;
  /** The connection takes no more calls. This comes once. Calls that have begun may still end well. */
  gone(failure: CallFailure): void;
  /** All its calls have ended. */
  closed(): void;
}

/** Node's own windows of 64 KiB would make a large answer wait for the network again and again. */
const streamWindowBytes = 1024 * 1024;
const connectionWindowBytes = 4 * 1024 * 1024;
/** Node refuses calls while the answers that it holds take more megabytes than this. What an answer may take is the caller's business. */
const sessionMegabytesMax = 1024 * 1024;

export class GrpcConnection {
  readonly #options: ConnectionOptions;
  readonly #owner: ConnectionOwner;
  readonly #target: DialTarget;
  #socket: Socket | null = null;
  #session: ClientHttp2Session | null = null;
  #isReady = false;
  #lost: { readonly text: string; readonly error: unknown } | null = null;
  #isGone = false;
  #calls = 0;
  #callsMax = Number.POSITIVE_INFINITY;
  #lastReceivedMs = 0;
  #timer: Timer | null = null;

  /** Starts to connect. The outcome is reported later, never during this call. */
  constructor(target: DialTarget, options: ConnectionOptions, owner: ConnectionOwner) {
    this.#target = target;
    this.#options = options;
    this.#owner = owner;
    let socket: Socket;
    try {
      socket = openSocket(target, 'h2');
    } catch (error) {
      queueMicrotask(() => this.#lose(dialErrorText(error, target), error));
      return;
    }
    this.#start(socket);
  }

  get isReady(): boolean {
    return this.#isReady && !this.#isGone;
  }

  /** Whether the server allows no further call at the same time. */
  get isFull(): boolean {
    return this.#calls >= this.#callsMax;
  }

  /** Starts a call. The connection must be ready. `headers` are the fields that this call has besides those of every call. */
  call(path: string, headers: Readonly<Record<string, string>>, handler: CallHandler): GrpcCall | CallFailure {
    let stream: ClientHttp2Stream;
    try {
      if (this.#session === null) throw new Error('the connection is closed');
      stream = this.#session.request({
        ':method': 'POST',
        ':authority': authorityOf(this.#target.address),
        ':path': path,
        'content-type': 'application/grpc',
        te: 'trailers',
        'user-agent': 'clusterctl',
        ...headers,
      });
    } catch (error) {
      this.#lose(String(error), error);
      return connectionFailure(String(error), error, true);
    }
    const onData = () => {
      this.#lastReceivedMs = this.#options.clock.monotonicMs();
    };
    stream.on('response', onData);
    stream.on('data', onData);
    this.#count(1);
    stream.on('close', () => this.#count(-1));
    return new GrpcCall(stream, handler, () => this.#whyLost(), this.#options.receiveBytesMax);
  }

  /** Ends the connection as soon as its calls have ended. */
  drain(): void {
    if (this.#calls === 0) this.close();
    else this.#session?.close();
  }

  /** Ends the connection and all its calls. */
  close(text = 'the client connection is closing'): void {
    this.#lose(text, null);
  }

  #start(socket: Socket): void {
    const scheme = this.#target.tls === null ? 'http' : 'https';
    socket.on('error', (error) => this.#lose(this.#explain(error), error));
    this.#socket = socket;
    const session = connect(`${scheme}://localhost`, {
      createConnection: () => (scheme === 'http' ? socket : socketStream(socket)),
      settings: { enablePush: false, initialWindowSize: streamWindowBytes },
      maxSessionMemory: sessionMegabytesMax,
    });
    this.#session = session;
    const { clock, connectTimeoutMs } = this.#options;
    this.#timer = clock.after(connectTimeoutMs, () => this.#lose('transport: the server does not answer', null));
    session.once('remoteSettings', ({ maxConcurrentStreams }) => {
      if (this.#isGone) return;
      this.#callsMax = maxConcurrentStreams || Number.POSITIVE_INFINITY;
      this.#timer?.cancel();
      this.#timer = null;
      session.setLocalWindowSize(connectionWindowBytes);
      this.#isReady = true;
      this.#lastReceivedMs = clock.monotonicMs();
      this.#count(0);
      this.#owner.ready();
    });
    session.on('goaway', () => this.#leave(connectionFailure('received goaway', null, false)));
    session.on('error', (error) => this.#lose(this.#explain(error), error));
    session.on('close', () => this.#lose(this.#explain(null), null));
  }

  /** Returns how the connection was lost. Node ends the calls of a closed connection before it reports that. */
  #whyLost(): { readonly text: string; readonly error: unknown } | null {
    if (this.#session?.destroyed === true) this.#lose(this.#explain(null), null);
    return this.#lost;
  }

  /** Returns the text that gRPC gives to an error. Null means that the server has closed the connection. */
  #explain(error: Error | null): string {
    if (this.#isReady) return `error reading from server: ${error === null ? 'EOF' : error.message}`;
    return error === null ? 'error reading server preface: EOF' : dialErrorText(error, this.#target);
  }

  #lose(text: string, error: unknown): void {
    if (this.#lost !== null) return;
    this.#lost = { text: `connection error: desc = ${JSON.stringify(text)}`, error };
    this.#timer?.cancel();
    this.#timer = null;
    this.#session?.destroy();
    // The session would wait for its last write, which never completes during a handshake.
    if (this.#target.tls !== null) this.#socket?.destroy();
    this.#leave(connectionFailure(this.#lost.text, error, true));
    this.#owner.closed();
  }

  #leave(failure: CallFailure): void {
    if (this.#isGone) return;
    this.#isGone = true;
    this.#owner.gone(failure);
  }

  /** Keeps the process alive, and the server under watch, only while there are calls. */
  #count(change: number): void {
    this.#calls += change;
    // On a destroyed socket, `ref` and `unref` add a listener each, and Node warns of the eleventh.
    if (this.#lost !== null || this.#socket === null || this.#socket.destroyed) return;
    if (this.#calls > 0) this.#socket.ref();
    else this.#socket.unref();
    const { keepAlive } = this.#options;
    const isWatched = keepAlive !== null && (this.#calls > 0 || keepAlive.withoutCalls);
    if (!isWatched) {
      this.#timer?.cancel();
      this.#timer = null;
    } else if (this.#timer === null) this.#awaitSilence(keepAlive);
  }

  #awaitSilence(keepAlive: KeepAlive): void {
    const { clock } = this.#options;
    const silentMs = clock.monotonicMs() - this.#lastReceivedMs;
    if (silentMs < keepAlive.timeMs) {
      this.#timer = clock.after(keepAlive.timeMs - silentMs, () => this.#awaitSilence(keepAlive));
      return;
    }
    const pingedMs = clock.monotonicMs();
    this.#timer = clock.after(keepAlive.timeoutMs, () => {
      // The answer to the ping may have to wait behind data, which is as good a sign of life.
      if (this.#lastReceivedMs > pingedMs) this.#awaitSilence(keepAlive);
      else this.#lose('keepalive ping failed to receive ACK within timeout', null);
    });
    this.#session?.ping((error) => {
      if (error !== null || this.#lost !== null) return;
      this.#lastReceivedMs = clock.monotonicMs();
      this.#timer?.cancel();
      this.#timer = null;
      this.#count(0);
    });
  }
}

/** Words the failure of a connection attempt as Go's gRPC does, because etcdctl shows it. */
function dialErrorText(error: unknown, { address, tls }: DialTarget): string {
  const first = error instanceof AggregateError ? error.errors[0] : error;
  const code = errnoCode(first);
  if ('fault' in address) return `transport: Error while dialing: dial tcp: ${address.fault}`;
  const place = 'path' in address ? `unix ${address.path}` : `tcp ${authorityOf(address)}`;
  if (first instanceof Error && 'syscall' in first) {
    if (first.syscall === 'connect')
      return `transport: Error while dialing: dial ${place}: connect: ${errnoText(first)}`;
    if (first.syscall === 'getaddrinfo' && 'host' in address)
      return `transport: Error while dialing: dial tcp: lookup ${address.host}: ${code === 'ENOTFOUND' ? 'no such host' : textOf(first)}`;
  }
  const alert = remoteAlertText(first);
  // In TLS 1.3 a client has finished its handshake when the server judges its certificate.
  if (alert !== null && /certificate|decoding/.test(alert)) return `error reading server preface: ${alert}`;
  return tls === null
    ? `error reading server preface: ${errnoText(first)}`
    : `transport: authentication handshake failed: ${alert ?? textOf(first)}`;
}
