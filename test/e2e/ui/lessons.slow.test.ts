/** `chaos watch` in a terminal of 80 by 24: each sentence is compared with the state on its screen. */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, type TestContext } from 'vitest';
import { listedLessonNames } from '../../../src/chaos/scenario/sequence-table.ts';
import { fileRaft } from '../chaos/file-raft.ts';
import { defaultRecovery } from '../chaos/project.ts';
import { DashboardTerminal, environmentIn } from './dashboard-terminal.ts';

const bin = join(import.meta.dirname, '../../../bin/clusterctl');
const timeout = 400_000;

interface Member {
  readonly name: string;
  readonly role: string;
  readonly term: number;
  readonly vote: string;
  readonly refused: string;
  /** The terms of the entries after the committed ones. */
  readonly uncommitted: readonly number[];
  readonly lastTerm: number;
  readonly commit: number;
}

/** Returns the screen of each step. */
async function watch(
  test: TestContext,
  name: string,
  code: number,
  files: Readonly<Record<string, string>> = {},
): Promise<readonly string[]> {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-lesson-'));
  mkdirSync(join(cwd, 'run'), { mode: 0o700 });
  for (const [file, text] of Object.entries(files)) writeFileSync(join(cwd, file), text);
  const env = { ...environmentIn(cwd), ...defaultRecovery, TMPDIR: cwd, LANG: 'en_US.UTF-8', BUG: 'forgets-term' };
  const terminal = new DashboardTerminal({
    file: bin,
    args: ['chaos', 'watch', name],
    cwd,
    env,
    columns: 80,
    rows: 24,
  });
  test.onTestFinished(async () => {
    terminal.kill('SIGTERM');
    await terminal.ended;
    rmSync(cwd, { recursive: true, force: true });
  });
  await terminal.shows(/recording step \d+ of \d+ /, timeout);
  const announced = Number(/step \d+ of (\d+)/.exec(terminal.screen)?.[1]);
  await terminal.shows(/─ step \d+ of \d+/, timeout);
  terminal.type('\x1b[H');
  const count = Number(/step \d+ of (\d+)/.exec(terminal.screen)?.[1]);
  if (code === 0) expect(count).toBe(announced);
  const screens: string[] = [];
  for (let step = 1; step <= count; step++) {
    await terminal.shows(new RegExp(`step ${step} of ${count}${step < count ? ', paused' : ''} `));
    // A frame may arrive in pieces, and the help is drawn after it.
    terminal.type('?');
    await terminal.shows(/In a recording/);
    terminal.type('q');
    await terminal.shows(/^[^│╰]*━━ Members [^│╰]*Space play[^│╰]*$/);
    screens.push(terminal.screen);
    terminal.type('\x1b[C');
  }
  terminal.type('q');
  expect(await terminal.ended).toBe(code);
  return screens;
}

function sentenceOf(screen: string): string {
  return /^▸ ([\s\S]*?)^━━/m.exec(screen)?.[1]?.replace(/\s+/g, ' ') ?? '';
}

function memberOn(screen: string, name: string | undefined): Member {
  const [, role = '', term, vote = '', refused = ''] =
    new RegExp(`^. ${name}  . (.+?)  +(\\d+|-)  (\\S+) +(.*?) *$`, 'm').exec(screen) ?? [];
  const [, cells = '', commit] = new RegExp(`^${name} ([[(].*)? +commit (\\d+)`, 'm').exec(screen) ?? [];
  const terms = (pattern: RegExp) => [...cells.matchAll(pattern)].map(([, digits]) => Number(digits));
  const lastTerm = terms(/(\d+)/g).at(-1) ?? 0;
  return {
    name: name ?? '',
    role,
    term: Number(term),
    vote,
    refused,
    uncommitted: terms(/(\d+)\)/g),
    lastTerm,
    commit: Number(commit),
  };
}

type Step = readonly [sentence: RegExp, check: (a: Member, b: Member, c: Member, screen: string) => void];

function expectSteps(screens: readonly string[], names: readonly (string | undefined)[], steps: readonly Step[]): void {
  expect(screens.map(sentenceOf)).toEqual(steps.map(([sentence]) => expect.stringMatching(sentence)));
  for (const [at, screen] of screens.entries()) {
    const check = () =>
      steps[at]?.[1](memberOn(screen, names[0]), memberOn(screen, names[1]), memberOn(screen, names[2]), screen);
    expect(check, screen).not.toThrow();
  }
}

const leads = expect.stringMatching(/^leader/);
const equalLogs: Step[1] = (a, b, c) =>
  expect([b, c]).toMatchObject([0, 1].map(() => ({ commit: a.commit, uncommitted: [] })));
const oldEntryOnMajority: Step[1] = (a, b, c) => {
  const [old = Number.NaN] = c.uncommitted;
  expect([a, b, c]).toMatchObject([{ uncommitted: [old, a.term] }, { uncommitted: [b.term] }, { uncommitted: [old] }]);
  expect([old < b.term, b.term < a.term, b.commit, c.commit]).toEqual([true, true, a.commit, a.commit]);
};

const lengthOf = ({ commit, uncommitted }: Member) => commit + uncommitted.length;
const caughtUp: Step[1] = (a, b, c, screen) => {
  equalLogs(a, b, c, screen);
  expect([a.role, b.role, c.role]).toEqual([
    'follower',
    ...(b.role === 'leader' ? ['leader', 'follower'] : ['follower', 'leader']),
  ]);
  expect(screen).not.toContain('older log');
};

/** Returns the members in the order in which the sentence of a screen names them. */
function namedOn(screen = ''): readonly string[] {
  return [...new Set(sentenceOf(screen).match(/etcd\d/g))];
}

const lessons = new Map<string, (screens: readonly string[]) => void>();

it.for(listedLessonNames)('%s says what each step shows', { timeout }, async (name, test) => {
  expect([...lessons.keys()]).toContain(name);
  lessons.get(name)?.(await watch(test, name, 0));
});

lessons.set('deposed', (screens) => {
  expectSteps(screens, namedOn(screens[1]), [
    [/has been deposed/, equalLogs],
    [
      /does not know it/,
      (a, b, c) =>
        expect([a, b, c]).toMatchObject([
          { role: 'leader, cut off', uncommitted: [a.term] },
          { uncommitted: [] },
          { uncommitted: [] },
        ]),
    ],
    [
      /elected a successor/,
      (a, b, c) => {
        expect([b.role, c.role]).toContainEqual(leads);
        expect([a.uncommitted, b.lastTerm > a.term, b.commit > a.commit]).toEqual([[a.term], true, true]);
      },
    ],
    [/have replaced/, caughtUp],
    [/has passed/, caughtUp],
  ]);
});

lessons.set('laggard', (screens) => {
  const voterLeads: Step[1] = (_, b, c) => {
    expect([b, c]).toMatchObject([
      { vote: c.name, lastTerm: c.term },
      { role: leads, refused: '-' },
    ]);
    expect(lengthOf(b)).toBe(lengthOf(c));
  };
  expectSteps(screens, namedOn(screens[1]), [
    [/all committed entries/, equalLogs],
    [
      /three writes without/,
      (a, b, c) =>
        expect([a.commit, lengthOf(c), b.role]).toEqual([
          lengthOf(b) + 3,
          a.commit,
          expect.stringContaining('cut off'),
        ]),
    ],
    [
      /refuses .* shorter/,
      (a, b, c) => {
        expect([a.role, c.refused]).toEqual(['paused', `${b.name} (pre-vote): older log`]);
        expect([b.lastTerm, lengthOf(b)]).toEqual([c.lastTerm, lengthOf(c) - 3]);
      },
    ],
    [/copied the missing entries/, voterLeads],
    [/has passed/, voterLeads],
  ]);
});

lessons.set('long-tail', (screens) => {
  expectSteps(screens, namedOn(screens[1]), [
    [/by its last term/, equalLogs],
    [/four entries/, (a, b, c) => expect([a, b, c].map(({ uncommitted }) => uncommitted.length)).toEqual([4, 0, 0])],
    [
      /the longest log/,
      (a, b, c) => {
        expect([b, c]).toMatchObject([{ role: leads, lastTerm: b.term, uncommitted: [] }, { vote: b.name }]);
        expect(lengthOf(a)).toBeGreaterThan(lengthOf(b));
      },
    ],
    [
      /refuses .* longer/,
      (a, b, c) => {
        expect([b.role, c.refused]).toEqual(['down, SIGKILL', `${a.name} (pre-vote): older log`]);
        expect([lengthOf(a) > lengthOf(c), a.lastTerm < c.lastTerm]).toEqual([true, true]);
      },
    ],
    [/has replaced/, caughtUp],
    [/has passed/, caughtUp],
  ]);
});

lessons.set('late-vote', (screens) => {
  const [voter, winner, loser] = namedOn(screens[1]);
  const oneLeader: Step[1] = (a, b) => expect([a.role, b.role]).toEqual([leads, expect.not.stringMatching(/^leader/)]);
  expectSteps(
    screens,
    [winner, loser, voter],
    [
      [/counts only in the term/, equalLogs],
      [
        /missed an entry/,
        (_, b, c) => expect([c.role, lengthOf(c)]).toEqual([expect.stringContaining('cut off'), lengthOf(b) - 1]),
      ],
      [
        /response is held/,
        (_, b, c) =>
          expect([b, c]).toMatchObject([
            { role: expect.stringContaining('candidate'), vote: b.name },
            { vote: b.name, term: b.term },
          ]),
      ],
      [
        /in a later term/,
        (a, b, c) => expect([a.role, b.role, c.vote, a.term > b.term]).toEqual([leads, 'paused', a.name, true]),
      ],
      [
        /wants to lead the term/,
        (a, b) => expect(b).toMatchObject({ role: expect.stringMatching(/^pre-candidate/), term: a.term - 1 }),
      ],
      [/has not counted it/, oneLeader],
      [/has passed/, oneLeader],
    ],
  );
});

lessons.set('figure-8', (screens) => {
  const [, ...names] = /(\w+) is its S1, (\w+) its S5, and (\w+)/.exec(sentenceOf(screens[1] ?? '')) ?? [];
  expectSteps(screens, names, [
    [/^Figure 8/, equalLogs],
    [/five servers/, equalLogs],
    [
      /^\(a\).* reaches nobody/,
      (a, b, c) =>
        expect([a, b, c]).toMatchObject([
          { role: leads, uncommitted: [a.term] },
          { uncommitted: [] },
          { uncommitted: [] },
        ]),
    ],
    [
      /^\(b\).* its own entry.* empty entry/,
      (a, b, c) =>
        expect([b, c]).toMatchObject([
          { role: leads, uncommitted: [b.term], commit: a.commit },
          { vote: b.name, uncommitted: [] },
        ]),
    ],
    [
      /^\(c\).* leads again/,
      (a, b, c) =>
        expect([a, b, c]).toMatchObject([
          { role: leads, lastTerm: a.term },
          { role: 'paused' },
          { vote: a.name, uncommitted: [] },
        ]),
    ],
    [/^\(c\).* on a majority now/, oldEntryOnMajority],
    [
      /^\(d\).* lacks the old entry/,
      (a, b, c) =>
        expect([a.role, b.role, c.vote, c.lastTerm < (b.uncommitted[0] ?? 0)]).toEqual(['paused', leads, b.name, true]),
    ],
    [
      /^\(d\).* has overwritten/,
      (_, b, c, screen) => expect([c.lastTerm, screen]).toEqual([b.term, expect.stringContaining('1 replaced')]),
    ],
    [/^For the other outcome/, oldEntryOnMajority],
    [
      /^\(e\).* commits this entry/,
      (a, b, c) => expect([a, c]).toMatchObject([{ uncommitted: [], commit: b.commit + 2 }, { lastTerm: a.term }]),
    ],
    [
      /^\(e\).* refuses/,
      (a, b, c) =>
        expect([a.role, c.refused, c.lastTerm > b.lastTerm]).toEqual([
          'paused',
          `${b.name} (pre-vote): older log`,
          true,
        ]),
    ],
    [/has passed/, (_a, _b, c) => expect(c.refused).toContain('older log')],
  ]);
});

lessons.set('second-vote', (screens) => {
  const [, voter, second, first] =
    /^(\w+) refuses (\w+), .*? voted for (\w+)/.exec(sentenceOf(screens.at(-2) ?? '')) ?? [];
  expect(sentenceOf(screens[1] ?? '')).toContain('it is a pre-candidate');
  const isRefused: Step[1] = (a, b, c) =>
    expect(c).toMatchObject({ term: b.term, vote: a.name, refused: `${b.name}: already voted` });
  expectSteps(
    screens,
    [first, second, voter],
    [
      [/only once in a term/, equalLogs],
      [
        /Nobody leads/,
        (a, b, c) => expect([a, b, c].map(({ role }) => role)).toEqual(Array(3).fill('pre-candidate, cut off')),
      ],
      [/is paused before/, (_, b, c) => expect(b).toMatchObject({ role: 'paused', term: c.term })],
      [
        /two of three votes/,
        (a, b, c) =>
          expect([a, c]).toMatchObject([
            { role: leads, vote: a.name, term: b.term + 1 },
            { vote: a.name, term: a.term },
          ]),
      ],
      [/has crashed/, (_a, _b, c) => expect(c.role).toContain('down')],
      [/has restarted/, (a, _, c) => expect(c).toMatchObject({ term: a.term, vote: a.name })],
      [
        /in the same term/,
        (a, b) => expect(b).toMatchObject({ role: expect.stringMatching(/^candidate/), term: a.term, vote: b.name }),
      ],
      [/refuses/, isRefused],
      [/has passed/, isRefused],
    ],
  );
});

it('a finding on a declared cluster ends at its violation', { timeout }, async (test) => {
  const scenario = `cluster: { procfile: Procfile }
settle: 0s
expect: { monotonicTerms: true }
steps: [{ wait: 1s }, { fault: kill all, for: 200ms }, { wait: 8s }, { fault: pause follower, for: 100ms }]`;
  const screens = await watch(test, 's.yaml', 1, { ...fileRaft(), 's.yaml': scenario });
  const sentences = screens.map(sentenceOf);
  expect(sentences.join()).not.toContain('pause');
  expect(sentences.at(-1)).toMatch(/has failed: .*kv.1 led term 5, and later led term 1/);
  expect(screens.at(-1)).toMatch(/kv.1 +★ leader +1\b/);
});
