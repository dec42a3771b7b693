/** Makes chosen values longer on their way to the store, and short again on their way back, so that the history stays small. Pure. */
import type { Request } from '../../history/workloads/history.ts';
import type { StoreNode } from './plan.ts';

export class Padding {
  readonly #suffix: string;
  readonly #padded = new Set<unknown>();

  constructor(length = 0) {
    this.#suffix = 'x'.repeat(length);
  }

  /** From now on, the value of this request is padded wherever it is sent. */
  mark(request: Request): Request {
    if (this.#suffix !== '') this.#padded.add(request.value);
    return request;
  }

  around(node: StoreNode): StoreNode {
    if (this.#suffix === '') return node;
    return {
      name: node.name,
      connect: (side) => {
        const connection = node.connect(side);
        return {
          ask: async (request) => {
            const reply = await connection.ask(this.#pad(request));
            return reply.type === 'ok' ? { ...reply, value: this.#strip(reply.value) } : reply;
          },
          close: () => connection.close(),
        };
      },
    };
  }

  #pad(request: Request): Request {
    const { value, expected } = request;
    return {
      ...request,
      ...(this.#padded.has(value) && { value: `${value}${this.#suffix}` }),
      ...(this.#padded.has(expected) && { expected: `${expected}${this.#suffix}` }),
    };
  }

  /** A value with a damaged padding stays as it is, so that the checks see a value that nobody wrote. */
  readonly #strip = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(this.#strip);
    return typeof value === 'string' && value.endsWith(this.#suffix) ? value.slice(0, -this.#suffix.length) : value;
  };
}
