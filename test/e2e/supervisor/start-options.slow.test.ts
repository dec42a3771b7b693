import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { startHarness } from './start-harness.ts';

const { place, clusterctl, runIn, procfile, startCase } = startHarness();

describe('clusterctl start', () => {
  it('ends all when one has ended, if it is told to', async () => {
    procfile('done: echo done\nweb: sleep 60\n');
    const run = clusterctl('start', '--exit-on-any');
    expect((await run.ended).code).toBe(0);
    expect(run.lines).toEqual(expect.arrayContaining(['done | exited with code 0', 'web | terminated by SIGTERM']));
  });

  it('ends all when one fails, if told so, with code 1', async () => {
    const run = startCase('05-exit3', '-exit-on-error', '--set-ports=false');
    expect((await run.ended).code).toBe(1);
    expect(run.stderr).toBe('clusterctl: bad exited with code 3\n');
  });

  it('exits with the code of its processes, if told so', async () => {
    procfile('a: exit 3\nb: sleep 0.3; exit 5\n');
    const [first, max] = [clusterctl('start', '--exit-code=first'), clusterctl('start', '--exit-code', 'max')];
    expect(await Promise.all([first.ended, max.ended])).toMatchObject([{ code: 3 }, { code: 5 }]);
  });

  it('stays when all have ended, if told so', async () => {
    procfile('a: true\n');
    const run = clusterctl('start', '--exit-on-stop=false');
    await run.seen(/exited with code 0/);
    expect((await run.endBy('SIGINT')).code).toBe(0);
  });

  it('explains what every process really gets', async () => {
    procfile('p: true\nq: true\n');
    writeFileSync(join(place.cwd, '.env'), 'A=file\nPORT=7000\nPS=x\n');
    writeFileSync(join(place.cwd, 'clusterctl.yaml'), 'processes: { q: { env: { A: own } } }\n');
    const [foreman, without] = [
      clusterctl('env', '--explain', '--env-rules=foreman'),
      clusterctl('env', '--explain', '--set-ports=false'),
    ];
    await Promise.all([foreman.ended, without.ended]);
    const ofA = '.env:1: A="file" (used, but by q: clusterctl.yaml has it)';
    const [ofPS, own] = ['.env:3: PS="x" (not used: each process has its own)', 'clusterctl.yaml: A="own" (used by q)'];
    expect(foreman.lines).toEqual([ofA, '.env:2: PORT="7000" (used as --base-port)', ofPS, own]);
    expect(without.lines).toEqual([ofA, '.env:2: PORT="7000" (used)', ofPS, own]);
  });

  it('adds what env files say, and stops at one that it cannot read', async () => {
    procfile('p: echo A=$A Z=$Z PORT=$PORT\n');
    writeFileSync(join(place.cwd, '.env'), 'A="from file"\nZ=file\nPORT=7000\n');
    const [goreman, foreman, explained] = [
      runIn({ Z: 'parent' }, 'start'),
      runIn({ Z: 'parent' }, 'start', '--env-rules=foreman'),
      runIn({ Z: 'parent' }, 'env', '--explain'),
    ];
    await Promise.all([goreman, foreman, explained].map((run) => run.ended));
    expect(goreman.lines).toContain('p | A=from file Z=parent PORT=5000');
    expect(foreman.lines).toContain('p | A=from file Z=file PORT=7000');
    expect(explained.lines).toEqual([
      '.env:1: A="from file" (used)',
      '.env:2: Z="file" (not used: the environment has it)',
      '.env:3: PORT="7000" (not used: each process has its own, from --base-port on)',
    ]);

    writeFileSync(join(place.cwd, '.env'), 'A="open\n');
    const broken = clusterctl('start');
    expect(await broken.ended).toMatchObject({ code: 2 });
    expect(broken.stderr).toBe('clusterctl: .env:1:3: unterminated string in the value of A (add a ")\n');
    const missing = clusterctl('start', '-env', 'nosuch');
    expect(await missing.ended).toMatchObject({ code: 1 });
    expect(missing.stderr).toContain('clusterctl: nosuch: cannot read this env file');
  });

  it.each([
    [
      'missing',
      undefined,
      1,
      'Procfile: no such file: create it, name another with -f, or start a cluster without one',
    ],
    ['empty', '# nothing here\n', 1, 'Procfile: no valid entry: write a line such as `web: node server.js`'],
    ['broken', 'ok: true\nweb: a\0b\n', 2, 'Procfile:2:7: a command cannot contain a NUL byte (is this a Procfile?)'],
  ])('says what is wrong with a Procfile that is %s', async (_, text, code, message) => {
    if (text !== undefined) procfile(text);
    const run = clusterctl('start');
    expect((await run.ended).code).toBe(code);
    expect(run.stderr).toContain(`clusterctl: ${message}`);
    expect(run.lines).toEqual([]);
  });

  it('fails if nothing could start', async () => {
    writeFileSync(join(place.cwd, 'Procfile'), 'a: nosuch --flag\nb: exit 3\n');
    writeFileSync(join(place.cwd, 'clusterctl.yaml'), 'processes: { b: { ready: { log: up } } }\n');
    const run = clusterctl('start', '--set-ports=false');
    expect([3, 127]).toContain((await run.ended).code);
    expect(run.stderr).toBe('clusterctl: no process could be started\n');
  });
});
