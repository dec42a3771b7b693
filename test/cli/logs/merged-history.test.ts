import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Script } from 'node:vm';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import {
  type HistoryLine,
  type LineFilter,
  MergedHistory,
  showLines,
  wantedLines,
} from '../../../src/cli/logs/merged-history.ts';
import { historyFile } from '../../../src/supervisor/history/files.ts';
import { headerText } from '../../../src/supervisor/history/format.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-history-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

/** Makes a history with alternating lines of two processes, and one line of a third process whose clock was set back. */
function history(count: number): MergedHistory {
  const even = Array.from({ length: count }, (_, at) => `${headerText(2 * at, 'o', 4)}a\nb\n`);
  const odd = Array.from({ length: count }, (_, at) => `${headerText(2 * at + 1, 'e', 2)}c\n`);
  writeFileSync(historyFile(folder, 'even'), even.join(''));
  writeFileSync(historyFile(folder, 'odd'), odd.join(''));
  writeFileSync(historyFile(folder, 'back'), `${headerText(3, 'o', 2)}x\n${headerText(1, 'o', 2)}y\n`);
  const merged = new MergedHistory(folder);
  for (const name of ['even', 'odd', 'back']) merged.add(name);
  return merged;
}

function text(lines: readonly HistoryLine[]): string {
  return lines.map((line) => line.bytes.toString().trim()).join('');
}

it('lines of several processes come in order of time, those of one as it said them', () => {
  expect(text([...history(3).lines()])).toBe('abcabcxyabc');
});

it('after the clock was set back, the new lines of all processes come last', () => {
  const hourMs = 3_600_000;
  const records = (times: readonly number[], text: string) =>
    times.map((timeMs) => `${headerText(timeMs, 'o', 2)}${text}\n`).join('');
  for (const name of ['a', 'b']) {
    const [ahead, after] = [
      [2 * hourMs, 2 * hourMs + 1_000],
      [hourMs + 2_000, hourMs + 3_000, hourMs + 4_000],
    ];
    writeFileSync(historyFile(folder, name), records(ahead, name) + records(after, name.toUpperCase()));
  }
  writeFileSync(historyFile(folder, 'new'), records([hourMs + 3_500], 'n'));
  const merged = new MergedHistory(folder);
  for (const name of ['a', 'b', 'new']) merged.add(name);
  expect(text([...merged.lines()])).toBe('aaAbbBABnAB');
});

it('the last lines are found from the end, whatever is wanted of them', async () => {
  const shown: string[] = [];
  const count = async (isWanted: (line: HistoryLine) => boolean, lines: number, sinceMs = 0) => {
    const wanted: LineFilter = (some) => some.filter(isWanted);
    const merged = history(10_000);
    merged.seekBack(lines, sinceMs, wanted);
    let read = 0;
    const counted = function* () {
      for (const line of merged.lines()) {
        read++;
        yield line;
      }
    };
    await showLines(counted(), wanted, Number.isFinite(lines) ? lines : null, (some) => shown.push(text(some)));
    return read;
  };
  expect(await count(() => true, 5)).toBeLessThan(20);
  expect(await count((line) => line.name === 'odd', 3)).toBeLessThan(30);
  expect(await count((line) => line.timeMs >= 19_990, Number.POSITIVE_INFINITY, 19_990)).toBeLessThan(40);
  expect(shown).toEqual(['bcabc', 'ccc', 'abcabcabcabcabc']);
});

it('no more lines are held than are shown at once', async () => {
  const sizes: number[] = [];
  await showLines(
    history(10_000).lines(),
    (lines) => lines,
    null,
    (lines) => sizes.push(lines.length),
  );
  expect(Math.max(...sizes)).toBeLessThan(5_000);
  expect(sizes.reduce((sum, size) => sum + size)).toBe(30_002);
});

const lineOf = (line: string): HistoryLine => ({
  timeMs: 1,
  name: 'web',
  stream: 'o',
  bytes: Buffer.from(`${line}\n`),
});

it('a pattern with a repeated group gets one time limit for many lines', async () => {
  using limits = vi.spyOn(Script.prototype, 'runInContext');
  const lines = Array.from({ length: 1_000 }, (_, at) => lineOf(at % 2 === 0 ? `from 10.0.0.${at}` : 'none'));
  const shown: HistoryLine[] = [];
  await showLines(lines, wantedLines(0, { grep: /(\d+\.){3}\d+/ }), null, (some) => shown.push(...some));
  expect(shown).toHaveLength(500);
  // A busy machine may interrupt a batch, which then goes on.
  expect(limits.mock.calls.length).toBeLessThan(50);
});
