/** What becomes of a flag that is given several times. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { noticeText } from '../../src/base/notices/notice.ts';
import { readScenarios } from '../../src/cli/chaos/read-scenarios.ts';
import { flagWarnings } from '../../src/cli/command-line/arguments.ts';
import { listAllCommands } from '../../src/cli/command-line/command.ts';
import { valuesOf } from '../../src/cli/command-line/flags.ts';
import { commands } from '../../src/cli/command-table.ts';
import { parseFault, repeatedFlagHints } from '../../src/faults/planning/parse.ts';
import { parseFaultLine } from '../../src/library/fault-line.ts';
import { enterProject } from '../run/project/env-project.ts';
import { parsed } from './command-line.ts';

const all = await listAllCommands(commands);

async function hintsOf(line: string) {
  const found = await parsed(...line.split(' '));
  return flagWarnings(found, valuesOf(found.command?.flags ?? {}, found.given));
}

it.each(all.filter(([, { flags }]) => 'env' in flags).map(([name]) => name))(
  '%s keeps the files of each -e',
  async (name) => {
    const { given } = await parsed('-e', 'a,b', name, '--env=c', '-e', '');
    expect(given.get('env')).toEqual([['a', 'b'], ['c'], []]);
  },
);

it.each([
  ['-f secret1 start --procfile secret2 -f secret2', '-f'],
  ['start --etcd-flags secret1 --etcd-flags secret2', '--etcd-flags'],
  ['start -m secret=1 -m secret=2', '-m'],
  ['start --tui --no-tui', '--no-tui'],
  ['logs --grep secret1 --grep secret2', '--grep'],
  ['chaos run --seed 1 --seed 2 --seed 1 a.yaml', '--seed'],
])('%s gets one hint that names %s, but no value', async (line, flag) => {
  expect(await hintsOf(line)).toEqual([
    {
      level: 'hint',
      code: 'repeated-flag',
      place: null,
      text: `${flag} is given several times with different values: only the last value is used`,
    },
  ]);
});

it('the last value wins', async () => {
  expect((await parsed('start', '-f', 'a', '-f', 'b')).given.get('procfile')).toBe('b');
});

it.each([
  'start -f a --procfile=a',
  'start -t 5 --grace 5s',
  'start -m web=2 -m web=2',
  'start -e a -e b',
  '-p 9000 start -p 7000',
  'test --accept-warnings crash --accept-warnings no-effect true',
  'chaos explore --action a --action b',
  'exec ls -f a -f b',
])('%s loses nothing, and gets no hint', async (line) => {
  expect(await hintsOf(line)).toEqual([]);
});

it('a repeated flag without effect is reported only as having no effect', async () => {
  expect((await hintsOf('version -f a -f b')).map(noticeText)).toEqual(['hint: -f has no effect on version']);
});

it.each<[string, string[]]>([
  ['pause web --for 1s --for=2s', ['--for']],
  ['partition --ring --mode hold --mode drop --for 1s --for 2s', ['--mode', '--for']],
  ['pause web --for 1s --for 1s', []],
  ['restart web --env A=1 --env B=2', []],
  ['partition --link a=b --link a=c --messages MsgApp --messages MsgVote', []],
  ['partition --only a=b --only a=c', []],
  ['call --link a>b --link a>c --late 1s', []],
  ['elect a --voters b --voters c', []],
])('the fault %s gets hints for %j', (line, flags) => {
  const words = line.split(' ');
  expect(parseFault(words).ok).toBe(true);
  expect(repeatedFlagHints(words).map(({ text }) => text.split(' ')[0])).toEqual(flags);
});

it('a step of a scenario and a line of the library get the hint too', async () => {
  const line = 'pause etcd1 --for 1s --for 2s';
  enterProject({ 's.yaml': `cluster: { members: 1 }\nsteps:\n  - fault: ${line}` });
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  const read = await readScenarios(['s.yaml'], { etcd: null, members: null, formation: null, procfile: null });
  expect(read).toMatchObject({ value: [{ qualifiers: [{ code: 'repeated-flag', place: 's.yaml:3' }] }] });

  const report = vi.fn();
  expect(parseFaultLine(line, report)).toMatchObject({ forMs: 2_000 });
  expect(report.mock.calls).toMatchObject([[{ code: 'repeated-flag' }]]);
});
