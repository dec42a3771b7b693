/** bin/clusterctl, help and usage errors. */
import { spawn } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execaSync } from 'execa';
import { describe, expect, it } from 'vitest';
import { cases, startHarness } from './start-harness.ts';

const { place, clusterctl, procfile } = startHarness();

const { version } = JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'));

describe('the launcher', () => {
  it('prints its version through a symlink in another folder, with nothing but PATH', () => {
    symlinkSync(place.installation.bin, join(place.cwd, 'first'));
    symlinkSync('first', join(place.cwd, 'second'));
    const env = { PATH: process.env['PATH'], CDPATH: '/' };
    const run = (program: string, argument: string, folder: string) =>
      execaSync(program, [argument], { cwd: folder, env, extendEnv: false }).stdout;
    expect(run(join(place.cwd, 'second'), '--version', '/')).toBe(`clusterctl ${version}`);
    expect(run('./second', 'version', place.cwd)).toBe(`clusterctl ${version}`);
    expect(run('bin/clusterctl', '-v', place.installation.folder)).toBe(`clusterctl ${version}`);
  });

  it('becomes the program: same process', async () => {
    procfile('a: echo $PPID\n');
    const run = clusterctl('start');
    await run.ended;
    expect(run.lines).toContain(`a | ${run.child.pid}`);
  });

  it('is found by an entry, although it is not on the PATH of the run', () => {
    procfile('v: clusterctl --version\n');
    const bin = join(import.meta.dirname, '../../../bin/clusterctl');
    const env = { PATH: '/usr/bin:/bin', XDG_RUNTIME_DIR: join(place.installation.folder, 'run') };
    const { stdout } = execaSync(bin, ['start', '-b', 'auto'], { cwd: place.cwd, env, reject: false });
    expect(stdout).toContain(`v | clusterctl ${version}`);
  });

  it('says how to build what is not built', async () => {
    mkdirSync(join(place.cwd, 'bin'));
    writeFileSync(join(place.cwd, 'bin/clusterctl'), readFileSync(place.installation.bin), { mode: 0o755 });
    const child = spawn(join(place.cwd, 'bin/clusterctl'), [], { stdio: ['ignore', 'ignore', 'pipe'] });
    let text = '';
    child.stderr.on('data', (chunk) => {
      text += String(chunk);
    });
    const code = await new Promise((resolve) => child.once('close', resolve));
    expect([code, text]).toEqual([1, 'clusterctl: not built: run npm run build\n']);
  });
});

describe('other commands', () => {
  it.each([
    [['check', '-f', join(cases, '18-subset/Procfile')], 0, 'valid procfile detected (web, db, x)\n', ''],
    [['list'], 2, '', 'clusterctl: unknown command list\nDid you mean run list?\n'],
    [['strat'], 2, '', 'clusterctl: unknown command strat\nDid you mean start?\n'],
    [['start', '--mebmers', '3'], 2, '', 'clusterctl: unknown flag --mebmers: did you mean --members?\n'],
    [['start', '--members', '3', '-m', 'x=1'], 2, '', 'clusterctl: --members alone reads no Procfile'],
  ])('%j', async (args, code, stdout, stderr) => {
    const run = clusterctl(...args);
    expect((await run.ended).code).toBe(code);
    expect(run.stdout.toString()).toBe(stdout);
    expect(run.stderr.startsWith(stderr)).toBe(true);
  });

  it.each([['help'], ['start', '--help'], ['check']])(
    'says nothing when its reader is gone: %s %s',
    async (...args) => {
      procfile('a: true\n');
      const run = clusterctl(...args);
      run.child.stdout?.destroy();
      expect(await run.ended).toEqual({ code: 0, signal: null });
      expect(run.stderr).toBe('');
    },
  );

  it('prints each guide that the overview names, without the targets of its links', async () => {
    symlinkSync(join(import.meta.dirname, '../../../docs'), join(place.installation.folder, 'docs'));
    const overview = clusterctl('--help');
    await overview.ended;
    const names = overview.stdout.toString().match(/(?<=guide: clusterctl help )[\w-]+/g) ?? [];
    expect(names).toHaveLength(3);
    for (const name of names) {
      const run = clusterctl('help', name);
      expect((await run.ended).code).toBe(0);
      expect(run.stdout.toString()).toMatch(/^# .*\n## 1\. /s);
      expect(run.stdout.toString()).not.toContain('.md)');
    }
  });

  it('prints the usage for each way to ask for help', async () => {
    for (const args of [[], ['help'], ['--help'], ['start', '-h']]) {
      const run = clusterctl(...args);
      expect((await run.ended).code).toBe(0);
      expect(run.stdout.toString()).toMatch(/^Usage: clusterctl /);
    }
  });
});
