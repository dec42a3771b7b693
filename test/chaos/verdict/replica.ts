/** The state machine of the test store: one of each kind of data, by key. */
export interface Command {
  readonly op: string;
  readonly key: string;
  readonly value: string;
  readonly expected: string;
}

export type Outcome = string | number | boolean | null | readonly string[];

export class Replica {
  readonly #values = new Map<string, string | number>();
  readonly #lists = new Map<string, string[]>();
  #token = 0;

  apply({ op, key, value, expected }: Command): Outcome {
    const current = this.#values.get(key);
    const list = this.#lists.get(key) ?? [];
    this.#lists.set(key, list);
    switch (op) {
      case 'read':
        return current ?? null;
      case 'list':
        return [...list];
      case 'write':
        return this.#set(key, value);
      case 'cas':
        return current === expected && this.#set(key, value);
      case 'count':
        return this.#set(key, Number(current ?? 0) + 1);
      case 'push':
        return list.push(value);
      case 'remove':
        this.#lists.set(
          key,
          list.filter((element) => element !== value),
        );
        return true;
      case 'shift':
        return list.shift() ?? null;
      case 'lock':
        return current === undefined && this.#set(key, value);
      case 'fence':
        return current === undefined && this.#set(key, value) && ++this.#token;
      case 'unlock':
        return current === value && this.#values.delete(key);
      case 'forget':
        return this.#forget();
      default:
        throw new Error(`unknown operation ${op}`);
    }
  }

  #set(key: string, value: string | number): true {
    this.#values.set(key, value);
    return true;
  }

  /** Returns whether there was anything to lose. */
  #forget(): boolean {
    const hadData = this.#values.size + this.#token > 0 || [...this.#lists.values()].some(({ length }) => length > 0);
    this.#values.clear();
    this.#lists.clear();
    this.#token = 0;
    return hadData;
  }
}
