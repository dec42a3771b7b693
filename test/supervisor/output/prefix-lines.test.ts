import * as fc from 'fast-check';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { prefixLines } from '../../../src/supervisor/output/line-format.ts';
import { Output } from '../../../src/supervisor/output/output.ts';
import { LinePrefixer } from '../../../src/supervisor/output/prefix-lines.ts';

const prefixer = LinePrefixer.create();

/** Returns what comes of the lines, or null if they are refused. */
function prefixed(lines: Buffer, prefix: string): Buffer | null {
  const pieces: Buffer[] = [];
  const isDone = prefixer?.prefix(lines, prefix, (piece) => pieces.push(Buffer.from(piece)));
  return isDone === true ? Buffer.concat(pieces) : null;
}

function expected(lines: Buffer, prefix: string): Buffer {
  return Buffer.from(prefixLines(lines, prefix), 'latin1');
}

afterEach(() => vi.unstubAllGlobals());

describe('lines with prefixes', () => {
  it('are the bytes that replacing each newline would give, whatever the lines', async () => {
    const lines = fc
      .array(fc.uint8Array({ maxLength: 40 }), { minLength: 1, maxLength: 60 })
      .map((all) => Buffer.concat(all.flatMap((one) => [Buffer.from(one), Buffer.of(10)])));
    const prefix = fc.string({ maxLength: 40 }).map((text) => Buffer.from(text).toString('latin1'));
    await fc.assert(
      fc.property(lines, prefix, (all, text) => {
        expect(prefixed(all, text)).toEqual(expected(all, text));
      }),
    );
  });

  it('come in several pieces if they are many, be they blank or long', () => {
    const prefix = '15:04:05 web | ';
    const long = Buffer.alloc(192 * 1024, 'x');
    long[long.length - 1] = 10;
    for (const lines of [Buffer.alloc(100_000, '\n'), Buffer.alloc(180_000, 'ab\n'), long])
      expect(prefixed(lines, prefix)?.equals(expected(lines, prefix))).toBe(true);
  });

  it('are refused if they are too long, or their prefix is', () => {
    expect(prefixed(Buffer.alloc(192 * 1024 + 1, '\n'), '')).toBeNull();
    expect(prefixed(Buffer.from('a\n'), 'p'.repeat(1025))).toBeNull();
  });

  it('come through strings where the system does not grant the addresses', async () => {
    class Memory {
      constructor() {
        throw new RangeError('WebAssembly.Memory(): could not allocate memory');
      }
    }
    vi.stubGlobal('WebAssembly', { Memory });
    const written: Buffer[] = [];
    const output = new Output((buffers, done) => {
      written.push(...buffers.map((bytes) => Buffer.from(bytes)));
      done(null);
    }, null);
    output.writeLines(Buffer.from('one\ntwo\n'), 'web | ');
    await output.flush(1_000);
    expect(Buffer.concat(written).toString()).toBe('web | one\nweb | two\n');
  });
});
