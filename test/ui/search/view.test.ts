import { expect, it } from 'vitest';
import type { SearchProgress } from '../../../src/chaos/search/progress.ts';
import { afterKey, initialSearchState } from '../../../src/ui/search/state.ts';
import { type SearchScene, searchView } from '../../../src/ui/search/view.ts';
import { lineWidth } from '../../../src/ui/view-model/line.ts';
import { crashFix, findingOf } from '../../chaos/search/findings-so-far.ts';

const progress: SearchProgress = {
  elapsedMs: 60_000,
  leftMs: 540_000,
  extent: { planned: 38, tried: 8, essential: 11, essentialTried: 7 },
  findings: [findingOf('a.yaml', { fix: crashFix }), findingOf('b.yaml', { outcome: 'inconclusive' })],
  running: ['db restarts'],
  databases: [
    {
      server: 'db',
      cells: [
        { type: 'failover', outcome: 'failed', text: 'worker crashes', finding: 'a.yaml' },
        { type: 'restart', outcome: 'not-tried', text: 'running', finding: null },
      ],
    },
  ],
};
const scene: SearchScene = {
  title: 'shop',
  flags: [],
  progress,
  messages: [{ text: 'warning: web shares shop.db', isWarning: true }],
  state: initialSearchState,
  width: 80,
  height: 24,
};
const manyFindings = Array.from({ length: 40 }, (_, at) => findingOf(`${at + 1}.yaml`));

function rowsOf(changes: Partial<SearchScene>, keys: readonly string[] = []): readonly string[] {
  const shown = { ...scene, ...changes };
  const state = keys.reduce((last, key) => afterKey(last, key, searchView({ ...shown, state: last })), shown.state);
  return searchView({ ...shown, state }).sections.flatMap(({ title, lines, height }) =>
    Array.from({ length: height }, (_, at) =>
      ([title, ...lines][at] ?? [])
        .map(({ text }) => text)
        .join('')
        .trimEnd(),
    ),
  );
}

it('shows the progress, the things to fix, the table and what runs', () => {
  expect(rowsOf({}).filter((row) => row !== '')).toEqual([
    ' shop                                                                 searching',
    ' ████░░░░░░░░░░░░░░░░░░░░░░░░░░░░░░░░░░░░░░ 1m0s elapsed, at most 9m0s left',
    ' 8 of 38 trials tried, including 7 of the 11 that a pass requires',
    '━━ 2 things to fix so far ━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━ the worst first ━',
    '› 1. ✗ worker crashes when a call fails',
    '       worker exits, and does no work until something restarts it.',
    '       fix: catch the errors of each call',
    '  2. ? not confirmed: page stays down after b.yaml',
    '       never came back',
    '── Databases ───────────────────── the time without writes, or what has failed ─',
    '      managed failover   restart',
    ' db   ✗ worker crashes   – running',
    '── Running now ─────────────────────────────────────────────────────────────────',
    ' ▸ db restarts',
    '── Messages ────────────────────────────────────────────────────────────────────',
    ' warning: web shares shop.db',
    ' ↑↓ select  Enter evidence  m 1 warning                        q end and report',
  ]);
});

it.each([
  [80, 24],
  [200, 60],
  [40, 10],
  [5, 3],
  [1, 1],
])('fills %i×%i exactly, in each view', (width, height) => {
  for (const findings of [[], progress.findings, manyFindings])
    for (const keys of [[], ['enter'], ['m']]) {
      const rows = rowsOf({ width, height, progress: { ...progress, findings } }, keys);
      expect(rows).toHaveLength(height);
      if (width >= 80) expect(rows.filter((text) => lineWidth([{ text, style: 'text' }]) > width)).toEqual([]);
    }
});

it('keeps the selected item, the table and the running trials in view if there are many items', () => {
  const screen = rowsOf({ progress: { ...progress, findings: manyFindings } }, ['end', 'up']).join('\n');
  expect(screen).toMatch(/›39\. ✗ page stays down after 39\.yaml.*worker crashes.*db restarts/s);
});

it('keeps the evidence of an item open when a worse item takes its number', () => {
  const state = ['down', 'enter'].reduce((last, key) => afterKey(last, key, searchView(scene)), initialSearchState);
  const findings = [findingOf('worse.yaml'), ...progress.findings];
  expect(rowsOf({ state, progress: { ...progress, findings } }).join('\n')).toMatch(
    /Evidence of item 3.*run it again: clusterctl chaos run b\.yaml\n +evidence: report\/run-2/s,
  );
});

it("shows a program's control characters as text, and all of a long path", () => {
  const path = `/${'folder/'.repeat(30)}end.py`;
  const findings = [
    findingOf('a.yaml', { title: 'a\x1b[2Jb', log: [{ name: 'web', lines: [`\x1b]0;x\x07${path}`] }] }),
  ];
  for (const keys of [[], ['enter']])
    expect(rowsOf({ progress: { ...progress, findings } }, keys).join('')).not.toContain('\x1b');
  expect(
    rowsOf({ progress: { ...progress, findings } }, ['enter'])
      .join('')
      .replaceAll(' ', ''),
  ).toContain(path);
});
