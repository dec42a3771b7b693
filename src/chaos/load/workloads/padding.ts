/** Makes chosen values longer on their way to the store, and short again on their way back, so that the history stays small. Pure. */

import { seededRandom } from '../../../base/algorithms/prng.ts';
import type { Random } from '../../../base/ports.ts';
import type { Request } from '../../history/workloads/history.ts';
import type { WriteOptions } from '../chosen-writes.ts';
import type { StoreNode } from './plan.ts';

/**
 * The most characters that are added to the awaited writes of a run. Those stay in the store, and a set with one key
 * returns all of them in each response, which may have 8 MiB.
 */
export const awaitedPaddingMax = 4 * 1024 * 1024;
const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789';

export class Padding {
  readonly #length: number;
  readonly #plain: string;
  readonly #random: Random;
  /** The padding of each marked value. */
  readonly #suffixes = new Map<unknown, string>();
  #awaitedLength = 0;

  /** `length` is the number of characters that a padded value gets. 0 pads nothing. */
  constructor(length: number, seed: number) {
    this.#length = length;
    this.#plain = 'x'.repeat(length);
    this.#random = seededRandom(seed);
  }

  /** If these options ask for padding, the value of the request is from now on padded wherever it is sent. */
  mark(request: Request, { isBurst, values }: Pick<WriteOptions, 'isBurst' | 'values'>): Request {
    const isRandom = values?.hasRandomPadding === true;
    const isPadded = isBurst || (isRandom && this.#awaitedLength + this.#length <= awaitedPaddingMax);
    if (this.#length === 0 || !isPadded) return request;

    if (!isBurst) this.#awaitedLength += this.#length;
    this.#suffixes.set(request.value, isRandom ? this.#randomText() : this.#plain);
    return request;
  }

  around(node: StoreNode): StoreNode {
    if (this.#length === 0) return node;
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

  /** Each value gets a text of its own, because a store that compresses a batch would remove repetitions. */
  #randomText(): string {
    const codes = new Uint8Array(this.#length).map(() => alphabet.charCodeAt(this.#random.below(alphabet.length)));
    return new TextDecoder().decode(codes);
  }

  #pad(request: Request): Request {
    const { value, expected } = request;
    return {
      ...request,
      ...(this.#suffixes.has(value) && { value: `${value}${this.#suffixes.get(value)}` }),
      ...(this.#suffixes.has(expected) && { expected: `${expected}${this.#suffixes.get(expected)}` }),
    };
  }

  /** A value with a damaged padding stays as it is, so that the checks see a value that nobody wrote. */
  readonly #strip = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(this.#strip);
    if (typeof value !== 'string') return value;

    const plain = value.slice(0, -this.#length);
    return this.#suffixes.get(plain) === value.slice(-this.#length) ? plain : value;
  };
}
