/** Turns the nodes of a YAML document into values for programs, including aliases and merged maps. */
import { type Alias, isAlias, isMap, isScalar, isSeq, type Node, type Pair, type Scalar } from 'yaml';
import { err, ok, type Result } from '../result.ts';
import { findUndecoded } from '../text/decode-text.ts';

/** The most values that aliases may repeat. Each repetition counts. */
const repeatedMax = 100_000;

export interface YamlProblem {
  /** The position in the text, in characters. */
  readonly offset: number;
  readonly message: string;
  readonly hint?: string;
}

/** Converts a scalar. `path` holds the keys above it, and is mutated after the call. */
export type ReadScalar = (scalar: Scalar, path: readonly PropertyKey[]) => unknown;

/** An error that is thrown and caught only in this file. */
class Unreadable extends Error {
  readonly problem: YamlProblem;

  constructor(node: unknown, message: string, hint?: string) {
    super(message);
    const offset = (node as Node | null)?.range?.[0] ?? 0; // keys and values of a parsed document are nodes or null
    this.problem = { offset, message, ...(hint !== undefined && { hint }) };
  }
}

export class ValueReader {
  readonly #targets: ReadonlyMap<unknown, Node>;
  readonly #lenient: boolean;
  readonly #readScalar: ReadScalar;
  readonly #path: PropertyKey[] = [];
  /** The lists and maps that are being read at the moment. */
  readonly #open = new Set<unknown>();
  /** How many aliases lead to what is being read. */
  #aliases = 0;
  #repeated = 0;

  /** `targets` are the nodes that aliases stand for. Unless `lenient` is true, equal keys in a map are an error. */
  constructor(targets: ReadonlyMap<unknown, Node>, lenient: boolean, readScalar: ReadScalar) {
    this.#targets = targets;
    this.#lenient = lenient;
    this.#readScalar = readScalar;
  }

  read(contents: Node | null): Result<unknown, YamlProblem> {
    try {
      return ok(this.#value(contents));
    } catch (error) {
      if (error instanceof Unreadable) return err(error.problem);
      throw error;
    }
  }

  #value(node: unknown): unknown {
    this.#count(node);
    if (isAlias(node)) return this.#behind(node, (target) => this.#value(target));
    if (isScalar(node)) return this.#readScalar(decoded(node), this.#path);
    if (!isMap(node) && !isSeq(node)) return null;
    this.#open.add(node);
    const value = isSeq(node) ? node.items.map((item, at) => this.#valueAt(at, item)) : this.#object(node.items);
    this.#open.delete(node);
    return value;
  }

  #count(node: unknown): void {
    if (this.#aliases === 0 || ++this.#repeated <= repeatedMax) return;
    throw new Unreadable(node, `aliases repeat more than ${repeatedMax} values`, 'use fewer nested aliases');
  }

  #valueAt(key: PropertyKey, node: unknown): unknown {
    this.#path.push(key);
    const value = this.#value(node);
    this.#path.pop();
    return value;
  }

  #object(pairs: readonly Pair[]): Record<string, unknown> {
    const entries = new Map<string, unknown>();
    this.#addPairs(pairs, entries, false);
    return Object.fromEntries(entries);
  }

  /** Adds pairs to a map. Merged ones do not replace what is there. */
  #addPairs(pairs: readonly Pair[], entries: Map<string, unknown>, merged: boolean): void {
    const written = new Set<string>();
    for (const { key, value } of pairs) {
      this.#count(key);
      if (isScalar(key)) decoded(key);
      const name = keyText(key);
      if (isScalar(key) && key.type === 'PLAIN' && name === '<<') this.#merge(value, entries);
      else if (written.has(name) && !this.#lenient)
        throw new Unreadable(key, `duplicate key ${name}`, 'merge the two entries');
      else if (!merged || !entries.has(name)) entries.set(name, this.#valueAt(name, value));
      written.add(name);
    }
  }

  #merge(node: unknown, entries: Map<string, unknown>): void {
    if (isAlias(node)) this.#behind(node, (target) => this.#merge(target, entries));
    else if (isMap(node)) {
      this.#open.add(node);
      this.#addPairs(node.items, entries, true);
      this.#open.delete(node);
    } else if (isSeq(node)) for (const item of node.items) this.#merge(item, entries);
    else throw new Unreadable(node, '<< takes a map, or a list of them', 'name one, as in <<: *name');
  }

  #behind<T>(alias: Alias, read: (target: Node) => T): T {
    const target = this.#targets.get(alias);
    if (target === undefined)
      throw new Unreadable(alias, `unknown alias: define &${alias.source} before its first use`);
    if (this.#open.has(target)) throw new Unreadable(alias, `*${alias.source} would contain itself`);
    this.#aliases++;
    const value = read(target);
    this.#aliases--;
    return value;
  }
}

/** Returns a key as it is written: 007 is not 7. */
export function keyText(key: unknown): string {
  return isScalar(key) ? (key.source ?? String(key.value)) : String(key);
}

function decoded(scalar: Scalar): Scalar {
  const undecoded = findUndecoded(scalar.source ?? '');
  if (undecoded !== null) throw new Unreadable(scalar, undecoded.message, undecoded.hint);
  return scalar;
}
