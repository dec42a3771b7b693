import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { InputParser, type ParsedEvent } from '../../../src/ui/input/parser.ts';
import { typedText } from '../../../src/ui/input/typed-text.ts';

function keysOf(text: string): string[] {
  const parser = new InputParser();
  return [...parser.feed(text), ...parser.flush()].map((event) => (event.type === 'key' ? event.key : event.type));
}

describe('keys', () => {
  it.each([
    ['a', 'a'],
    ['A', 'A'],
    ['é', 'é'],
    [' ', 'space'],
    ['\r', 'enter'],
    ['\n', 'enter'],
    ['\t', 'tab'],
    ['\x7f', 'backspace'],
    ['\x03', 'ctrl-c'],
    ['\x10', 'ctrl-p'],
    ['\x1b', 'escape'],
    ['\x1b[A', 'up'],
    ['\x1bOA', 'up'],
    ['\x1b[1;5C', 'ctrl-right'],
    ['\x1b[1;4D', 'alt-shift-left'],
    ['\x1b[Z', 'shift-tab'],
    ['\x1b[H', 'home'],
    ['\x1b[4~', 'end'],
    ['\x1b[5~', 'page-up'],
    ['\x1bOP', 'f1'],
    ['\x1b[24~', 'f12'],
    ['\x1b[[A', 'f1'],
    ['\x1b[[E', 'f5'],
    ['\x1bx', 'alt-x'],
  ])('%j is %s', (text, key) => {
    expect(keysOf(text)).toEqual([key]);
  });

  it('of one chunk come in order', () => {
    expect(keysOf('k\x1b[B\x1b[Bq')).toEqual(['k', 'down', 'down', 'q']);
  });

  it('an escape key is told from a sequence by what follows it', () => {
    const parser = new InputParser();
    expect(parser.feed('\x1b')).toEqual([]);
    expect(parser.undecided).toBe(true);
    expect(parser.feed('[A')).toEqual([{ type: 'key', key: 'up', text: '', sequence: '\x1b[A' }]);
    expect(parser.undecided).toBe(false);
    parser.feed('\x1b');
    expect(parser.flush()).toEqual([{ type: 'key', key: 'escape', text: '', sequence: '\x1b' }]);
  });

  it('reports that nobody asked for are dropped', () => {
    expect(keysOf('\x1b[?1;2c\x1b[I\x1b[10;20Rx')).toEqual(['x']);
  });
});

describe('mouse reports', () => {
  const mouse = (text: string) => new InputParser().feed(text)[0];
  it.each([
    ['\x1b[<0;10;5M', { action: 'press', button: 'left', row: 4, column: 9 }],
    ['\x1b[<0;10;5m', { action: 'release', button: 'left', row: 4, column: 9 }],
    ['\x1b[<32;1;1M', { action: 'drag', button: 'left', row: 0, column: 0 }],
    ['\x1b[<2;300;200M', { action: 'press', button: 'right', row: 199, column: 299 }],
    ['\x1b[<64;3;4M', { action: 'wheel-up', button: 'none', row: 3, column: 2 }],
    ['\x1b[<65;3;4M', { action: 'wheel-down', button: 'none', row: 3, column: 2 }],
  ])('%j', (text, event) => {
    expect(mouse(text)).toEqual({ type: 'mouse', ...event });
  });

  it.each([
    ['\x1b[M K*', { action: 'press', button: 'left', row: 9, column: 42 }],
    ['\x1b[M#K*', { action: 'release', button: 'none', row: 9, column: 42 }],
    ['\x1b[M@K*', { action: 'drag', button: 'left', row: 9, column: 42 }],
    ['\x1b[M`K*', { action: 'wheel-up', button: 'none', row: 9, column: 42 }],
  ])('%j, from a terminal without SGR reports, types nothing', (text, event) => {
    expect(new InputParser().feed(text)).toEqual([{ type: 'mouse', ...event }]);
  });

  it('of the old form are dropped where the position is no text, and where their end is missing', () => {
    expect(keysOf('\x1b[M \ufffdKx')).toEqual(['x']);
    expect(keysOf('\x1b[M K')).toEqual([]);
  });
});

describe('paste', () => {
  it('is one event, whatever is in it', () => {
    const parser = new InputParser();
    expect(parser.feed('\x1b[200~q\x1b[Ak\r\n\x1b[201~x')).toEqual([
      { type: 'paste', text: 'q\x1b[Ak\r\n' },
      { type: 'key', key: 'x', text: 'x', sequence: 'x' },
    ]);
  });

  it('is cut off at 64 KiB', () => {
    const [event] = new InputParser().feed(`\x1b[200~${'x'.repeat(70_000)}\x1b[201~`);
    expect(event?.type === 'paste' ? event.text.length : 0).toBe(64 * 1024);
  });

  it('comes whole, in pieces, while it goes to a process', () => {
    const parser = new InputParser();
    parser.passesPieces = true;
    const sent = `${'select 1;\r\n'.repeat(20_000)}\x1b[A`;
    const text = `\x1b[200~${sent}\x1b[201~`;
    const pieces: string[] = [];
    for (let at = 0; at < text.length; at += 9_973) {
      for (const event of parser.feed(text.slice(at, at + 9_973))) {
        if (event.type === 'paste') pieces.push(typedText(event));
      }
    }
    expect(pieces.length).toBeGreaterThan(10);
    expect(pieces.join('')).toBe(sent.replaceAll('\r\n', '\r'));
  });
});

it('gives the same events however the bytes are cut into chunks', async () => {
  const piece = fc.constantFrom(
    'a',
    'é',
    ' ',
    '\x1b[A',
    '\x1b[1;5C',
    '\x1b[<0;1;2M',
    '\x1b[M K*',
    '\x1b[200~x\x1b[y\x1b[201~',
    '\x1bOP',
    '\r',
    '\x03',
  );
  await fc.assert(
    fc.property(
      fc.array(piece, { maxLength: 20 }),
      fc.iterator(fc.integer({ min: 1, max: 5 }), { minLength: Number.POSITIVE_INFINITY }),
      (pieces, sizes) => {
        const text = pieces.join('');
        const whole = new InputParser().feed(text);
        const parser = new InputParser();
        const events: ParsedEvent[] = [];
        let at = 0;
        for (const size of sizes) {
          if (at >= text.length) break;
          events.push(...parser.feed(text.slice(at, at + size)));
          at += size;
        }
        expect(events).toEqual(whole);
      },
    ),
  );
});

it.each([
  ['\x1b]11;rgb:ffff/ffff/ffff\x1b\\', true],
  ['\x1b]11;rgb:fdf6/f6e3/e300\x07', true],
  ['\x1b]11;rgb:1e/1e/2e\x07', false],
  ['\x1b]11;rgba:0000/0000/0000/ffff\x07', false],
])('%j says whether the background is light', (report, isLight) => {
  expect(new InputParser().feed(report)).toEqual([{ type: 'background', isLight }]);
});

it('a report that comes in pieces types nothing, and Alt-] is still a key', () => {
  const parser = new InputParser();
  expect(parser.feed('\x1b]')).toEqual([]);
  expect(parser.feed('11;rgb:ffff/ffff/ffff')).toEqual([]);
  expect(parser.feed('\x07k').map((event) => event.type)).toEqual(['background', 'key']);
  parser.feed('\x1b]');
  expect(parser.flush()).toMatchObject([{ key: 'alt-]' }]);
});
