/** The methods of a server with their counters, from which the `grpc_server_*` metrics are derived. */
import { shortened } from '../../base/text/shortened.ts';
import { type RpcError, statusCode } from '../../etcd/grpc/status.ts';

/** Times calls from their start to their end. */
export interface CallTimer {
  /** Returns the present moment, which the call keeps for `end`. */
  begin(): number;
  end(begun: number): void;
}

/** The counters of one method. `handled` is indexed by status code. */
export class MethodCounters {
  /** The number of calls in progress. */
  open = 0;
  started = 0;
  readonly handled: number[] = new Array<number>(17).fill(0);
  messagesReceived = 0;
  messagesSent = 0;
  /** Null if calls are not timed. It must be set before the first call. */
  timer: CallTimer | null = null;
  /** The status that counts for calls whose deadline has passed, also if the client said so first. Null counts them as they end. */
  expiredAs: number | null = null;
  readonly #endMessages: number;
  readonly #canceledAs: number;

  /**
   * If clients send a stream of requests, etcd counts its end as a message, too. `canceledAs` is the status that counts for calls that clients
   * have cancelled.
   */
  constructor(hasRequestStream = false, canceledAs: number = statusCode.canceled) {
    this.#endMessages = hasRequestStream ? 1 : 0;
    this.#canceledAs = canceledAs;
  }

  /** Counts the end of a call. */
  ended(code: number): void {
    const counted = code === statusCode.canceled ? this.#canceledAs : code;
    this.handled[counted] = (this.handled[counted] as number) + 1;
    this.messagesReceived += this.#endMessages;
  }
}

export interface Method<Unary, Stream> {
  readonly service: string;
  readonly name: string;
  readonly handler:
    | { readonly type: 'unary'; readonly call: Unary }
    | { readonly type: 'stream'; readonly call: Stream };
  readonly counters: MethodCounters;
  /** Whether calls end by themselves, unlike a watch. A server that stops waits for them. */
  readonly endsByItself: boolean;
}

/** How a method with streams differs from others. */
export interface StreamTraits {
  readonly counters?: MethodCounters;
  /** Default: false. */
  readonly endsByItself?: boolean;
}

export class MethodTable<Unary, Stream> {
  readonly #methods = new Map<string, Method<Unary, Stream>>();
  readonly #services = new Set<string>();

  /** Adds a method. `path` has the form "/package.Service/Method". */
  add(path: string, handler: Method<Unary, Stream>['handler'], traits: StreamTraits = {}): void {
    const { counters = new MethodCounters(), endsByItself = handler.type === 'unary' } = traits;
    const { service, name } = splitPath(path);
    this.#services.add(service);
    this.#methods.set(path, { service, name, handler, counters, endsByItself });
  }

  find(path: string): Method<Unary, Stream> | undefined {
    return this.#methods.get(path);
  }

  all(): IterableIterator<Method<Unary, Stream>> {
    return this.#methods.values();
  }

  /** Returns why `find` has found nothing, in grpc-go's words. */
  explainMissing(path: string): RpcError {
    const { service, name } = splitPath(path);
    if (name === '') return unimplemented(`malformed method name: ${JSON.stringify(path)}`);
    if (!this.#services.has(service)) return unimplemented(`unknown service ${service}`);
    return unimplemented(`unknown method ${name} for service ${service}`);
  }
}

function splitPath(path: string): { readonly service: string; readonly name: string } {
  const bare = path.startsWith('/') ? path.slice(1) : path;
  const slash = bare.lastIndexOf('/');
  return slash < 0 ? { service: bare, name: '' } : { service: bare.slice(0, slash), name: bare.slice(slash + 1) };
}

function unimplemented(message: string): RpcError {
  return { code: statusCode.unimplemented, message: shortened(message) };
}
