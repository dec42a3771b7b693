/**
 * Reads messages from JSON as Go's protojson does with etcd's options: unknown fields and unknown names of enums are ignored. Clients of the
 * gateway see the errors, so the texts are Go's, too. Each field is encoded as it is read, so a million of them need no million objects.
 */

import type { Work } from '../../base/async/work.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { clamp } from './go-rules.ts';
import { bytesOf, integerOf } from './json-scalars.ts';
import { JsonError, JsonTokens, type Token } from './json-tokens.ts';
import type { JsonText } from './json-values.ts';
import { MessageBuilder } from './message-builder.ts';
import type { AnyMessageCodec, Row } from './table.ts';

/**
 * The deepest nesting of messages. Only transactions nest, and etcd refuses those that are deeper than --max-txn-ops, which is 128 unless it
 * was changed. Two messages make one level.
 */
export const messageDepthMax = 1000;

const tooManyOps = 'etcdserver: too many operations in txn request';

/**
 * Returns the encoded message, with its fields in the order of the text, or the error in the words of Go. `opsMax` limits the messages in
 * lists. Among requests, only transactions have those.
 */
export function* readJson(
  table: AnyMessageCodec,
  text: JsonText,
  opsMax = Number.POSITIVE_INFINITY,
): Work<Result<Buffer, string>> {
  const tokens = new JsonTokens(text);
  const builder = new MessageBuilder();
  try {
    yield* new JsonReader(tokens, builder, opsMax).message(table, yield* tokens.next());
    return ok(yield* builder.finish());
  } catch (error) {
    if (error instanceof JsonError) return err(yield* tokens.explain(error));
    throw error;
  }
}

/** Each method gets the first token of its value, and reads the others. */
class JsonReader {
  readonly #tokens: JsonTokens;
  readonly #builder: MessageBuilder;
  #depth = 0;
  #opsLeft: number;

  constructor(tokens: JsonTokens, builder: MessageBuilder, opsMax: number) {
    this.#opsLeft = opsMax;
    this.#tokens = tokens;
    this.#builder = builder;
  }

  *message(table: AnyMessageCodec, first: Token): Work<void> {
    const tokens = this.#tokens;
    if (++this.#depth > messageDepthMax) throw new JsonError(tooManyOps);
    this.#expect('{', first);
    const seen: string[] = [];
    for (let name = yield* tokens.next(); name.kind !== '}'; name = yield* tokens.next()) {
      const row = rowNamed(table, name.text);
      if (row === undefined) {
        yield* this.#skip();
        continue;
      }
      if (seen.includes(row.property)) throw new JsonError(`duplicate field ${tokens.source(name)}`, name.start);
      seen.push(row.property);
      const value = yield* tokens.next();
      if (value.kind === 'null') continue;
      const { oneof, cardinality } = row.field;
      if (oneof !== undefined) {
        // Only messages of etcdserverpb have oneofs.
        const group = `etcdserverpb.${table.name}.${oneof}`;
        if (seen.includes(group))
          throw new JsonError(`error parsing ${tokens.source(name)}, oneof ${group} is already set`, name.start);
        seen.push(group);
      }
      yield* cardinality === 'repeated' || cardinality === 'packed' ? this.#list(row, value) : this.#value(row, value);
    }
    this.#depth--;
  }

  *#list(row: Row, first: Token): Work<void> {
    this.#expect('[', first);
    const { field } = row;
    /** A packed list begins with its first element, because an empty one is left out. */
    let opened: number | null = null;
    for (let token = yield* this.#tokens.next(); token.kind !== ']'; token = yield* this.#tokens.next()) {
      if (field.cardinality !== 'packed') {
        yield* this.#value(row, token);
        continue;
      }
      const value = yield* this.#scalar(row, token);
      if (value === undefined) continue;
      opened ??= this.#builder.open(field);
      this.#builder.add(field.codec, value);
    }
    if (opened !== null) this.#builder.close(opened);
  }

  *#value(row: Row, first: Token): Work<void> {
    const { field } = row;
    if (field.codec.message !== undefined) {
      if (field.cardinality === 'repeated' && --this.#opsLeft < 0) throw new JsonError(tooManyOps);
      const opened = this.#builder.open(field);
      yield* this.message(field.codec.message(), first);
      this.#builder.close(opened);
      return;
    }
    const value = yield* this.#scalar(row, first);
    if (value !== undefined) this.#builder.add(field, field.cardinality === 'repeated' ? [value] : value);
  }

  /** Returns undefined for an unknown name of an enum. */
  *#scalar(row: Row, token: Token): Work<unknown> {
    const { kind, names, zero } = row.field.codec;
    if (token.kind === 'string' && names !== undefined) {
      const number = names.indexOf(token.text);
      return number < 0 ? undefined : number;
    }
    const value = kind === 'bytes' && token.kind === 'string' ? yield* bytesOf(token.text) : scalarOf(token, kind);
    if (value === undefined)
      throw new JsonError(
        `invalid value for ${kind} field ${row.jsonName}: ${this.#tokens.source(token)}`,
        token.start,
      );
    return typeof value === 'bigint' && typeof zero === 'number' ? clamp(value) : value;
  }

  /** Skips the next value, which may nest as deep as the syntax allows. Its strings are checked all the same. */
  *#skip(): Work<void> {
    let open = 0;
    do {
      const { kind } = yield* this.#tokens.next();
      if (kind === '{' || kind === '[') open++;
      else if (kind === '}' || kind === ']') open--;
    } while (open > 0);
  }

  #expect(bracket: '{' | '[', token: Token): void {
    if (token.kind !== bracket)
      throw new JsonError(`unexpected token ${this.#tokens.source(token)}`, token.start, 'syntax');
  }
}

function rowNamed(table: AnyMessageCodec, name: string): Row | undefined {
  return table.rows.find((row) => row.jsonName === name || row.field.name === name);
}

/** Returns undefined if the token is no value of this kind. */
function scalarOf(token: Token, kind: string): boolean | string | bigint | undefined {
  if (kind === 'bool') return token.kind === 'true' || (token.kind === 'false' ? false : undefined);
  const isString = token.kind === 'string';
  if (kind === 'string') return isString ? token.text : undefined;
  return isString || token.kind === 'number' ? integerOf(token.text, kind) : undefined;
}
