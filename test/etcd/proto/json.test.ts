import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { finish } from '../../../src/base/async/work.ts';
import { err, ok } from '../../../src/base/result.ts';
import { authUserGetRequest } from '../../../src/etcd/proto/etcdserverpb-auth.ts';
import { putRequest, type TxnRequestMessage, txnRequest } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { messageDepthMax, readJson } from '../../../src/etcd/proto/json.ts';
import { JsonPrinter, quoteForHtml } from '../../../src/etcd/proto/json-printer.ts';
import { type JsonText, JsonValues } from '../../../src/etcd/proto/json-values.ts';
import { methods } from '../../../src/etcd/proto/methods.ts';
import type { AnyMessageCodec } from '../../../src/etcd/proto/table.ts';
import { printEncoded } from '../../support/member/print-encoded.ts';
import { sweep } from '../../support/sweep.ts';
import { arbitraryMessage } from './arbitrary-message.ts';

interface Golden {
  readonly message: string;
  /** One character per octet. */
  readonly input: string;
  readonly values: readonly ({ readonly bytes: string; readonly json: string } | { readonly error: string })[];
}

/** What etcd 3.6.5's libraries make of each input: protojson with the options of etcd's gateway. */
const goldens: readonly Golden[] = JSON.parse(
  readFileSync(new URL('../../testdata/etcd/json.json', import.meta.url), 'utf8'),
);

const tables = new Map<string, AnyMessageCodec>(
  Object.values(methods).flatMap(({ request, response }) => [
    [request.name, request],
    [response.name, response],
  ]),
);

const bytesMax = 1 << 20;

/** Reads all values of a stream that arrives in chunks. Returns their texts, and the error that ends it. */
function valuesOf(input: Uint8Array, chunkBytes: number, limit = bytesMax): (JsonText | string)[] {
  const stream = new JsonValues(limit);
  const values: (JsonText | string)[] = [];
  let from = 0;
  for (;;) {
    const next = finish(stream.next());
    if (next.type === 'value') values.push(Buffer.from(next.text) as Uint8Array as JsonText);
    else if (next.type === 'end') return values;
    else if (next.type !== 'incomplete') return [...values, next.type === 'malformed' ? next.error : next.type];
    else if (from >= input.length) stream.finish();
    else stream.push(input.subarray(from, from + chunkBytes));
    if (next.type === 'incomplete') from += chunkBytes;
  }
}

function only(input: string): JsonText {
  const [text] = valuesOf(Buffer.from(input), bytesMax);
  if (text === undefined || typeof text === 'string') throw new Error(`not one value: ${input}`);
  return text;
}

describe('JSON is read as etcd reads it', () => {
  for (const { message, input, values } of goldens) {
    it(`${message} ${JSON.stringify(input)}`, () => {
      const table = tables.get(message);
      if (table === undefined) throw new Error(`no table ${message}`);
      const seen = valuesOf(Buffer.from(input, 'latin1'), 3).map((text) => {
        if (typeof text === 'string') return { error: text };
        const read = finish(readJson(table, text));
        if (!read.ok) return { error: read.error };
        // Go writes the fields in the order of their numbers.
        const bytes = table.encode(table.decode(read.value));
        expect(read.value).toHaveLength(bytes.length);
        return { bytes: bytes.toString('hex'), json: printEncoded(table, bytes) };
      });
      expect(seen).toEqual(values);
    });
  }
});

describe('every message', () => {
  it('reads back from its JSON as it was', async () => {
    for (const table of tables.values())
      await fc.assert(
        fc.property(arbitraryMessage(table), (value) => {
          const read = finish(readJson(table, only(printEncoded(table, table.encode(value)))));
          expect(read.ok && read.value.toString('hex')).toBe(table.encode(value).toString('hex'));
        }),
        { numRuns: 10 },
      );
  });
});

describe('a stream of values', () => {
  const text = fc.json({ stringUnit: 'binary' }).map((json) => Buffer.from(json));

  it('is cut in the same places, however it arrives', async () => {
    await fc.assert(
      fc.property(fc.array(text, { maxLength: 4 }), fc.integer({ min: 1, max: 9 }), (texts, chunkBytes) => {
        const values = valuesOf(Buffer.concat(texts.flatMap((one) => [one, Buffer.from(' \n')])), chunkBytes);
        expect(values.map(String)).toEqual(texts.map(String));
      }),
    );
  });

  it('has an error exactly where JSON.parse sees one', async () => {
    const damaged = fc
      .tuple(text, fc.nat(), fc.constantFrom(...'{}[]",:\\01.e-tu \n'))
      .map(([bytes, at, character]) => {
        bytes[at % bytes.length] = character.charCodeAt(0);
        return bytes;
      });
    await fc.assert(
      fc.property(damaged, (bytes) => {
        const values = valuesOf(Buffer.from(`[${bytes}]`), 5);
        expect(values.every((value) => typeof value !== 'string')).toBe(isJson(`[${bytes}]`));
      }),
      { numRuns: sweep(500) },
    );
  });

  it('refuses a value above the limit before all of it is there', () => {
    expect(valuesOf(Buffer.from('[1,2]'), 1, 5)).toHaveLength(1);
    expect(valuesOf(Buffer.from('[1,23]'), 1, 5)).toEqual(['tooLarge']);
    expect(valuesOf(Buffer.from('[1,23]'), 6, 5)).toEqual(['tooLarge']);
    expect(valuesOf(Buffer.from(' '.repeat(99)), 7, 5)).toEqual([]);
  });

  it('nests as deep as in etcd', () => {
    expect(valuesOf(Buffer.from('['.repeat(10_000) + ']'.repeat(10_000)), 999)).toHaveLength(1);
    expect(valuesOf(Buffer.from('['.repeat(10_001)), 999)).toEqual(["invalid character '[' exceeded max depth"]);
  });
});

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Returns a transaction within `depth` others. */
function nestedTxn(depth: number): string {
  return `${'{"success":[{"request_txn":'.repeat(depth)}{}${'}]}'.repeat(depth)}`;
}

describe('nested transactions', () => {
  it('are read, encoded and printed at the deepest level that is allowed', () => {
    const input = nestedTxn(messageDepthMax / 2 - 1);
    const read = finish(readJson(txnRequest, only(input)));
    expect(read.ok && printEncoded(txnRequest, read.value)).toBe(input);
  });

  it('are measured once and written once, whatever their depth', () => {
    let reads = 0;
    const bottom = {
      ...txnRequest.create(),
      get success() {
        reads++;
        return [];
      },
    };
    const none = { requestRange: null, requestPut: null, requestDeleteRange: null };
    let txn: TxnRequestMessage = bottom;
    for (let level = 0; level < 50; level++) txn = txnRequest.create({ success: [{ ...none, requestTxn: txn }] });
    txnRequest.encode(txn);
    expect(reads).toBe(2);
  });

  it('are refused below that like those with too many operations, not by a stack overflow', () => {
    const refusal = { ok: false, error: 'etcdserver: too many operations in txn request' };
    expect(finish(readJson(txnRequest, only(nestedTxn(messageDepthMax / 2))))).toEqual(refusal);
    expect(finish(readJson(txnRequest, only(nestedTxn(3300))))).toEqual(refusal);
  });
});

describe('a long text', () => {
  const read = (table: AnyMessageCodec, json: string) => finish(readJson(table, only(json)));

  it('is read alike wherever a step ends', () => {
    for (let length = 4060; length < 4100; length++) {
      const json = `{"name":"${'a'.repeat(length)}é\\ud83d\\ude00😀\\n\\\\\\u00e9"}`;
      expect(read(authUserGetRequest, json)).toEqual(ok(authUserGetRequest.encode(JSON.parse(json))));
    }
    for (let length = 12_280; length < 12_295; length++) {
      const value = Buffer.alloc(length, length);
      const json = JSON.stringify({ value: `\r\n\r\n${value.toString('base64')}` });
      expect(read(putRequest, json)).toEqual(ok(putRequest.encode(putRequest.create({ value }))));
    }
  });

  it('has its errors at their lines and columns, and shows only the start of a token', () => {
    const text = `proto: (line 9001:9007): invalid value for bytes field key: "${'!'.repeat(65_535)}...`;
    const json = `{${'\n'.repeat(9000)}${' '.repeat(9000)}"key":"${'!'.repeat(70_000)}"}`;
    expect(read(putRequest, json)).toEqual(err(text));
  });

  it('is refused as soon as it has too many operations', () => {
    const json = only('{"compare":[{}],"success":[{},{"request_txn":{"failure":[{}]}}]}');
    expect(finish(readJson(txnRequest, json, 4)).ok).toBe(true);
    expect(finish(readJson(txnRequest, json, 3))).toEqual(err('etcdserver: too many operations in txn request'));
  });
});

describe('a printer', () => {
  it('gives a large message in pieces', () => {
    const put = `{"request_put":{"value":"${'AAAA'.repeat(10)}"}}`;
    const input = `{"success":[${Array(5000).fill(put).join()}]}`;
    const read = finish(readJson(txnRequest, only(input)));
    const printer = new JsonPrinter(txnRequest, read.ok ? read.value : Buffer.alloc(0));
    const pieces: string[] = [];
    for (let piece = printer.next(); piece !== null; piece = printer.next()) pieces.push(piece);
    expect(pieces.length).toBeGreaterThan(5);
    expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThan(40_000);
    expect(pieces.join('')).toBe(input);
  });

  it('can make strings safe for HTML', () => {
    expect(quoteForHtml('<a&b>\u2028"')).toBe('"\\u003ca\\u0026b\\u003e\\u2028\\""');
  });
});
