/**
 * A client of etcd's v3 API. Every method of the table in proto/methods.ts can be called. Calls that fail are repeated as etcd's own client
 * does it (retry.ts).
 */

import { nodeClock, nodeRandom } from '../../base/node-ports.ts';
import type { Clock, Random } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { statusCode } from '../grpc/status.ts';
import { type MethodPath, messagesOf, type RequestOf, type ResponseOf } from '../proto/methods.ts';
import { Attempts, type Caller, type FailedAttempt } from './attempts.ts';
import { type CallFailure, clientFailure } from './call-failure.ts';
import { CallLimit, type LimitOptions } from './call-limit.ts';
import { Channel, type ChannelOptions } from './channel.ts';
import { targetsOf } from './endpoint.ts';
import type { KeepAlive } from './grpc-connection.ts';
import { Login, type User } from './login.ts';
import { isTokenRefused, reconnectDelayMs } from './retry.ts';
import { type TlsSettings, textOf } from './socket.ts';
import { callOnce } from './unary.ts';

export interface ClientOptions {
  /** `host:port`, or URLs with http, https, unix or unixs. */
  readonly endpoints: readonly string[];
  /** Used for all endpoints unless the first one says http. Null means a plain connection, or the system's authorities for https. */
  readonly tls?: TlsSettings | null;
  readonly user?: User | null;
  /** How long logging in may take. Null waits for ever. */
  readonly loginTimeoutMs?: number | null;
  /** Null sends no pings. */
  readonly keepAlive?: KeepAlive | null;
  /** How long to wait after failed attempts to connect, by their number in a row. The default is what gRPC does, up to 2 minutes. */
  readonly reconnectDelayMs?: ChannelOptions['reconnectDelayMs'];
  /** The longest request. */
  readonly sendBytesMax?: number;
  /** The longest answer. */
  readonly receiveBytesMax?: number;
  /** Is called for every attempt that fails, even if another one follows. */
  readonly onFailedAttempt?: (attempt: FailedAttempt) => void;
  readonly clock?: Clock;
  readonly random?: Random;
}

export interface CallOptions extends LimitOptions {
  /** Whether to fail as soon as the server knows no leader, rather than wait for one. */
  readonly requiresLeader?: boolean;
  /** Further headers. A proxy passes on its client's token with them. */
  readonly metadata?: Readonly<Record<string, string>>;
}

/** The sending side of a stream. */
export interface ClientStream<Request> {
  send(request: Partial<Request>): void;
  /** Tells the server that no more requests follow. */
  finish(): void;
  /** Ends the call. The handler's `end` is called at once. */
  cancel(failure: CallFailure): void;
  /** Stops reading until `resume`. The server then has to wait. */
  pause(): void;
  resume(): void;
}

export interface StreamHandler<Response> {
  message(response: Response): void;
  /** Comes once, and last. Null means that the server has ended the call without an error. */
  end(failure: CallFailure | null): void;
}

const defaultSendBytesMax = 2 * 1024 * 1024;
const defaultReceiveBytesMax = 2 ** 31 - 1;
const connectTimeoutMs = 20_000;
const defaultLoginTimeoutMs = 10_000;
/** The version of the API that the client speaks. Servers count their clients by it. */
const versionHeaders = { 'client-api-version': '3.6' };

export class EtcdClient {
  readonly clock: Clock;
  /** What the helpers beside this file need to make calls of their own. */
  readonly caller: Caller;
  readonly #loginTimeoutMs: number | null;
  readonly #sendBytesMax: number;
  readonly #tls: TlsSettings | null;
  readonly #closing = new AbortController();

  /** Does nothing until the first call. */
  constructor(options: ClientOptions) {
    const { endpoints, tls = null, user = null, keepAlive = null, loginTimeoutMs = defaultLoginTimeoutMs } = options;
    const random = options.random ?? nodeRandom;
    this.clock = options.clock ?? nodeClock;
    this.#loginTimeoutMs = loginTimeoutMs;
    this.#tls = tls;
    this.#sendBytesMax = options.sendBytesMax ?? defaultSendBytesMax;
    this.caller = {
      channel: new Channel(targetsOf(endpoints, tls), {
        clock: this.clock,
        random,
        keepAlive,
        receiveBytesMax: options.receiveBytesMax ?? defaultReceiveBytesMax,
        connectTimeoutMs,
        waitsForReady: true,
        reconnectDelayMs: options.reconnectDelayMs ?? reconnectDelayMs,
      }),
      login: user === null ? null : new Login(userWith(tls, user), (request) => this.#authenticate(request)),
      random,
      onFailedAttempt: options.onFailedAttempt ?? (() => {}),
    };
  }

  /** Calls a method that has one request and one answer. Never rejects. */
  async call<Path extends MethodPath>(
    path: Path,
    request: Partial<RequestOf<Path>>,
    options: CallOptions = {},
  ): Promise<Result<Readonly<ResponseOf<Path>>, CallFailure>> {
    const codec = messagesOf(path).request;
    const answer = await this.callEncoded(path, codec.encode(codec.create(request)), options);
    return answer.ok ? decode(path, answer.value) : answer;
  }

  /** Does the same as `call`, with the bytes of request and answer. */
  async callEncoded(path: string, request: Uint8Array, options: CallOptions): Promise<Result<Buffer, CallFailure>> {
    const limit = new CallLimit(this.clock, options);
    const answer = await this.#repeat(path, request, headersOf(options), this.caller.login, limit);
    limit.release();
    return answer;
  }

  /**
   * Starts a call of a method with streams. If it cannot be started, the handler is never called. A stream that breaks is not repeated.
   */
  async stream<Path extends MethodPath>(
    path: Path,
    handler: StreamHandler<Readonly<ResponseOf<Path>>>,
    options: CallOptions = {},
  ): Promise<Result<ClientStream<RequestOf<Path>>, CallFailure>> {
    const limit = new CallLimit(this.clock, options);
    const { channel, login } = this.caller;
    // Streams live long. Without a token of their own, they would fail when the shared one has run out.
    const token = login === null ? ok('') : await limit.within(login.renewed());
    const headers = { ...headersOf(options), ...(token.ok && tokenHeader(token.value)) };
    const started = token.ok
      ? await channel.call(path, headers, limit, {
          message: (bytes) => {
            const message = decode(path, bytes);
            if (message.ok) handler.message(message.value);
            else if (started.ok) started.value.cancel(message.error);
          },
          end: (failure) => {
            limit.release();
            handler.end(failure);
          },
        })
      : token;
    if (!started.ok) {
      limit.release();
      return started;
    }
    const call = started.value;
    const codec = messagesOf(path).request;
    return ok({
      send: (request) => call.send(codec.encode(codec.create(request))),
      finish: () => call.finish(),
      cancel: (failure) => call.cancel(failure),
      pause: () => call.pause(),
      resume: () => call.resume(),
    });
  }

  /** Gives further calls to these endpoints. Returns whether they differ from those before. */
  setEndpoints(endpoints: readonly string[]): boolean {
    return this.caller.channel.setTargets(targetsOf(endpoints, this.#tls));
  }

  /** Aborts when the client is closed. */
  get closed(): AbortSignal {
    return this.#closing.signal;
  }

  /** Ends all calls and connections. Later calls fail. */
  close(): void {
    this.#closing.abort();
    this.caller.channel.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async #repeat(
    path: string,
    request: Uint8Array,
    headers: Readonly<Record<string, string>>,
    login: Login | null,
    limit: CallLimit,
  ): Promise<Result<Buffer, CallFailure>> {
    if (request.length > this.#sendBytesMax) return err(tooLarge(request.length, this.#sendBytesMax));
    const attempts = new Attempts({ ...this.caller, login }, path, limit);
    for (;;) {
      const token = login === null ? ok('') : await limit.within(login.token());
      if (!token.ok) return token;
      const { channel } = this.caller;
      const answer = await callOnce(channel, path, { ...headers, ...tokenHeader(token.value) }, request, limit);
      if (answer.ok) return answer;
      // Only its owner can renew a token that came with the call.
      if (isTokenRefused(answer.error) && ('token' in headers || 'authorization' in headers)) return answer;
      const failure = await attempts.after(answer.error, token.value);
      if (failure !== null) return err(failure);
    }
  }

  async #authenticate(request: Uint8Array): Promise<Result<Buffer, CallFailure>> {
    const limit = new CallLimit(this.clock, { timeoutMs: this.#loginTimeoutMs });
    const answer = await this.#repeat('/etcdserverpb.Auth/Authenticate', request, versionHeaders, null, limit);
    limit.release();
    return answer;
  }
}

/** A server may take the name in a client certificate for the user. It then refuses calls for lack of rights, and asks for nobody else. */
function userWith(tls: TlsSettings | null, user: User): User {
  return tls === null || tls.cert === null ? user : { ...user, onlyIfAsked: false };
}

function decode<Path extends MethodPath>(
  path: Path,
  bytes: Uint8Array,
): Result<Readonly<ResponseOf<Path>>, CallFailure> {
  try {
    return ok(messagesOf(path).response.decode(bytes));
  } catch (error) {
    return err(clientFailure(statusCode.internal, `grpc: failed to unmarshal the received message: ${textOf(error)}`));
  }
}

function headersOf({ requiresLeader = false, metadata }: CallOptions): Readonly<Record<string, string>> {
  return { ...versionHeaders, ...(requiresLeader && { hasleader: 'true' }), ...metadata };
}

function tokenHeader(token: string): Readonly<Record<string, string>> {
  return token === '' ? {} : { token };
}

function tooLarge(length: number, max: number): CallFailure {
  const message = `trying to send message larger than max (${length} vs. ${max})`;
  return clientFailure(statusCode.resourceExhausted, message);
}
