/** Compares whole frames as text with the files in test/testdata/dashboard. `UPDATE_GOLDEN=1` writes these again. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import type { Observation, RunEvent } from '../../src/supervisor/observe/model.ts';
import { Frame } from '../../src/ui/frame.tsx';
import type { Pane } from '../../src/ui/pane.ts';
import { plainText, visibleWidth } from '../../src/ui/terminal/ansi.ts';
import { themeNames } from '../../src/ui/theme.ts';
import { stepsOf } from '../../src/ui/view-model/steps.ts';
import { initialState, type UiState } from '../../src/ui/view-model/ui-state.ts';
import { keymap } from './keymap.ts';
import { calm, facts, healed, leaderCutOff, leaderKilled, member, noQuorum, nothingRuns } from './observations.ts';

const output = [
  '12:00:00 etcd1 | ready to serve client requests',
  '12:00:00 etcd2 | ready to serve client requests',
  '12:00:00 etcd3 | ready to serve client requests',
  '12:00:31   web | GET /health 200',
];

/** Stands in for the log pane, and shows the same lines at the bottom of any rectangle. */
const pane: Pane = {
  typing: false,
  rows: (width, height, theme) => {
    const shown = output.slice(-height).map((line) => theme.paint('dim', line.slice(0, width)));
    return [...new Array<string>(Math.max(0, height - shown.length)).fill(''), ...shown];
  },
  status: (_, theme) => theme.paint('good', 'all · following'),
  key: () => false,
  mouse: () => false,
  paste: () => false,
  textWidth: 60,
  showOnly: () => {},
  showAnswered: () => {},
  tick: () => false,
  close: () => {},
};

const frame = new Frame({ keymap, pane, named: [], offsetMinutes: 0, isOver: false, texts: null });
afterAll(() => frame.close());

function draw(observation: Observation, size: string, changes: Partial<UiState> = {}): readonly string[] {
  const [width = 0, height = 0] = size.split('x').map(Number);
  const state = { ...initialState('dark'), selected: 'etcd1', ...changes };
  const run = { title: 'examples/Procfile', observation, newest: observation, writes: [] };
  return frame.draw({ ...run, state, size: { width, height } }).rows;
}

const update = (process.env['UPDATE_GOLDEN'] ?? '') !== '';

function expectGolden(name: string, rows: readonly string[]): void {
  const file = fileURLToPath(new URL(`../testdata/dashboard/${name}.txt`, import.meta.url));
  const text = `${rows.map((row) => plainText(row).trimEnd()).join('\n')}\n`;
  if (update || !existsSync(file)) writeFileSync(file, text);
  expect(text).toBe(readFileSync(file, 'utf8'));
}

const sizes = ['80x24', '60x15', '120x36', '200x60'];
const moments: readonly (readonly [string, Observation])[] = [
  ['calm', calm],
  ['leader-killed', leaderKilled],
  ['leader-cut-off', leaderCutOff],
  ['healed', healed],
  ['no-quorum', noQuorum],
];

describe.each(sizes)('at %s', (size) => {
  it.each(moments)('the overview: %s', (name, observation) => {
    expectGolden(`overview-${name}-${size}`, draw(observation, size));
  });
});

describe('at 80x24', () => {
  it('the view of leadership', () => {
    expectGolden('leadership-80x24', draw(healed, '80x24', { view: 'leadership', focus: 'timeline' }));
  });

  it('the view of links', () => {
    const steps = stepsOf(leaderCutOff);
    const step = steps.findIndex((one) => one.type === 'message' && one.message.type === 'MsgVoteResp');
    const frozen = { step, atMs: steps[step]?.atMs ?? 0 };
    expectGolden('steps-80x24', draw(leaderCutOff, '80x24', { view: 'leadership', focus: 'timeline', frozen }));
    expectGolden('links-80x24', draw(leaderCutOff, '80x24', { view: 'links', focus: 'links' }));
  });

  it('the step that somebody has stopped at, also after others were reported late', () => {
    const steps = stepsOf(leaderCutOff);
    const step = steps.findIndex((one) => one.type === 'message' && one.message.type === 'MsgVoteResp');
    const frozen = { step, atMs: steps[step]?.atMs ?? 0 };
    const shown = (observation: Observation) =>
      draw(observation, '80x24', { view: 'leadership', focus: 'timeline', frozen })
        .map(plainText)
        .find((row) => /^▸\d/.test(row));
    const late = leaderCutOff.messages.slice(0, 3).map((message) => ({ ...message, atMs: frozen.atMs - 1 }));
    expect(shown(leaderCutOff)).toContain('MsgVoteResp');
    expect(shown({ ...leaderCutOff, messages: [...late, ...leaderCutOff.messages] })).toBe(shown(leaderCutOff));
  });

  it('a menu, with the commands that it stands for', () => {
    const action = { words: ['fault', 'partition', '--isolate', 'etcd1'] };
    const choices = [
      { label: 'Isolate etcd1', action, question: null },
      { label: 'Heal all faults', action: { words: ['fault', 'heal', '--all'] }, question: null },
    ];
    const dialog = { type: 'menu', title: 'Partition', choices, index: 1 } as const;
    expectGolden('menu-80x24', draw(calm, '80x24', { dialog }));
  });

  it('the palette', () => {
    expectGolden(
      'palette-80x24',
      draw(calm, '80x24', { dialog: { type: 'palette', query: 'isol', index: 1, observation: calm } }),
    );
  });

  it('the end of a long command in the palette, where people type', () => {
    const rows = draw(calm, '60x15', {
      dialog: { type: 'palette', query: `${'x'.repeat(70)}\t\x1b[2J漢z`, index: 0, observation: calm },
    });
    expect(plainText(rows[3] ?? '')).toContain(`> …${'x'.repeat(42)}··[2J漢z `);
  });

  it('help', () => {
    expectGolden('help-80x24', draw(calm, '80x24', { dialog: { type: 'help', scroll: 3 } }));
  });

  it('a question', () => {
    const action = { words: ['run', 'restart-all'] };
    const choice = { label: 'Restart all', action, question: 'Restart all 4 processes at once?' };
    expectGolden('question-80x24', draw(calm, '80x24', { dialog: { type: 'confirm', choice } }));
  });

  it('which processes quitting ends, even while an earlier moment is on the screen', () => {
    const run = { title: '', observation: nothingRuns, newest: calm, writes: [], size: { width: 80, height: 24 } };
    const { rows } = frame.draw({ ...run, state: { ...initialState('dark'), dialog: { type: 'quit' } } });
    expect(rows.map(plainText).join('\n')).toContain('4 processes run: etcd1, etcd2, etcd3, web');
  });

  it('what was done, and the command to copy', () => {
    const lastAction = { words: ['fault', 'kill', 'leader'] };
    const notice = { level: 'done', text: 'etcd1 is killed' } as const;
    expectGolden('notice-80x24', draw(leaderKilled, '80x24', { lastAction, notice }));
  });
});

it.each(['1x1', '10x5', '20x8', '37x11', '61x16', '133x20', '300x100'])(
  'at %s no row is too wide, and none too many',
  (size) => {
    const [width = 0, height = 0] = size.split('x').map(Number);
    for (const [, observation] of [...moments, ['nothing', nothingRuns] as const]) {
      const rows = draw(observation, size, { dialog: { type: 'palette', query: '', index: 0, observation } });
      expect(rows).toHaveLength(height);
      for (const row of rows) expect(visibleWidth(row)).toBeLessThanOrEqual(width);
    }
  },
);

it('says whether writes work rather than how many processes are out of sight', () => {
  const processes = [...noQuorum.processes, ...Array.from({ length: 20 }, (_, at) => facts(3, { name: `web.${at}` }))];
  const title = (size: string) => plainText(draw({ ...noQuorum, processes }, size)[1] ?? '');
  expect(title('80x24')).toMatch(/ Members ━+ 8 of 24 shown · No quorum, 1 of 3 connected: writes time out ━$/);
  expect(title('60x15')).toMatch(/ Members ━* No quorum, 1 of 3 connected: writes time out ━$/);
});

it('says the same in every theme, and without colours in mono', () => {
  const [first, ...others] = themeNames.map((theme) =>
    draw(leaderCutOff, '100x30', { theme }).map((row) => plainText(row).trimEnd()),
  );
  for (const other of others) expect(other).toEqual(first);
  // biome-ignore lint/suspicious/noControlCharactersInRegex: sequences begin with one.
  const colour = /\x1b\[[\d;]*(?:3[0-7]|38|48)[;m]/;
  for (const row of draw(leaderCutOff, '100x30', { theme: 'mono' })) expect(row).not.toMatch(colour);
});

it('shows all processes of a plain Procfile', () => {
  const web = calm.processes.slice(3);
  expectGolden('plain-80x24', draw({ ...calm, processes: web, links: [], events: [] }, '80x24', { selected: 'web' }));
});

it.each(sizes)('shows at %s who has crashed, and into whom somebody types', (size) => {
  const crashed = facts(3, {
    name: 'worker',
    state: 'stopped',
    exit: { code: 1, signal: null },
    ready: false,
    pid: null,
  });
  const processes = [facts(3, { tty: true }), { ...crashed, cpu: null, rssBytes: null }];
  const observation = { ...calm, processes, links: [], events: [] };
  expectGolden(`typing-${size}`, draw(observation, size, { selected: 'web', logsOf: 'web', typing: 'web' }));
});

it('does not give the old leader the term of a candidate', () => {
  const processes = calm.processes.with(1, facts(1, { member: member(1, { role: 'candidate', term: 3 }) }));
  expect(plainText(draw({ ...calm, processes }, '80x24')[0] ?? '')).toContain('★ etcd1 term 2');
});

const screenOf = (...args: Parameters<typeof draw>) =>
  draw(...args)
    .map(plainText)
    .join('\n');

describe('a stopped member that the others follow', () => {
  const stopped = facts(0, { state: 'stopped', idle: 'stopped', pid: null });
  const exit: RunEvent = { type: 'member-exited', atMs: calm.atMs - 9_000, name: 'etcd1', code: 0, signal: null };
  const screenAfter = (term: number, ...events: RunEvent[]) => {
    const followers = [1, 2].map((index) => facts(index, { member: member(index, { term }) }));
    return screenOf({ ...calm, processes: [stopped, ...followers], events: [...calm.events, ...events] }, '80x24');
  };

  it('is the leader if it was elected after its exit', () => {
    const change = { cluster: member(0).clusterId ?? '', from: 'etcd2', to: 'etcd1', term: 4, downtimeMs: 0 };
    expect(screenAfter(4, exit, { type: 'leader-changed', atMs: calm.atMs, ...change })).toMatch(
      /★ etcd1 term 4.*etcd1 leads from outside this run.*etcd1 +★ leader, outside/s,
    );
  });

  it('is no leader if it was elected before its exit', () => {
    expect(screenAfter(2, exit)).toMatch(/∘ no leader.*writes may fail.*etcd1 +○ stopped/s);
  });
});

describe('a slide', () => {
  const narration = {
    title: 'lesson',
    sentence: 'It has failed.',
    notes: [],
    position: { at: 0, count: 1, isPlaying: false },
  };
  const slide = { view: 'leadership', narration } as const;

  it('has a help that begins with its own keys, and has no faults', () => {
    const screen = screenOf(calm, '160x50', { ...slide, dialog: { type: 'help', scroll: 0 } });
    expect(screen).toMatch(/Help.*\n.*In a recording.*\n.*Space +Play or pause/);
    expect(screen).not.toContain('Kill');
  });

  it('lists neither "effective after" nor the heal of a replaced partition', () => {
    const { atMs, faults } = leaderCutOff;
    const command = 'partition --only none';
    const ids = ['f8', 'f9'];
    const events: RunEvent[] = [
      ...faults.flatMap((fault) =>
        ids.map((id): RunEvent => ({ type: 'fault-injected', atMs, fault: { ...fault, id, command } })),
      ),
      { type: 'fault-effective', atMs, id: 'f9', afterMs: 25 },
      ...ids.map((id): RunEvent => ({ type: 'fault-healed', atMs, id, command })),
    ];
    const listed = (state: Partial<UiState>) =>
      screenOf({ ...calm, atMs, events }, '160x50', state).match(/f\d (?:healed|effective)/g);

    expect(listed({ view: 'leadership' })).toEqual(['f9 healed', 'f8 healed', 'f9 effective']);
    expect(listed(slide)).toEqual(['f9 healed']);
  });

  it.each([
    [17, /read {3}17 *\n.*Members/],
    [20, /read {3}16 *\n +… 4 more lines/],
  ])('with %i lines of evidence shows those that fit 80x24, and counts the others', (length, expected) => {
    const evidence = Array.from({ length }, (_, at) => `read   ${at + 1}`);
    expect(screenOf(calm, '80x24', { ...slide, narration: { ...narration, evidence } })).toMatch(expected);
  });
});
