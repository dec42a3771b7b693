/**
 * Services that are called from within the process, for one of the server's clients (etcd server/proxy/grpcproxy/adapter). They see that
 * client's metadata, so it may do no more here than over its connection.
 */
import { Inbox } from '../../base/async/inbox.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { type RpcError, statusCode } from '../../etcd/grpc/status.ts';
import type { CallContext } from './call.ts';
import { type LocalHead, type LocalPeer, LocalStreamCall, LocalUnaryCall } from './local-call.ts';
import { GrpcServer, type StreamHandler, type UnaryHandler } from './server.ts';
import { queuedBytesMax } from './stream-call.ts';

export class LocalServices {
  /** A server without connections. */
  readonly #server = new GrpcServer({ maxRecvBytes: Number.POSITIVE_INFINITY });
  readonly #inLine = new Set<() => void>();

  /** Adds a unary method. `path` has the form "/package.Service/Method". */
  addUnary(path: string, handler: UnaryHandler): void {
    this.#server.addUnary(path, handler);
  }

  addStream(path: string, handler: StreamHandler): void {
    this.#server.addStream(path, handler);
  }

  /** `leave` ends a call that may wait for other clients. Returns a function that must be called when the call is over. */
  standInLine(leave: () => void): () => void {
    this.#inLine.add(leave);
    return () => this.#inLine.delete(leave);
  }

  /**
   * Ends all calls that may wait for other clients. They give up their places in the queues of locks and elections, which is possible only
   * while the member runs.
   */
  leaveLines(): void {
    for (const leave of this.#inLine) leave();
  }

  /** Calls a method, which has the request before this returns. Resolves to the answer, or to an error as soon as the signal aborts. */
  call(
    client: CallContext,
    path: string,
    request: Uint8Array,
    signal: AbortSignal | null,
  ): Promise<Result<Buffer, RpcError>> {
    const method = this.#server.find(path);
    if (signal?.aborted === true) return Promise.resolve(err(cancelledError));
    if (method?.handler.type !== 'unary') return Promise.resolve(err(notHere(path)));
    const { counters, handler } = method;
    return new Promise((resolve) => {
      const call = new LocalUnaryCall(this.#server, counters, headFor(client, path), (answer) => {
        signal?.removeEventListener('abort', cancel);
        resolve(answer.ok ? ok(Buffer.concat(answer.value)) : answer);
      });
      const cancel = () => {
        call.cancel();
        resolve(err(cancelledError));
      };
      signal?.addEventListener('abort', cancel, { once: true });
      call.begin(handler.call, request);
    });
  }

  /** Starts a call with streams. It ends when the signal aborts, or when the caller stops reading the responses. */
  stream(client: CallContext, path: string, signal: AbortSignal): LocalStream {
    const stream = new LocalStream();
    const method = this.#server.find(path);
    if (signal.aborted) stream.ended(cancelledError);
    else if (method?.handler.type !== 'stream') stream.ended(notHere(path));
    else {
      const call = new LocalStreamCall(this.#server, method.counters, headFor(client, path), stream);
      stream.begin(call, method.handler.call, signal);
    }
    return stream;
  }
}

const cancelledError: RpcError = { code: statusCode.canceled, message: 'context canceled' };

function notHere(path: string): RpcError {
  return { code: statusCode.unimplemented, message: `no local method ${path}` };
}

function headFor(client: CallContext, method: string): LocalHead {
  // Whether a leader is required was looked at when the client's own call began.
  const metadata = client.metadata.without('hasleader');
  return { method, metadata, deadlineMs: null, commonName: client.commonName };
}

/** The caller's side of a call with streams. */
export class LocalStream implements LocalPeer {
  /** The encoded responses. While too many wait to be read, the service holds back more. */
  readonly responses = new Inbox<Buffer>(() => this.#cancel());
  /** Why the call has failed, once the responses have ended. Null if it has not. */
  error: RpcError | null = null;
  queuedBytes = 0;
  readonly #requests: Uint8Array[] = [];
  #call: LocalStreamCall | null = null;
  #stopListening = (): void => {};
  #hasEnded = false;

  begin(call: LocalStreamCall, handler: StreamHandler, signal: AbortSignal): void {
    const cancel = () => this.#cancel();
    this.#call = call;
    this.#stopListening = () => signal.removeEventListener('abort', cancel);
    signal.addEventListener('abort', cancel);
    this.responses.follow({
      pause: () => {
        this.queuedBytes = queuedBytesMax;
      },
      resume: () => {
        this.queuedBytes = 0;
        call.drained();
      },
    });
    call.begin(handler);
  }

  send(request: Uint8Array): void {
    this.#requests.push(request);
    this.resumed();
  }

  message(message: Uint8Array): void {
    this.responses.put(Buffer.from(message));
  }

  ended(error: RpcError | null): void {
    this.#hasEnded = true;
    this.#stopListening();
    this.error = error;
    this.responses.end();
  }

  resumed(): void {
    while (this.#call?.isPaused === false) {
      const request = this.#requests.shift();
      if (request === undefined) return;
      this.#call.send(request);
    }
  }

  #cancel(): void {
    if (this.#hasEnded) return;
    this.#call?.cancel();
    this.ended(cancelledError);
  }
}
