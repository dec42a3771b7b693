import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { displayWidth } from '../../../src/base/text/display-width.ts';
import { timeOfDay } from '../../../src/base/text/time-of-day.ts';
import { lineSpans, shownText } from '../../../src/ui/logs/line-text.ts';
import { lineRows, nameColumns, paintRow } from '../../../src/ui/logs/row-view.ts';
import { columnsFrom, matchesIn, paintRange, styledLine, wrapped } from '../../../src/ui/logs/styled-line.ts';
import { plainText, visibleWidth } from '../../../src/ui/terminal/ansi.ts';
import { themeOf } from '../../../src/ui/theme.ts';
import { cpuMsOf } from '../../support/machine/cpu-time.ts';

describe('the text of a line', () => {
  it('is the message and the fields of a zap line', () => {
    const line =
      '{"level":"warn","ts":"2026-11-22T06:47:44Z","logger":"raft","caller":"a.go:1","msg":"lost\\n\\u001b[2J","id":"8e9e","n":7,"list":["a",1],"text":"two words","error":"EOF"}';
    expect(shownText(line)).toBe('lost\\n\\u001b[2J id=8e9e n=7 list=["a",1] text="two words" error=EOF');
    expect(lineSpans(line, false).at(-1)).toMatchObject({ text: 'EOF', style: 'warn' });
    expect(lineSpans(line, true)).toEqual([{ text: line, style: 'text', sgr: '' }]);
  });

  it('includes a field that is nested 8,000 times, which used to close the dashboard', () => {
    // Whether JSON.stringify overflows the stack depends on the version of Node. If it does, the line is shown as it was written.
    const nested = `${'['.repeat(8_000)}${']'.repeat(8_000)}`;
    const line = `{"level":"info","msg":"x","a":${nested}}`;
    expect([line, `x a=${nested}`]).toContain(shownText(line));
  });

  it('keeps the colours of a process, and nothing else that it does to a terminal', () => {
    expect(lineSpans('a \x1b[1;32mgreen\x1b[44m both\x1b[0m off\x1b[0;31mred', false)).toEqual([
      { text: 'a ', style: 'text', sgr: '' },
      { text: 'green', style: 'text', sgr: '1;32' },
      { text: ' both', style: 'text', sgr: '1;32;44' },
      { text: ' off', style: 'text', sgr: '' },
      { text: 'red', style: 'text', sgr: '0;31' },
    ]);
    expect(shownText('\x1b[2J\x1b]0;title\x07\x9bA\u202eevil\x00')).toBe('\ufffdevil^@');
    expect(shownText('10 %\r20 %\r')).toBe('20 %');
  });

  it('has no control characters, whatever the line has', async () => {
    const nasty = fc.string({
      unit: fc.constantFrom(
        'a',
        '\x1b',
        '[',
        'm',
        '3',
        ';',
        ']',
        '\r',
        '\x07',
        '\0',
        '\t',
        '漢',
        '\ud800',
        '\u202e',
        '"',
        '{',
        '\\',
      ),
    });
    await fc.assert(
      fc.property(
        fc.oneof(
          nasty,
          nasty.map((text) => JSON.stringify({ level: 'info', msg: text, field: text })),
        ),
        (line) => {
          const text = styledLine(lineSpans(line, false)).text;
          // biome-ignore lint/suspicious/noControlCharactersInRegex: that there is none is the point.
          expect(text).not.toMatch(/[\0-\x1f\x7f-\x9f\u202e]|[\ud800-\udbff](?![\udc00-\udfff])/);
        },
      ),
    );
  });
});

describe('a line in rows', () => {
  it('has its tab stops where a terminal has them, across colours and wide characters', () => {
    const textOf = (line: string) => styledLine(lineSpans(line, true)).text;
    expect(textOf('\ta\tü\t漢\t12345678\t.')).toBe(
      `${' '.repeat(8)}a${' '.repeat(7)}ü${' '.repeat(7)}漢${' '.repeat(6)}12345678${' '.repeat(8)}.`,
    );
    expect(textOf('\x1b[1mab\x1b[0mc\t\x1b[31md\te')).toBe(`abc${' '.repeat(5)}d${' '.repeat(7)}e`);
  });

  it('is laid out at once with 8,000 tabs, which used to hold the dashboard for half a minute', () => {
    const cpuMs = cpuMsOf(() => {
      styledLine(lineSpans('ü\t'.repeat(8_000), true));
    });
    expect(cpuMs).toBeLessThan(2_000);
  });

  const text = fc.string({
    unit: fc.constantFrom('a', ' ', '漢', '\t', 'é', '\u0301', '\u{1f600}', '-'),
    maxLength: 60,
  });

  it('loses nothing when it is wrapped, and no row is too wide', async () => {
    await fc.assert(
      fc.property(text, fc.integer({ min: 2, max: 20 }), fc.integer({ min: 2, max: 20 }), (given, first, others) => {
        const line = styledLine(lineSpans(given, false));
        const rows = wrapped(line, first, others);
        expect(rows.map(({ from, to }) => line.text.slice(from, to)).join('')).toBe(line.text);
        for (const [at, { from, to }] of rows.entries()) {
          expect(displayWidth(line.text.slice(from, to))).toBeLessThanOrEqual(at === 0 ? first : others);
        }
      }),
    );
  });

  it('fits its columns however it is cut and moved', async () => {
    await fc.assert(
      fc.property(text, fc.integer({ min: 1, max: 130 }), fc.nat(70), fc.boolean(), (given, width, offset, wrap) => {
        const nameWidth = nameColumns(['etcd1', '数据库'], width);
        const options = { width, wrap, raw: false, offset: wrap ? 0 : offset, nameWidth, members: new Map() };
        const bytes = Buffer.from(given);
        const rows = lineRows(
          { timeMs: 0, name: '数据库', colourIndex: 1, stream: 'o', bytes, length: bytes.length },
          options,
        );
        for (const at of rows.ranges.keys()) {
          const row = paintRow(
            rows,
            at,
            options,
            { highlights: [], matches: true, selected: at === 0 },
            themeOf('dark'),
          );
          expect(visibleWidth(row)).toBeLessThanOrEqual(width);
        }
      }),
      { examples: [['a漢aa', 4, 1, false]] },
    );
  });

  it('shows at its time that a pattern matches where the line is cut off', () => {
    const dark = themeOf('dark');
    const bytes = Buffer.from(`${'a'.repeat(100)}needle${'a'.repeat(100)}`);
    const painted = (offset: number) => {
      const options = { width: 60, wrap: false, raw: false, offset, nameWidth: 0, members: new Map() };
      const facts = { timeMs: 0, name: 'web', colourIndex: 0, stream: 'o' as const, bytes, length: bytes.length };
      const rows = lineRows(facts, options);
      const highlights = matchesIn(rows.body, /needle/u, 'current-match');
      return paintRow(rows, 0, options, { highlights, matches: true, selected: false }, dark);
    };
    const time = timeOfDay(0);
    expect([0, 80, 160].map((offset) => painted(offset).startsWith(dark.paint('current-match', time)))).toEqual([
      true,
      false,
      true,
    ]);
    expect(painted(80)).toContain(dark.paint('current-match', 'needle'));
  });

  it('shows where a pattern matches, across colours', () => {
    const line = styledLine(lineSpans('ab\x1b[31mcd\x1b[0mef', false));
    const painted = paintRange(line, { from: 0, to: 6 }, matchesIn(line, /bc|f/u, 'match'), themeOf('dark'));
    const lit = (matched: string) => themeOf('dark').paint('match', matched);
    expect(painted).toBe(`a${lit('b')}${lit('c')}\x1b[31md\x1b[0me${lit('f')}`);
    expect(plainText(painted)).toBe('abcdef');
    expect(matchesIn(line, /x*/u, 'match')).toEqual([]);
    expect(columnsFrom(line, 2, 3)).toEqual({ to: 5, columns: 3 });
  });
});
