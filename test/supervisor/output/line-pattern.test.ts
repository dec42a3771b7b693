import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { LinePattern } from '../../../src/supervisor/output/line-pattern.ts';

const patternOf = (source: string) => new LinePattern(new RegExp(source, 'u'));
const hard = `${'a'.repeat(60)}!`;

describe("a user's pattern", () => {
  it('finds what the regular expression finds, however often it is used', () => {
    const lines = ['listening on 80', 'not listening', '', 'listening on 80'];
    for (const source of ['^listening', '.*listening.*', '.*?on \\d+$', '.*', '.*x|^not', '(not )+l']) {
      const expected = lines.map((line) => (new RegExp(source, 'u').test(line) ? 'match' : 'no match'));
      const pattern = patternOf(source);
      expect(pattern.testAll(lines)).toEqual(expected);
      expect(lines.map((line) => pattern.test(line))).toEqual(expected);
    }
  });

  it('decides a long line although it begins with .*', () => {
    const long = 'x'.repeat(200_000);
    expect(patternOf('.*listening.*').testAll([long, `${long}listening${long}`])).toEqual(['no match', 'match']);
  });

  it('gives up on a line that would take years, and still reads the next one', () => {
    expect(patternOf('^(a+)+$').testAll(['b', hard, 'aa'])).toEqual(['no match', 'undecided', 'match']);
    expect(patternOf('^(a+)+$').test(hard)).toBe('undecided');
  });

  it('finds a match at the end of a line that takes too long', () => {
    expect(patternOf('x+y').test(`${'x'.repeat(1_000_000)} xy`)).toBe('match');
  });

  it('gives up as soon on a machine so busy that each attempt takes seconds', { tags: 'slow' }, () => {
    let nowMs = 0;
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 2_000));
    onTestFinished(() => clock.mockRestore());
    const lines = [...Array.from({ length: 300 }, () => hard), 'aa'];
    expect(patternOf('^(a+)+$').testAll(lines).at(-1)).toBe('undecided');
  });

  it('ends for a flood of hard lines, and calls none of them harmless', { tags: 'slow' }, () => {
    const found = patternOf('^(a+)+$').testAll(Array.from({ length: 100_000 }, () => hard));
    expect([found.length, new Set(found)]).toEqual([100_000, new Set(['undecided'])]);
  });
});

it.each([
  [/^Local: http:\/\/localhost:5173\/$/, 'match'],
  [/(?:\w+:)+5173/, 'match'],
  [/\[1m5173/, 'match'],
  [/localhost:5174/, 'no match'],
])('%s on a coloured line is a %s', (regex, result) => {
  const line = '\x1b[38:5:2mLocal\x1b(B\x1b[m: \x1b]8;;http://a\x1b\\http://localhost:\x1b[1m5173\x1b[22m/\x1b]8;;\x07';
  const pattern = new LinePattern(regex);
  expect([pattern.test(line), pattern.testAll(['plain', line])]).toEqual([result, ['no match', result]]);
});
