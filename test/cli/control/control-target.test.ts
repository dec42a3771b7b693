import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { valuesOf } from '../../../src/cli/command-line/flags.ts';
import { targetFlags } from '../../../src/cli/command-line/shared-flags.ts';
import { sourcesHere, wordsNaming } from '../../../src/cli/control/control-target.ts';
import { resolveSettings } from '../../../src/cli/project/read-settings.ts';
import { parseSettings } from '../../../src/cli/project/settings-file.ts';
import { runVariable } from '../../../src/run/addresses/variables.ts';
import { testFlagsEnv } from '../../../src/run/isolation/routing/test-flags.ts';
import { defaultOptions } from '../../../src/run/options.ts';
import { noteOrigin } from '../../../src/supervisor/control/origin.ts';
import { type Source, socketPath } from '../../../src/supervisor/control/path.ts';
import { parsed } from '../command-line.ts';

const before = process.env[runVariable];
beforeEach(() => {
  delete process.env[runVariable];
});
afterEach(() => {
  if (before === undefined) delete process.env[runVariable];
  else process.env[runVariable] = before;
});

/** Returns the runs that a command line may mean beside this settings file. */
async function meant(file: string, text: string, ...argv: string[]) {
  const { given, fileDefaults } = resolveSettings((await parsed(...argv)).given, parseSettings(file, text).settings);
  return sourcesHere(valuesOf(targetFlags, given, fileDefaults));
}

const procfile = (file: string): Source => ({ type: 'procfile', file: resolve(file) });
const cluster = (stateDir: string): Source => ({ type: 'cluster', stateDir: resolve(stateDir) });

describe('a command beside a `.foreman` that names a Procfile', () => {
  const settings = ['.foreman', 'procfile: config/Procfile.dev\n'] as const;

  it('means the run around the command, not the run of that Procfile', async () => {
    process.env[runVariable] = '/tmp/around';
    expect(await meant(...settings, 'stop')).toEqual([cluster('/tmp/around')]);
    expect(await meant('.goreman', 'port: 9000\n', 'stop')).toEqual([cluster('/tmp/around')]);
    expect(await meant(...settings, 'stop', '-f', 'Procfile')).toEqual([procfile('Procfile')]);
  });

  it('also finds the generated cluster of this folder', async () => {
    expect(await meant(...settings, 'status')).toEqual([procfile('config/Procfile.dev'), cluster('.clusterctl')]);
    expect(await meant(...settings, '-p', '9000', 'status')).toEqual([{ type: 'number', number: 9000 }]);
    expect(await meant(...settings, 'status', '--members', '3')).toEqual([cluster('.clusterctl')]);
  });

  it('means the cluster in the folder that --state-dir names, before the run of that Procfile with this folder', async () => {
    expect(await meant(...settings, 'status', '--state-dir', 'x')).toEqual([
      cluster('x'),
      procfile('config/Procfile.dev'),
    ]);
    expect(await meant(...settings, 'status', '--state-dir', 'x', '-f', 'P')).toEqual([procfile('P')]);
    expect(await meant(...settings, '-p', '9000', 'status', '--state-dir', 'x')).toEqual([
      { type: 'number', number: 9000 },
    ]);
  });
});

describe('a command inside `test -f P --members 3`', () => {
  const test = cluster('/tmp/around');
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'ctl-'));
    const flags = testFlagsEnv({ ...defaultOptions, procfile: 'P', procfileCluster: { members: 3, flags: '' } });
    const variables = { ...flags, [runVariable]: '/tmp/around', XDG_RUNTIME_DIR: folder, HOME: folder };
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });

  it.each([
    ['-f ./P', test],
    ['--members 3', test],
    ['-f P --state-dir /tmp/around', test],
    ['-f Other', procfile('Other')],
    ['--members 1', cluster('.clusterctl')],
    ['--members 3 --state-dir x', cluster('x')],
    ['-f P -p 9000', { type: 'number', number: 9000 }],
  ])('with %s means %j', async (flags, source) => {
    expect(await meant('.goreman', '', ...flags.split(' '), 'status')).toEqual([source]);
  });

  it('with -f P means the test, although .goreman has the number of the development run', async () => {
    expect(await meant('.goreman', 'port: 9000\n', 'status', '-f', 'P')).toEqual([test]);
  });

  it('with -f P means the run of P once the script has started that run', async () => {
    mkdirSync(join(folder, 'clusterctl'), { mode: 0o700 });
    noteOrigin({ source: procfile('P'), folders: [], socket: socketPath(join(folder, 'clusterctl'), procfile('P')) });
    expect(await meant('.goreman', '', 'status', '-f', 'P')).toEqual([procfile('P')]);
  });
});

describe('the words that name a run', () => {
  const cwd = process.cwd();
  let folder: string;
  beforeEach(() => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), 'clusterctl-named-')));
    process.chdir(folder);
  });
  afterEach(() => {
    process.chdir(cwd);
    rmSync(folder, { recursive: true, force: true });
  });

  it('are needed by all runs but the runs that commands mean in this folder', async () => {
    const named = (...sources: readonly Source[]) => sources.map((source) => wordsNaming(source).join(' '));
    const here = [procfile('Procfile'), cluster('.clusterctl')];
    expect(named(...here)).toEqual(['', '']);
    writeFileSync('Procfile', '');
    expect(named(...here)).toEqual(['', '--state-dir .clusterctl']);
    const others: Source[] = [procfile('Procfile.dev'), procfile('/srv/Procfile'), { type: 'number', number: 9000 }];
    expect(named(...others)).toEqual(['-f Procfile.dev', '-f /srv/Procfile', '-p 9000']);
    for (const source of [...others, cluster('.clusterctl')])
      expect(await meant('.goreman', '', ...wordsNaming(source), 'logs', '-f')).toEqual([source]);
    writeFileSync('.foreman', '');
    expect(named(procfile('Procfile'))).toEqual(['-f Procfile']);
  });
});
