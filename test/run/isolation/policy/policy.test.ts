/** The rule of docs/reference/private-servers.md, line by line. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { type CallFacts, type Decision, decide } from '../../../../src/run/isolation/policy/policy.ts';
import { isCatcherGreeting, isToolProgram } from '../../../../src/run/isolation/policy/tools.ts';

const known: CallFacts = { caller: 'process', address: 'other', consent: 'none', isDevelopmentCopy: false };
const usual: CallFacts = { ...known, ownership: 'outside', serverClass: 'other', sharedContainer: 'none' };

/** The beginning of a line in the manual's table, the calls that it describes, and what a process and a command get. */
const rule: readonly (readonly [string, readonly Partial<CallFacts>[], Decision, Decision])[] = [
  [
    'belongs to the test',
    [{ ownership: 'own', serverClass: 'private' }, { address: 'run' }, { ownership: 'absent', address: 'store' }],
    'direct',
    'direct',
  ],
  [
    'has your',
    [
      { consent: 'shared', serverClass: 'private' },
      { consent: 'shared', ownership: 'start', isDevelopmentCopy: true },
      { consent: 'tolerated', serverClass: 'store' },
      { sharedContainer: 'named', serverClass: 'private' },
      { sharedContainer: 'unnamed', serverClass: 'store' },
    ],
    'direct',
    'direct',
  ],
  ['is DNS', [{ address: 'tool' }, { address: 'socket' }], 'direct', 'direct'],
  [
    "is one of the test's own entries",
    (['private', 'tool', 'other'] as const).map((serverClass) => ({
      ownership: 'start',
      isDevelopmentCopy: true,
      serverClass,
      consent: 'tolerated',
    })),
    'refused',
    'refused',
  ],
  ["has started during the test, at a store's", [{ ownership: 'new', address: 'store' }], 'closed', 'closed'],
  ['has started during the test, at another', [{ ownership: 'new', serverClass: 'private' }], 'direct', 'direct'],
  [
    'is PostgreSQL',
    (
      [
        {},
        { ownership: 'start' },
        { ownership: 'related' },
        { consent: 'tolerated' },
        { sharedContainer: 'unnamed' },
        { ownership: 'start', sharedContainer: 'named' },
      ] as const
    ).map((facts) => ({ ...facts, serverClass: 'private' })),
    'private',
    'private',
  ],
  ['is a known', [{ serverClass: 'tool' }, { serverClass: 'tool', ownership: 'start' }], 'direct', 'direct'],
  ['is a child', [{ ownership: 'related', serverClass: 'store' }, { ownership: 'related' }], 'direct', 'direct'],
  ['is another store', [{ serverClass: 'store' }, { ownership: 'start' }], 'refused', 'refused'],
  ['is any other', [{}], 'refused', 'closed'],
];

it.for(rule)('a server that %s', ([, calls, ofProcess, ofCommand]) => {
  for (const facts of calls) {
    const decisions = (['process', 'command'] as const).map((caller) => decide({ ...usual, ...facts, caller }));
    expect(decisions, JSON.stringify(facts)).toEqual([ofProcess, ofCommand]);
  }
});

it('has a row for each line of the manual', () => {
  const manual = readFileSync(join(import.meta.dirname, '../../../../docs/reference/private-servers.md'), 'utf8');
  const lines = /^## The rule$.*?^\|---.*?\n(.*?)\n\n/ms.exec(manual)?.[1]?.split('\n') ?? [];
  const words = { direct: 'that server', closed: 'a closed port', private: 'a private server', refused: 'a refusal' };
  expect(
    lines.map((line) =>
      line
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.trim()),
    ),
  ).toEqual(
    rule.map(([start, , ofProcess, ofCommand]) => [
      expect.stringMatching(`^${start}`),
      words[ofProcess],
      words[ofCommand],
    ]),
  );
});

it('asks only for the facts that matter', () => {
  expect(decide({ ...known, consent: 'shared' })).toBe('direct');
  expect(decide(known)).toEqual({ needs: 'ownership' });
  expect(decide({ ...known, ownership: 'own' })).toBe('direct');
  expect(decide({ ...known, ownership: 'outside' })).toEqual({ needs: 'serverClass' });
});

it.for([
  ['/opt/homebrew/opt/mailpit/bin/mailpit --smtp :1025', true],
  ['axllent/mailpit:v1', true],
  ['/usr/bin/ruby3.3\0/usr/local/bin/mailcatcher', true],
  ['node /usr/lib/node_modules/.bin/maildev', true],
  ['python3 /venv/lib/debugpy/adapter --for-server 1', true],
  ['/home/mailpit/relay', false],
  ['ssh mailpit -L 25:localhost:25', false],
  ['/usr/lib/postfix/sbin/master -w', false],
] as const)('%j is a tool: %s', ([command, isTool]) => {
  expect(isToolProgram(command)).toBe(isTool);
});

it.for([
  ['220 EventMachine SMTP Server', true],
  ['220 a smtp4dev ready', true],
  ['220 inbucket Inbucket SMTP ready', true],
  ['220 Mailpit ESMTP Postfix', false],
  ['220 a ESMTP', false],
] as const)('%j is the greeting of a mail catcher: %s', ([greeting, isCatcher]) => {
  expect(isCatcherGreeting(greeting)).toBe(isCatcher);
});
