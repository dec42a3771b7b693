import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type Http1Listener, Http1Parser } from '../../../src/base/http/http1-parser.ts';

/** Parses a text in pieces of these sizes, in turn. The memory of each piece is overwritten afterwards, as a socket does it. */
function parse(text: string, sizes: readonly number[] = [text.length]) {
  const seen = { status: 0, version: '', bodies: [] as Buffer[], ends: 0 };
  const listener: Http1Listener = {
    head: ({ status, headers }) => Object.assign(seen, { status, version: headers.get('x-server-version') ?? '' }),
    body: (bytes, start, end) => seen.bodies.push(Buffer.from(bytes.subarray(start, end))),
    end() {
      seen.ends++;
      parser.close();
    },
  };
  const parser = new Http1Parser('response', listener, 16_384);
  const memory = Buffer.alloc(text.length + 8);
  for (let at = 0, i = 0; at < text.length; i++) {
    const length = memory.write(text.slice(at, at + (sizes[i % sizes.length] ?? 1)), 'latin1');
    parser.push(memory, length);
    memory.fill('1\r\n');
    at += length;
  }
  const { bodies, ...rest } = seen;
  return { ...rest, body: Buffer.concat(bodies).toString('latin1'), mayEnd: parser.mayEnd };
}

const chunked = 'HTTP/1.1 200 OK\r\nX-Server-Version: 3.6.5\r\nTransfer-Encoding: chunked\r\n\r\n';
const sizes = fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 1 });

describe('a response', () => {
  it('has the same body however its chunks are written and cut', async () => {
    const data = fc.string({ unit: fc.constantFrom('a', '0', '\r', '\n', 'ÿ'), minLength: 1, maxLength: 300 });
    const chunk = fc.record({ data, zeros: fc.nat(7), isUpper: fc.boolean(), rest: fc.constantFrom('', ';a=b', ' ') });
    await fc.assert(
      fc.property(fc.array(chunk), sizes, fc.boolean(), (chunks, cuts, ends) => {
        const written = chunks.map(({ data, zeros, isUpper, rest }) => {
          const size = '0'.repeat(zeros) + data.length.toString(16);
          return `${isUpper ? size.toUpperCase() : size}${rest}\r\n${data}\r\n`;
        });
        const body = chunks.map(({ data }) => data).join('');
        expect(parse(`${chunked}${written.join('')}${ends ? '0\r\n\r\n1\r\nx' : ''}`, cuts)).toEqual({
          ...{ status: 200, version: '3.6.5', body },
          ...{ ends: ends ? 1 : 0, mayEnd: false },
        });
      }),
    );
  });

  it.each([
    ['a length', 'Content-Length: 4\r\n\r\ngone and more', { body: 'gone', ends: 1, mayEnd: false }],
    ['no body', 'content-length:0\r\n\r\n', { body: '', ends: 1, mayEnd: false }],
    ['no length', 'A: b\r\n\r\ngone', { body: 'gone', ends: 0, mayEnd: true }],
  ])('may be a refusal with %s', (_, rest, expected) => {
    for (const size of [1, 1000])
      expect(parse(`HTTP/1.1 410 Gone\r\n${rest}`, [size])).toMatchObject({ status: 410, ...expected });
  });

  it.each([
    ['SSH-2.0\r\n\r\n', 'malformed HTTP response "SSH-2.0"'],
    ['a'.repeat(20_000), 'too many headers'],
    [`${chunked}\r\n`, 'invalid byte in chunk length'],
    [`${chunked}${'f'.repeat(16)}\r\n`, 'invalid byte in chunk length'],
    [`${chunked}1;${'x'.repeat(20_000)}`, 'chunk line too long'],
    [`${chunked}1\r\nab\r\n`, 'malformed chunked encoding'],
  ])('is refused if it is none: %#', (text, error) => {
    expect(() => parse(text)).toThrow(error);
  });
});
