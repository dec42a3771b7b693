import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  containedText,
  linePrefix,
  prefixLines,
  prefixLinesForTerminal,
} from '../../../src/supervisor/output/line-format.ts';
import { eventRecord, lineRecords } from '../../../src/supervisor/output/ndjson-format.ts';
import { cpuMsOf } from '../../support/machine/cpu-time.ts';

const plain = { colour: false, timestamps: true, nameWidth: 4 };

function contained(line: string): string {
  return Buffer.from(prefixLinesForTerminal(Buffer.from(`${line}\n`), '| '), 'latin1').toString();
}

describe('a prefix', () => {
  it('is the time and the name, aligned right by what is seen', () => {
    expect(Buffer.from(linePrefix('ünï', 0, '15:04:05', plain), 'latin1').toString()).toBe('15:04:05  ünï | ');
    expect(linePrefix('web', 0, '15:04:05', { ...plain, timestamps: false })).toBe(' web | ');
  });
  it('has the colours of goreman, in its order', () => {
    const codes = [0, 1, 2, 3, 4, 5, 6].map((index) =>
      linePrefix('a', index, '', { ...plain, colour: true }).slice(2, 4),
    );
    expect(codes).toEqual(['32', '36', '35', '33', '34', '31', '32']);
    expect(linePrefix('a', 0, '15:04:05', { colour: true, timestamps: true, nameWidth: 1 })).toBe(
      '\x1b[32m15:04:05 a | \x1b[m',
    );
  });
});

describe('lines', () => {
  it('get the prefix as it is, also with a dollar in a name', () => {
    expect(prefixLines(Buffer.from('1\n2\n'), '$& $$ | ')).toBe('$& $$ | 1\n$& $$ | 2\n');
  });
  it('get their prefix, and keep every byte', async () => {
    await fc.assert(
      fc.property(fc.array(fc.uint8Array()), (parts) => {
        const lines = parts.map((part) => Buffer.from(part.map((byte) => (byte === 10 ? 11 : byte))));
        const block = Buffer.concat(lines.flatMap((line) => [line, Buffer.of(10)]));
        const expected = Buffer.concat(lines.flatMap((line) => [Buffer.from('ü| '), line, Buffer.of(10)]));
        if (lines.length > 0)
          expect(
            Buffer.from(prefixLines(block, Buffer.from('ü| ').toString('latin1')), 'latin1').equals(expected),
          ).toBe(true);
      }),
    );
  });
});

describe('records', () => {
  const head = { time: new Date(0), monotonicMs: 1.23456, process: 'w"eb' };
  const begin = '{"time":"1970-01-01T00:00:00.000Z","monotonicMs":1.235,"process":"w\\"eb"';

  it('hold each line of a block, and its bytes if they are no text', () => {
    const block = Buffer.concat([Buffer.from('a\n\n\ufffd\n'), Buffer.of(0xff, 0x0a)]);
    expect(lineRecords(block, head, 7, 'stderr').toString().trimEnd().split('\n')).toEqual([
      `${begin},"pid":7,"stream":"stderr","line":"a"}`,
      `${begin},"pid":7,"stream":"stderr","line":""}`,
      `${begin},"pid":7,"stream":"stderr","line":"\ufffd"}`,
      `${begin},"pid":7,"stream":"stderr","line":"\ufffd","base64":"/w=="}`,
    ]);
  });

  it('hold what happened, for people and for programs', () => {
    expect(eventRecord('exited with code 3', head, { type: 'exited', code: 3, signal: null }).toString()).toBe(
      `${begin},"event":"exited","code":3,"signal":null,"text":"exited with code 3"}\n`,
    );
  });
});

describe('on a terminal, a line', () => {
  it.each([
    ['plain text ünï\ttab', '| plain text ünï\ttab\n'],
    ['\x1b[31mred\x1b[0m \x1b[1mbold', '| \x1b[31mred\x1b[0m \x1b[1mbold\x1b[m\n'],
    ['clear\x1b[2Jx\x1b[H', '| clearx\n'],
    ['title\x1b]0;gone\x07x', '| titlex\n'],
    ['link \x1b]8;;http://x\x1b\\text', '| link text\n'],
    ['cut \x1b]0;never ends', '| cut \n'],
    ['bell\x07 nul\0', '| bell^G nul^@\n'],
    ['save\x1b7 reset\x1bc charset\x1b(0', '| save reset charset\n'],
    ['windows\r', '| windows\n'],
    ['1\r2\r', '| 1\x1b[m\r\x1b[K| 2\n'],
    ['half \x1b', '| half \n'],
    ['\x1b]0;title\rkept', '| \x1b[m\r\x1b[K| kept\n'],
    ['c1 \x9b2Jclear \x9d0;title\x9ctext\x85 \x90dcs\x07.', '| c1 clear text .\n'],
  ])('%j is contained', (line, shown) => {
    expect(contained(line)).toBe(shown);
    if (!line.includes('\r')) expect(`| ${containedText(line)}\n`).toBe(shown);
  });

  it.each([
    ['Name? Bob\b \b\b \b\b \bAnn', 'Name? Ann'],
    ['|\b/\b-', '-'],
    ['\x1b[1mx\x1b[0m\by', '\x1b[1m\x1b[0my\x1b[m'],
    ['\b\bx', 'x'],
  ])('%j is shown as it was corrected', (line, shown) => {
    expect(containedText(line).replace(/ +$/, '')).toBe(shown);
  });

  it('brings nothing but text, tabs, colours and its own returns there, whatever it holds', async () => {
    const controls = ['\x1b', '\x07', '\r', '\x9b', '\x9c', '\x9d', '\x18', '\x7f', '\0', '\t'];
    const unit = fc.constantFrom(...controls, ...'[]PX^_\\m1;J?h (0aü漢\u2028');
    // biome-ignore lint/suspicious/noControlCharactersInRegex: finding them is the point.
    const allowed = /\x1b\[[\d;:]*m|\r\x1b\[K\| |[^\0-\x08\x0a-\x1f\x7f-\x9f]/gu;
    await fc.assert(
      fc.property(fc.string({ unit, maxLength: 20 }), (line) => {
        expect(contained(line).replace(allowed, '')).toBe('\n');
        expect(containedText(line).replace(allowed, '')).toBe('');
      }),
      { numRuns: 1_000 },
    );
  });

  it.each(['\x1b]', '\r', '\x1b[', '\x1b[1', '\x9d', '\x1b]\u2028'])(
    'of 200,000 × %j and a return takes no time',
    (piece) => {
      const line = `${piece.repeat(200_000)}\rx`;
      const cpuMs = cpuMsOf(() => {
        contained(line);
        containedText(line);
        containedText(`${line}\r`);
      });
      expect(cpuMs).toBeLessThan(2_000); // a regular expression would take minutes
    },
  );
});
