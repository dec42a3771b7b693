/** The messages of commands that are hints in a test. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { qualifier } from '../../src/base/notices/qualifier.ts';
import { eventsGone } from '../../src/cli/control/observed-run.ts';
import { warn } from '../../src/cli/output/warn.ts';
import { unusedProcfileHints } from '../../src/cli/project/unused-procfile.ts';
import { becomeReady } from '../../src/cli/start/run-task.ts';
import { commandEnvHints } from '../../src/cli/testing/command-env.ts';
import { defaultOptions } from '../../src/run/options.ts';
import type { Run } from '../../src/run/run.ts';
import { facts, member } from '../ui/observations.ts';

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

it.each([
  ['other-command', eventsGone(0), 'warning'],
  ['unused-procfile', qualifier('unused-procfile', 'a'), 'hint'],
  ['env-line', qualifier('env-line', 'a'), 'warning'],
])('a command prints %s as a hint if a test has started the command', (code, item, levelOutside) => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  for (const run of [undefined, '/state']) {
    vi.stubEnv('CLUSTERCTL_RUN', run);
    warn(item);
  }
  expect([item.code, ...write.mock.calls.map(([line]) => String(line).split(': ')[1])]).toEqual([
    code,
    levelOutside,
    'hint',
  ]);
});

it('an alarm at the start is reported', async () => {
  const processes = [facts(0, { member: member(0, { alarms: ['NOSPACE'] }) })];
  const run = { supervisor: { processes: [] }, listen() {}, observer: { pollRoles: async () => ({ processes }) } };
  const report = vi.fn();
  await becomeReady(run as unknown as Run, 1_000, report);
  expect(report.mock.calls).toMatchObject([[{ code: 'degraded-cluster', text: expect.stringContaining('NOSPACE') }]]);
});

it.each([
  [{}, undefined],
  [{ Procfile: '' }, '-f Procfile '],
  [{ Procfile: '', 'Procfile.dev': '', 'clusterctl.yaml': 'procfile: Procfile.dev' }, '-f Procfile.dev '],
])('--members beside %j advises %s', async (files, advice) => {
  const [cwd, folder] = [process.cwd(), mkdtempSync(join(tmpdir(), 'ctl-'))];
  process.chdir(folder);
  onTestFinished(() => {
    process.chdir(cwd);
    rmSync(folder, { recursive: true });
  });
  for (const [name, text] of Object.entries(files)) writeFileSync(name, text);

  expect(await unusedProcfileHints({ ...defaultOptions, members: 3 }, [])).toMatchObject(
    advice === undefined ? [] : [{ code: 'unused-procfile', text: expect.stringContaining(advice) }],
  );
});

it.each<[string[][] | null, string, string | undefined]>([
  [[['a', 'b'], ['c']], 'npm test', 'a, b and c'],
  [[['a']], 'npx clusterctl exec npm test', undefined],
  [[[]], 'npm test', undefined],
  [null, 'npm test', undefined],
])('test with the env files %j and the command %s names %s', (files, line, named) => {
  expect(commandEnvHints(files, line.split(' '), true)).toMatchObject(
    named === undefined ? [] : [{ code: 'command-env', text: expect.stringContaining(named) }],
  );
});

it('without a control socket, the advice gives exec the env files, because exec would read .env', () => {
  const hintsOf = (line: string) => commandEnvHints([['a', 'b'], ['c']], line.split(' '), false);
  expect(hintsOf('clusterctl exec npm test')).toMatchObject([
    { text: expect.stringContaining('exec -e a,b -e c CMD') },
  ]);
  expect(hintsOf('clusterctl exec -e a,b -e c npm test')).toEqual([]);
});
