/** What a restart or a reload takes from env files that have changed or are pipes, and what the request says about those files. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: env files have this syntax.
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { forgetNamedPipes } from '../../../src/base/files/piped-files.ts';
import * as pipes from '../../../src/base/files/read-pipe.ts';
import { err } from '../../../src/base/result.ts';
import { noOutput } from '../../../src/run/headless.ts';
import { openRun } from '../../../src/run/open-run.ts';
import { defaultOptions, type RunOptions } from '../../../src/run/options.ts';
import type { ControlRequest } from '../../../src/supervisor/control/protocol.ts';
import { enterProject, planned } from '../project/env-project.ts';

const Procfile = 'web: exec sleep 1000\njobs: exec sleep 1000';
const twoWebs = { formation: { counts: new Map([['web', 2]]), others: 1 } };
const commands = ['restart-all', 'rolling-restart', 'reload'] as const;

async function started(options: Partial<RunOptions> = {}) {
  const wanted = { history: null, setPorts: false, control: { ...defaultOptions.control, socket: false }, ...options };
  const { plan, notices } = await planned(wanted);
  const host = { report: () => {}, checkKeys: () => [], output: noOutput(), style: 'ndjson' } as const;
  const opened = plan === null ? null : await openRun(plan, host);
  if (!opened?.ok) throw new Error(JSON.stringify(notices));
  const run = opened.value;
  onTestFinished(() => run.close());
  await run.start();
  await Promise.all(run.supervisor.processes.map((process) => process.until(() => process.ready)));
  return {
    run,
    valuesOf: (name: string) => [...new Set(run.supervisor.processes.map(({ spec }) => spec.env[name]))],
    /** Resolves to the lines that the user gets. */
    async ask(command: ControlRequest['command'], ...names: string[]): Promise<readonly string[]> {
      const lines: string[] = [];
      const done = await run.execute({ command, names }, ({ code, message }) => lines.push(`${code}: ${message}`));
      return done.ok ? lines : [...lines, `error: ${done.error}`];
    },
  };
}

/** Starts a run with a named pipe that has given the run `text`. */
async function startedWithPipe(file: string, text: string, options: Partial<RunOptions> = {}) {
  onTestFinished(forgetNamedPipes);
  execFileSync('mkfifo', [file]);
  const [, project] = await Promise.all([writeFile(file, text), started(options)]);
  return project;
}

describe.each(commands)('%s', (command) => {
  it.each([
    ['an empty read', () => writeFile('.env', ''), 'the pipe was empty'],
    ['a read of blank lines', () => writeFile('.env', '\n'), 'the pipe was empty'],
    ['the removal of the pipe', async () => rmSync('.env'), 'the pipe is gone'],
  ])('keeps the text of a pipe after %s, and says so once', async (_, spoil, reason) => {
    enterProject({ Procfile });
    const { ask, valuesOf } = await startedWithPipe('.env', 'SECRET=first', twoWebs);
    const [, lines] = await Promise.all([spoil(), ask(command)]);
    expect(lines).toEqual([`stale-pipe: keeping the old text of .env: ${reason}`]);
    expect(valuesOf('SECRET')).toEqual(['first']);
  });

  it('reads a pipe once for all replicas', async () => {
    enterProject({ Procfile });
    const { ask, valuesOf } = await startedWithPipe('.env', 'SECRET=first', twoWebs);
    const [, lines] = await Promise.all([writeFile('.env', 'SECRET=second'), ask(command)]);
    expect(lines.filter((line) => !line.startsWith('changed-variables'))).toEqual([]);
    expect(valuesOf('SECRET')).toEqual(['second']);
  });

  it('names the variables that the command adds, changes and removes, but no value', async () => {
    enterProject({ Procfile: 'web: exec sleep 1000', '.env': 'SAME=hunter1\nCHANGED=hunter2\nGONE=hunter3' });
    const { ask } = await started(twoWebs);
    writeFileSync('.env', 'SAME=hunter1\nCHANGED=hunter4\nNEW=hunter5\nalso_new=');
    expect(await ask(command)).toEqual([
      'changed-variables: variables of web: added NEW, also_new; changed CHANGED; removed GONE',
    ]);
    expect(await ask(command)).toEqual([]);
  });

  it.each(['goreman', 'compose'] as const)(
    'says once that the environment overrides an edit (%s)',
    async (envRules) => {
      enterProject({ Procfile, '.env': 'EDITED=hunter1\nGONE=hunter1\nUNTOUCHED=other\nREVERTED=other' });
      for (const name of ['EDITED', 'GONE', 'UNTOUCHED', 'REVERTED']) vi.stubEnv(name, 'hunter1');
      const { ask, valuesOf } = await started({ ...twoWebs, envRules });
      writeFileSync('.env', '\nEDITED=hunter2\nUNTOUCHED=other\nREVERTED=hunter1');
      const lines = await ask(command);
      expect(lines).toEqual([
        expect.stringMatching(/^overridden-edit: the edit of EDITED, GONE in \.env has no effect/),
      ]);
      expect([lines.join().includes('hunter'), valuesOf('EDITED')]).toEqual([false, ['hunter1']]);
      expect(await ask(command)).toEqual([]);
    },
  );

  it('warns of an unset reference that an edit has brought', async () => {
    enterProject({ Procfile, '.env': 'A=1', own: 'B=${x}', 'clusterctl.yaml': 'defaults: { envFile: own }' });
    const { ask } = await started();
    writeFileSync('.env', 'A=${x}');
    const lines = await ask(command);
    expect(lines.filter((line) => line.startsWith('env-file'))).toEqual([
      expect.stringContaining('.env:1:1: A is empty'),
    ]);
  });
});

it('a rolling restart waits only once for a pipe without a writer', async () => {
  enterProject({ Procfile });
  const { ask } = await startedWithPipe('.env', 'SECRET=first', twoWebs);
  const read = vi.spyOn(pipes, 'readPipe').mockResolvedValue(err(new Error('late')));
  onTestFinished(() => read.mockRestore());
  expect(await ask('rolling-restart')).toEqual(['stale-pipe: keeping the old text of .env: late']);
  expect(read).toHaveBeenCalledOnce();
});

it.each<[string, string, Record<string, string>, Partial<RunOptions>]>([
  ['secrets', 'SECRET=first', {}, { envFiles: [['secrets']] }],
  ['own', 'SECRET=first', { 'clusterctl.yaml': 'defaults: { envFile: { path: own, optional: true } }' }, {}],
  ['clusterctl.yaml', 'defaults: { env: { SECRET: first } }', {}, {}],
  ['clusterctl.yml', 'defaults: { env: { SECRET: first } }', {}, {}],
])('scale and reload use the text of the removed pipe %s', async (file, text, files, options) => {
  enterProject({ Procfile, ...files });
  const { run, ask, valuesOf } = await startedWithPipe(file, text, options);
  rmSync(file);
  expect(await run.scale({ web: 2 })).toMatchObject({ ok: true });
  expect(await ask('reload')).toEqual([expect.stringContaining('the pipe is gone')]);
  expect(valuesOf('SECRET')).toEqual(['first']);
});

it('an invalid text does not replace the last good text of a pipe', async () => {
  enterProject({ Procfile });
  const { run, ask, valuesOf } = await startedWithPipe('.env', 'SECRET=first');
  const [, lines] = await Promise.all([writeFile('.env', 'the vault is locked'), ask('restart', 'web')]);
  expect(lines).toEqual([expect.stringMatching(/^stale-settings: .*\.env:1:1: not an assignment/)]);
  expect(await run.scale({ web: 2 })).toMatchObject({ ok: true });
  expect(valuesOf('SECRET')).toEqual(['first']);
});

it("a regular file in a pipe's place ends the memory of the pipe", async () => {
  enterProject({ Procfile });
  const { ask, valuesOf } = await startedWithPipe('.env', 'SECRET=first');
  rmSync('.env');
  writeFileSync('.env', 'SECRET=second');
  await ask('reload');
  expect(valuesOf('SECRET')).toEqual(['second']);
  rmSync('.env');
  expect(await ask('reload')).toEqual(['changed-variables: variables of web, jobs: removed SECRET']);
});

it.each(['.env', 'clusterctl.yaml'])('%s as an empty pipe at the start gets empty-pipe', async (file) => {
  enterProject({});
  onTestFinished(forgetNamedPipes);
  execFileSync('mkfifo', [file]);
  const [, { notices }] = await Promise.all([writeFile(file, ''), planned()]);
  expect(notices).toMatchObject([{ code: 'empty-pipe', place: file }]);
});

it.each(['.env', 'clusterctl.yaml'])('%s as an empty pipe refuses a test', async (file) => {
  enterProject({});
  onTestFinished(forgetNamedPipes);
  execFileSync('mkfifo', [file]);
  const [, result] = await Promise.all([writeFile(file, ''), planned({ isIsolated: true })]);
  expect(result).toEqual({ plan: null, notices: [expect.stringContaining(`${file}: this pipe was empty`)] });
});

it('an empty regular file gets no message', async () => {
  enterProject({ '.env': '' });
  expect((await planned()).notices).toEqual([]);
});

it('a restart names only the changes of its own processes, also the changes in the settings', async () => {
  enterProject({ Procfile, '.env': 'A=1' });
  const { ask } = await started();
  writeFileSync('.env', 'A=2');
  writeFileSync('clusterctl.yaml', 'processes: { jobs: { env: { B: 1 } } }');
  expect(await ask('restart', 'web')).toEqual(['changed-variables: variables of web: changed A']);
  expect(await ask('reload')).toEqual(['changed-variables: variables of jobs: added B; changed A']);
});

it.each<[string, Record<string, string>, Partial<RunOptions>]>([
  ["foreman's rules", {}, { envRules: 'foreman' }],
  ['envFile', { 'clusterctl.yaml': 'defaults: { envFile: .env }' }, {}],
])('an edit that overrides the environment through %s is only a change', async (_, files, options) => {
  enterProject({ Procfile, '.env': 'A=1', ...files });
  vi.stubEnv('A', '1');
  const { ask } = await started(options);
  writeFileSync('.env', 'A=2');
  expect(await ask('reload')).toEqual(['changed-variables: variables of web, jobs: changed A']);
});
