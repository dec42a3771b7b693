/** How processes end: in which order, by which signals, and with which daemons. */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { isAlive } from '../../../src/supervisor/process/alive.ts';
import { isLinux, setsid, stateOf } from '../../support/machine/processes.ts';
import { project } from '../supervisor-project.ts';

const here = project();
const { write, run, command, processes } = here;
const read = (file: string) => (existsSync(join(here.cwd, file)) ? readFileSync(join(here.cwd, file), 'utf8') : '');
const idle = 'echo up; while :; do sleep 0.05 & wait $!; done';

describe('what depends on a process', () => {
  const files = {
    'slow.sh': `trap 'sleep $2; echo $1 >> ends; exit 0' TERM INT; ${idle}`,
    Procfile: 'db: exec sh slow.sh db 0\nmigrate: true\napp: exec sh slow.sh app 0.3\n',
    'clusterctl.yaml': `defaults: { ready: { log: up } }
processes: { migrate: { dependsOn: [db], ready: finished }, app: { dependsOn: [migrate] } }`,
  };

  it('ends before it, also across a task, in a restart, a reload and a stop', async () => {
    write(files);
    const started = run('start');
    await started.seen(/app \| ready after/);
    await command('run', 'restart', 'db', 'app');
    await started.seen(/(?:app \| ready after[\s\S]*){2}/);
    write({ '.env': 'CHANGED=1\n' });
    await command('run', 'reload');
    await started.seen(/(?:app \| ready after[\s\S]*){3}/);
    await started.endBy('SIGINT');
    expect(read('ends')).toBe('app\ndb\n'.repeat(3));
  });

  it('ends before it after test', async () => {
    write(files);
    expect(await command('test', 'true')).toEqual(['', expect.any(String), 0]);
    expect(read('ends')).toBe('app\ndb\n');
  });

  it('is killed after its grace period, and the other still gets its own', async () => {
    write({
      ...files,
      Procfile: `db: exec sh slow.sh db 0\napp: trap '' TERM; ${idle}\n`,
      'clusterctl.yaml': 'defaults: { ready: { log: up } }\nprocesses: { app: { dependsOn: [db], grace: 200ms } }',
    });
    const started = run('start');
    await started.seen(/app \| ready after/);
    await started.endBy('SIGTERM');
    expect(started.lines.filter((line) => /terminated|exited/.test(line))).toEqual([
      'app | terminated by SIGKILL',
      'db | exited with code 0',
    ]);
  });
});

it('USR1 and USR2 reach the processes, and QUIT lets them clean up', async () => {
  write({ Procfile: `a: for s in USR1 USR2; do trap "echo got $s" $s; done; trap 'echo clean; exit' TERM; ${idle}\n` });
  const started = run('start');
  await started.seen(/a \| up/);
  for (const signal of ['USR1', 'USR2'] as const) {
    started.child.kill(`SIG${signal}`);
    await started.seen(new RegExp(`got ${signal}`));
  }
  expect(await started.endBy('SIGQUIT')).toMatchObject({ code: 0 });
  expect([started.lines.includes('a | clean'), started.stderr]).toEqual([true, '']);
});

it('warns as process 1 that orphans stay', ({ skip }) => {
  const asFirst = ['--user', '--map-current-user', '--pid', '--fork', '--mount-proc'];
  skip(spawnSync('unshare', [...asFirst, 'true']).status !== 0, 'needs unshare, and the right to use it');
  write({ Procfile: 'a: true\n' });
  const bin = fileURLToPath(new URL('../../../bin/clusterctl', import.meta.url));
  const { stderr } = spawnSync('unshare', [...asFirst, bin, 'start', '--control=false', '--history=false'], {
    cwd: here.cwd,
    // In its pid namespace, the supervisors of other tests look dead, and it would remove their admin sockets.
    env: { ...process.env, XDG_RUNTIME_DIR: here.cwd },
  });
  expect(stderr.toString()).toMatch(/hint: as process 1, .*docker run --init/);
});

describe('a launcher that leaves a daemon', () => {
  /** Like Redis, the daemon has a session of its own, and neither the environment nor the standard streams of its launcher. */
  const launcher = `${setsid} env -i sh -c 'echo $$ > id.new; mv id.new id; exec sleep 100' < /dev/null > /dev/null 2>&1 &
until [ -e id ]; do sleep 0.01; done`;
  const settings = { pidFile: 'pidFile: id', stop: `stop: 'kill $(cat id); echo stopped'` };
  async function startWith(setting: string) {
    write({
      'launch.sh': launcher,
      Procfile: 'db: rm -f id; sh launch.sh\n',
      'clusterctl.yaml': `processes: { db: { ready: finished, ${setting} } }`,
    });
    const started = run('start');
    await started.seen(/Starting db/);
    expect((await command('wait'))[2]).toBe(0);
    return { started, pid: Number(read('id')) };
  }

  it('has it ended, with a line that says how to keep it', async ({ skip }) => {
    skip(!isLinux, 'only Linux finds a daemon without its environment');
    write({ 'launch.sh': launcher, Procfile: 'db: sh launch.sh\n' });
    expect((await command('start'))[0]).toContain(
      'terminating its remaining child processes; to keep a daemon, set pidFile or stop',
    );
    expect(isAlive(Number(read('id')))).toBe(false);
  });

  // Without a pid file, only Linux can wait for a daemon that has no environment.
  it.each(Object.entries(settings).filter(([key]) => isLinux || key === 'pidFile'))(
    'keeps it with %s, restarts it, and ends it with the run',
    async (key, setting) => {
      const { started, pid } = await startWith(setting);
      expect([isAlive(pid), await processes()]).toMatchObject([
        true,
        [{ state: 'running', ...(key === 'pidFile' && { pid }) }],
      ]);
      await command('run', 'restart', 'db');
      await command('wait');
      const next = Number(read('id'));
      expect([isAlive(pid), isAlive(next)]).toEqual([false, true]);
      await started.endBy('SIGTERM');
      expect([isAlive(next), started.lines.includes('db | stopped')]).toEqual([false, key === 'stop']);
    },
  );

  it.each(Object.entries(settings))('ends it with %s if the supervisor is killed', async (key, setting) => {
    const { started, pid } = await startWith(setting.replace('echo stopped', 'touch stopped'));
    await started.endBy('SIGKILL');
    await expect.poll(() => [isAlive(pid), existsSync(join(here.cwd, 'stopped'))]).toEqual([false, key === 'stop']);
  });

  it('sees it die, and lets faults reach it', async () => {
    const { started, pid } = await startWith('pidFile: id, restart: on-failure');
    process.kill(pid, 'SIGKILL');
    await started.seen(/has ended, which counts as a failure[\s\S]*Starting db/);
    await command('wait');
    expect((await command('fault', 'pause', 'db'))[2]).toBe(0);
    expect(stateOf(Number(read('id')))).toBe('T');
    await command('fault', 'kill', 'db');
    // On macOS, the daemon counts as alive until process 1 has reaped it.
    await expect.poll(() => isAlive(Number(read('id')))).toBe(false);
  });

  it('leaves the process in an old pid file alone', async () => {
    const other = spawn('sleep', ['100']);
    try {
      write({
        id: `${other.pid}\n`,
        Procfile: 'db: true\n',
        'clusterctl.yaml': 'processes: { db: { pidFile: id, grace: 100ms } }',
      });
      const started = run('start');
      await started.seen(/Starting db/);
      expect(await processes()).toMatchObject([{ ready: false }]);
      await started.endBy('SIGTERM');
      expect(isAlive(other.pid ?? 0)).toBe(true);
    } finally {
      other.kill();
    }
  });

  it('sends the signal if the stop command fails', async () => {
    const { started, pid } = await startWith('pidFile: id, stop: exit 3');
    await started.endBy('SIGTERM');
    expect(started.lines).toContain('db | the stop command has failed (exited with code 3): sending SIGTERM');
    expect(isAlive(pid)).toBe(false);
  });
});
