/**
 * Screens of the dashboard in a real terminal, at four sizes: the lessons of the tour, an election, and a cluster without a quorum, from a
 * recording of a real one, and a plain Procfile that runs here, with a crash and a question. test/testdata/dashboard/tmux holds the expected screens.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { describe, it } from 'vitest';
import { expectGoldens, type Look, smallSize } from './dashboard-goldens.ts';
import { type Tmux, tmuxPlace, whyNoTmux } from './dashboard-tmux.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const skipped = whyNoTmux();
const place = tmuxPlace();

/** Opens the recorded cluster. */
async function openRecorded(scene: 'tour' | 'election' | 'no-quorum'): Promise<Tmux> {
  const program = join(place.cwd, 'recorded-cluster.mjs');
  await build({
    entryPoints: [join(root, 'test/e2e/ui/recorded-cluster.ts')],
    outfile: program,
    ...{ bundle: true, platform: 'node', format: 'esm', logLevel: 'warning' },
    banner: { js: "import { createRequire } from 'node:module';const require = createRequire(import.meta.url);" },
  });
  const files = ['test/testdata/recording/tour.jsonl', 'dist/dashboard.mjs'].map((name) => join(root, name));
  return place.open(['exec', process.execPath, program, ...files, scene].join(' '));
}

/** The line above the keys says what was done last, and not for long. */
const recordedLook = (terminal: Tmux): Look => ({
  settledMs: 2_000,
  now: async ({ rows }) =>
    `${(await terminal.next())
      .split('\n')
      .with(rows - 2, '')
      .join('\n')
      .trimEnd()}\n`,
});

/** What people do in each lesson. The recorded cluster has the same leaders each time. */
const lessons: readonly (readonly [name: string, act: (terminal: Tmux) => Promise<void>])[] = [
  ['leader', (terminal) => terminal.type('m1')],
  ['write', (terminal) => terminal.type('w')],
  ['kill', (terminal) => terminal.type('K')],
  ['terms', (terminal) => act(terminal, 'etcd1', 'p')],
  ['minority', (terminal) => act(terminal, 'etcd2', 'x1')],
  ['reads', (terminal) => act(terminal, 'etcd2', 'x1')],
  ['catch-up', (terminal) => terminal.type('H')],
  [
    'replace',
    async (terminal) => {
      await terminal.type(':replace follower');
      await terminal.press('Enter');
      await terminal.type('y');
    },
  ],
];

async function act(terminal: Tmux, member: string, keys: string): Promise<void> {
  await terminal.press('Up', 'Up', 'Up', ...Array<string>(Number(member.slice(-1)) - 1).fill('Down'));
  await terminal.until(`${member} has the cursor`, (screen) => screen.includes(`▸ ${member}`));
  await terminal.type(keys);
}

/** Masks the figures, times and ports of a plain Procfile, which differ in each run. All columns keep their places. */
function plainMasked(screen: string): string {
  const [header = '', title = '', titles = '', ...rows] = screen.trimEnd().split('\n');
  const figures = [...titles.matchAll(/CPU|RSS|UP|PID/g)].map(({ 0: text, index }) => index + text.length);
  const masked = rows.map((row) => {
    const isRunning = /^[ ▸] \w+ +● running /.test(row);
    const shown = isRunning ? figures.reduce((text, end) => withFigure(text, end), row) : row;
    return shown
      .replace(/^\d\d:\d\d:\d\d(?:\.\d{3})?/, (time) => time.replace(/\d/g, '#'))
      .replace(/(?<=port |:)\d+$/, (port) => port.replace(/\d/g, '#'))
      .replace(/(?<=ready after )[\d.]+/, '#');
  });
  return `${[withFigure(header, header.length), title, titles, ...withSortedStart(masked)].join('\n')}\n`;
}

/** Sorts the log lines before the first output. Their order varies, because `web` may have to wait for its pipes. */
function withSortedStart(rows: readonly string[]): readonly string[] {
  const from = rows.findIndex((row) => row.startsWith('##:##:##'));
  const to = rows.findIndex((row) => row.endsWith(' listening'));
  return to < 0 ? rows : rows.toSpliced(from, to - from, ...rows.slice(from, to).sort());
}

/** Puts a sign in the place of the word that ends there. */
function withFigure(row: string, end: number): string {
  return row.slice(0, end).replace(/\S+$/, (text) => '#'.padStart(text.length)) + row.slice(end);
}

describe.skipIf(skipped !== null)(`the dashboard in tmux${skipped === null ? '' : ` (${skipped})`}`, () => {
  it('shows what came of the action of each lesson', { timeout: 300_000 }, async () => {
    const terminal = await openRecorded('tour');
    for (const [at, [name, action]] of lessons.entries()) {
      await terminal.resize(smallSize.columns, smallSize.rows);
      const isReady = new RegExp(`Tour ${at + 1}/8[\\s\\S]*^▸ (?!etcd)`, 'm');
      await terminal.until(`the task of lesson ${at + 1}`, (screen) => isReady.test(screen));
      await action(terminal);
      await terminal.until('what came of it', (screen) => screen.includes('▸ Press > for a question.'));
      await expectGoldens(terminal, `lesson-${name}`, recordedLook(terminal));
      await terminal.type('>>');
    }
  });

  it('tells how a leader was elected', { timeout: 100_000 }, async () => {
    const terminal = await openRecorded('election');
    await terminal.until('the new leader', (screen) => / leads in term \d+, \d+ms after etcd\d/.test(screen));
    await expectGoldens(terminal, 'election', recordedLook(terminal));
  });

  it('says that writes time out when there is no quorum', { timeout: 100_000 }, async () => {
    const terminal = await openRecorded('no-quorum');
    await terminal.until('no quorum', (screen) => screen.includes('No quorum, 1 of 3 connected: writes time out'));
    await expectGoldens(terminal, 'no-quorum', recordedLook(terminal));
  });

  it('shows a crash in a plain Procfile, and takes the answer to a question', { timeout: 200_000 }, async () => {
    const lines = [
      'web: echo listening; exec sleep 1000',
      'worker: echo the queue is gone; exit 3',
      `setup: printf 'Delete the old data? [y/N] '; read answer; echo "You said $answer."; exec sleep 1000`,
    ];
    writeFileSync(join(place.cwd, 'Procfile'), `${lines.join('\n')}\n`);
    // One after the other, so that their lines have an order.
    const settings = ['web: { ready: { log: listening } }', 'worker: { dependsOn: [web] }', 'setup: { tty: true }'];
    writeFileSync(join(place.cwd, 'clusterctl.yaml'), `processes:\n  ${settings.join('\n  ')}\n`);
    const terminal = await place.open(`exec ${join(root, 'bin/clusterctl')} start`);
    const look: Look = { settledMs: 1_500, now: async () => plainMasked(await terminal.next()) };
    await terminal.until('the crash and the question', (screen) => /✗ down, exit 3[\s\S]*\[y\/N\]/.test(screen));
    await expectGoldens(terminal, 'crash', look);
    await terminal.press('Down', 'Down');
    await terminal.type('a');
    await terminal.until('where the keys go', (screen) => screen.includes('You type into setup'));
    await terminal.type('yes');
    await terminal.press('Enter');
    await terminal.until('the answer', (screen) => screen.includes('You said yes.'));
    await expectGoldens(terminal, 'answer', look);
    await terminal.press('C-]');
    await terminal.until('the keys of the dashboard', (screen) => screen.includes('q quit'));
  });
});
