/** What restart, stop, start --detach, status and exec report about a run. */
import { describe, expect, it } from 'vitest';
import { project } from '../supervisor-project.ts';

const { write, run, command, processes } = project();
const idle = 'echo up; exec sleep 100';

async function start(...args: string[]) {
  const started = run('start', '--set-ports=false', ...args);
  await started.seen(/web(\.1)? \| up/);
  return started;
}

async function states(): Promise<string[]> {
  return (await processes()).map(({ name, state }) => `${name} ${state}`);
}

describe('restart', () => {
  it('reports an invalid file, which is only a warning below run', async () => {
    write({ Procfile: `web: ${idle}` });
    await start();
    write({ 'clusterctl.yaml': 'processes: { web: { evn: { A: new } } }' });
    const report = expect.stringMatching(/keeping the old settings: clusterctl.yaml:1:\d+.*evn/);
    expect(await command('restart', 'web')).toEqual(['', report, 1]);
    expect(await command('run', 'restart', 'web')).toEqual(['', report, 0]);
  });

  it.each([
    ['no', '\n  broken\nclusterctl: warning: the run has ended, because no process is left\n'],
    ['always', ', and is waiting to restart\n  broken\n'],
  ])('quotes a process that exits at once, with restart: %s', async (policy, rest) => {
    write({ Procfile: 'web: sh web.sh', 'web.sh': idle, 'clusterctl.yaml': `defaults: { restart: ${policy} }` });
    await start();
    write({ 'web.sh': 'echo broken; exit 3' });
    expect(await command('restart', 'web')).toEqual(['', `clusterctl: web exited with code 3${rest}`, 1]);
  });

  it('restarts all processes without names, and reports a failed dependency', async () => {
    write({
      Procfile: `migrate: test ! -f broken\nweb: ${idle}`,
      'clusterctl.yaml':
        'processes: { migrate: { ready: finished }, web: { dependsOn: [migrate], ready: { log: up } } }',
    });
    await start();
    expect(await command('restart')).toEqual(['', '', 0]);
    expect((await processes()).map(({ restarts }) => restarts)).toEqual([1, 1]);
    expect((await command('status'))[0]).toMatch(/^migrate +done /m);
    write({ broken: '' });
    expect(await command('restart')).toEqual([
      '',
      expect.stringMatching(/migrate exited with code 1\n.*web was not started/),
      1,
    ]);
  });

  it('exits with 124 if a process is not ready within --timeout', async () => {
    write({ Procfile: `web: ${idle}`, 'clusterctl.yaml': 'defaults: { ready: { log: never } }' });
    await start();
    expect(await command('restart', '--timeout=100ms')).toEqual([
      '',
      expect.stringMatching(/web is waiting for .*never/),
      124,
    ]);
  });
});

it('reload warns about a new process that exits at once', async () => {
  write({ Procfile: `web: ${idle}` });
  await start();
  write({ Procfile: `web: ${idle}\njob: exit 4` });
  expect(await command('reload')).toEqual(['', 'clusterctl: warning: job exited with code 4\n', 0]);
});

it('stop NAME keeps the run alive, and run stop reports that it ends', async () => {
  write({ Procfile: `web: ${idle}\nworker: ${idle}` });
  const started = await start();
  expect(await command('stop', 'web', 'worker')).toEqual(['', '', 0]);
  expect(await states()).toEqual(['web stopped', 'worker stopped']);
  expect(await command('run', 'start', 'web', 'worker')).toEqual(['', '', 0]);
  expect(await command('run', 'stop', 'web', 'worker')).toEqual(['', expect.stringContaining('the run has ended'), 0]);
  expect((await started.ended).code).toBe(0);
});

it('starts the dependencies and the new instances of an entry with autostart: false', async () => {
  write({
    Procfile: `web: ${idle}\nqueue: ${idle}\njob: ${idle}`,
    'clusterctl.yaml': 'processes: { queue: { autostart: false }, job: { autostart: false, dependsOn: [queue] } }',
  });
  await start();
  await command('run', 'scale', 'queue=2');
  expect(await states()).toContain('queue.2 stopped');
  await command('run', 'restart', 'job');
  await command('run', 'scale', 'job=2');
  expect(await states()).toEqual(['web', 'queue', 'queue.2', 'job', 'job.2'].map((name) => `${name} running`));
});

it.each([
  ['web', ['db', 'api', 'web']],
  ['-m=web=1', ['db.1', 'api.1', 'web.1']],
])('start %s --with-deps runs indirect dependencies, and nothing else', async (choice, names) => {
  write({
    Procfile: ['db', 'api', 'web', 'other'].map((name) => `${name}: ${idle}`).join('\n'),
    'clusterctl.yaml': 'processes: { api: { dependsOn: [db] }, web: { dependsOn: [api] } }',
  });
  await start(choice, '--with-deps');
  await command('reload');
  expect(await states()).toEqual(names.map((name) => `${name} running`));
});

it('start --detach shows what it waits for, and that --timeout is not its limit', async () => {
  write({
    Procfile: `db: ${idle}\nweb: ${idle}`,
    'clusterctl.yaml': 'processes: { db: { ready: { log: never } }, web: { dependsOn: [db] } }',
  });
  const started = run('start', '--detach', '--timeout=1s', '--set-ports=false');
  await started.complained(/web is waiting for db/);
  expect(started.stderr).toMatch(/--timeout sets the grace period.*--deadline.*\n.*db is waiting for .*never/);
});

it('stop leaves a finished task done', async () => {
  write({ Procfile: `migrate: true\nweb: ${idle}` });
  await (await start()).seen(/migrate \| exited/);
  await command('stop', 'migrate', 'web');
  expect((await command('status'))[0]).toMatch(/^migrate +done .*\nweb +stopped /m);
});
