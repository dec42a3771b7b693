/** What changes a run while it lasts: files that are watched, scaling, and processes that start on request. And their variables. */
import { renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { withoutDockerShims } from '../../support/containers/docker-shims.ts';
import { project } from '../supervisor-project.ts';

const here = project();
const { write, run, command, processes } = here;
const at = (file: string) => join(here.cwd, file);
const names = async () => (await processes()).map(({ name }) => name);

describe('watch', () => {
  it('restarts once for each save, move or removal, and not for what is ignored', async () => {
    write({
      'src/a.ts': '1',
      'outside/old.ts': '',
      Procfile: 'web: exec sleep 100\n',
      'clusterctl.yaml': 'processes: { web: { watch: ["src/**/*.ts", "!*.test.ts", later] } }',
    });
    const started = run('start');
    await started.seen(/watching 1 file\n/);
    const steps: [string, () => void][] = [
      [
        'src/a.ts',
        () => [
          write({ 'src/a.test.ts': '', 'src/x.md': '', 'src/a.tmp': '2' }),
          renameSync(at('src/a.tmp'), at('src/a.ts')),
        ],
      ],
      ['src/a.ts', () => [renameSync(at('src/a.ts'), at('src/a.ts~')), write({ 'src/a.ts': '3' })]],
      ['src/in/old.ts', () => renameSync(at('outside'), at('src/in'))],
      ['src/in/old.ts', () => renameSync(at('src/in'), at('outside'))],
      ['src/a.ts', () => rmSync(at('src'), { recursive: true })],
      ['src/new/b.ts', () => write({ 'src/new/b.ts': '' })],
      ['later/c', () => write({ 'later/c': '' })],
    ];
    for (const [done, [, change]] of steps.entries()) {
      change();
      await started.seen(new RegExp(`(?:Starting web[\\s\\S]*?){${done + 2}}`));
    }
    expect(started.lines.filter((line) => line.includes('changed'))).toEqual(
      steps.map(([file]) => `web | ${file} has changed: restarting`),
    );
  });

  it('waits for the repair of a process that has crashed, and leaves one alone that was stopped', async () => {
    write({
      'web.sh': 'exit 1',
      Procfile: 'web: sh web.sh\nother: exec sleep 100\n',
      'clusterctl.yaml': 'defaults: { watch: "*.sh" }',
    });
    const started = run('start');
    await started.seen(/web \| exited with code 1/);
    await started.seen(/watching 1 file/);
    await command('run', 'stop', 'other');
    write({ 'web.sh': 'echo repaired; exec sleep 100' });
    await started.seen(/repaired/);
    expect((await processes()).map(({ state }) => state)).toEqual(['running', 'stopped']);
  });

  it('restarts instances one at a time, and keeps the others if the first fails', async () => {
    const good = 'sleep 0.1; echo up; exec sleep 100';
    write({
      'web.sh': good,
      Procfile: 'web: exec sh web.sh\n',
      'clusterctl.yaml': 'processes: { web: { watch: web.sh, ready: { log: up } } }',
    });
    const started = run('start', '-m', 'web=2');
    await started.seen(/watching/);
    await started.seen(/(?:ready after[\s\S]*){2}/);
    const before = started.lines.length;
    write({ 'web.sh': `${good}\n` });
    await started.seen(/(?:ready after[\s\S]*?){4}/);
    expect(started.lines.slice(before).flatMap((line) => /^web.\d \| (?:terminated|ready)/.exec(line) ?? [])).toEqual([
      'web.1 | terminated',
      'web.1 | ready',
      'web.2 | terminated',
      'web.2 | ready',
    ]);
    write({ 'web.sh': 'exit 1' });
    await started.seen(
      /web.1 is not ready after its restart: it exited \(see clusterctl logs web.1\); not restarted: web.2/,
    );
  });
});

describe('run scale', () => {
  it('adds and removes instances, and touches nothing else', async () => {
    write({ Procfile: 'web: echo on $PORT; exec sleep 100\nother: exec sleep 100\n' });
    const started = run('start', '--base-port', '7300');
    await started.seen(/on 7300/);
    const before = await processes();
    write({ Procfile: 'web: echo on $PORT; exec sleep 100\nother: exec sleep 200\n' });
    expect(await command('run', 'scale', 'web=3')).toEqual(['', '', 0]);
    await started.seen(/web.3 \| on 7302/);
    expect((await processes()).filter(({ name }) => !name.includes('.')).map(({ pid }) => pid)).toEqual(
      before.map(({ pid }) => pid),
    );
    await command('run', 'reload');
    expect(await names()).toEqual(['web', 'web.2', 'web.3', 'other']);
    await command('fault', 'stop', 'web');
    expect((await processes()).map(({ state }) => state)).toEqual(['stopped', 'running', 'running', 'running']);
    await command('run', 'scale', 'web=0', 'other=2');
    expect(await names()).toEqual(['other', 'other.2']);
    await command('run', 'start', 'web');
    expect(await names()).toContain('web');
    expect((await command('run', 'scale', 'wbe=2')).slice(1)).toEqual([expect.stringContaining('no entry wbe'), 1]);
    expect((await command('run', 'scale', 'web=101')).slice(1)).toEqual([
      expect.stringContaining('between 0 and 100'),
      2,
    ]);
  });
});

it('autostart: false leaves a process to run start, to its name, and to those that need it', async () => {
  write({
    Procfile: 'web: exec sleep 100\ndb: exec sleep 100\nseed: echo seeded\n',
    'clusterctl.yaml': 'processes: { web: { dependsOn: [db] }, db: { autostart: false }, seed: { autostart: false } }',
  });
  expect((await command('test', 'true'))[2]).toBe(0);
  expect((await command('start', 'seed'))[0]).toContain('seeded');
  const started = run('start');
  await started.seen(/seed \| autostart is off/);
  await command('run', 'restart-all');
  expect((await command('wait'))[2]).toBe(0);
  expect(await processes()).toMatchObject([
    { state: 'running' },
    { state: 'running' },
    { startedAt: null, dormant: true },
  ]);
  await command('run', 'start', 'seed');
  await started.seen(/seeded/);
});

it('gives a process its env file, an extended PATH and the ports of the others, also under exec', async () => {
  write({
    '.env': 'A=shared\nB=shared\n',
    'web.env': 'A=own\nC=own\n',
    Procfile: `web: ls Procfile; echo $A $B $C \${PATH%%:/*} $API\napi: echo $A $CLUSTERCTL_PORT_WEB\n`,
    'clusterctl.yaml': `defaults: { env: { PATH: "all:$PATH" } }
processes: { web: { envFile: web.env, env: { C: set, PATH: "./tools:$PATH", API: "localhost:$CLUSTERCTL_PORT_API", D: $A } } }`,
  });
  const [printed] = await command('start', '--prefix=false', '--base-port', '7300');
  expect(withoutDockerShims(printed).trimEnd().split('\n').sort()).toEqual([
    'Procfile',
    'own shared set ./tools:all localhost:7400',
    'shared 7300',
  ]);
  expect((await command('exec', 'web'))[0]).toContain('Procfile\nown shared set ./tools:all ');
  expect((await command('check'))[1]).toContain('web.env.D: $A is not expanded');
  rmSync(at('web.env'));
  expect((await command('start')).slice(1)).toEqual([expect.stringContaining('web.env: cannot read this env file'), 1]);
});
