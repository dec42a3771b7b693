/** A run without a command line, in this process. */

import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type Notice, noticeText } from '../../src/base/notices/notice.ts';
import { system } from '../../src/base/system/system.ts';
import { openRun } from '../../src/run/open-run.ts';
import { defaultOptions, type RunOptions } from '../../src/run/options.ts';
import { untilReady } from '../../src/run/processes/ready.ts';
import { planRun } from '../../src/run/project/plan.ts';
import type { Run } from '../../src/run/run.ts';
import { askSupervisor } from '../../src/supervisor/control/client.ts';
import { controlFolder, socketPath } from '../../src/supervisor/control/path.ts';
import { ControlServer } from '../../src/supervisor/control/server.ts';
import { defaultHistoryLimits, historyFolder } from '../../src/supervisor/history/files.ts';
import { HistoryReader } from '../../src/supervisor/history/reader.ts';
import { Output } from '../../src/supervisor/output/output.ts';
import { isAlive } from '../../src/supervisor/process/alive.ts';
import { withoutAirPlay } from '../support/machine/processes.ts';
import { until } from '../support/until.ts';

const timeoutMs = 10_000;
const before = process.env['XDG_RUNTIME_DIR'];
let folder = '';
let printed: string[] = [];
const open: Run[] = [];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ctl-run-'));
  process.env['XDG_RUNTIME_DIR'] = folder;
  printed = [];
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await Promise.all(open.splice(0).map((run) => run.close()));
  if (before === undefined) delete process.env['XDG_RUNTIME_DIR'];
  else process.env['XDG_RUNTIME_DIR'] = before;
  rmSync(folder, { recursive: true, force: true });
});

async function opened(name: string, procfile: string, more: Partial<RunOptions> = {}): Promise<Run> {
  const file = join(folder, name);
  writeFileSync(file, procfile);
  const reader = { report: (notice: Notice) => void printed.push(noticeText(notice)), checkKeys: () => [] };
  const plan = await planRun({ ...defaultOptions, procfile: file, history: null, exitOnStop: false, ...more }, reader);
  const output = new Output((_, done) => done(null), null);
  const style = { colour: false, contained: false, timestamps: false };
  const run = plan.ok ? await openRun(plan.value, { ...reader, output, style }) : plan;
  if (!run.ok) throw new Error(printed.join('\n'));
  open.push(run.value);
  return run.value;
}

const pidsOf = (run: Run) => run.supervisor.processes.map(({ pid }) => pid);

describe('a run', () => {
  it('goes beside another run of the same process, and each run leaves nothing when closed by its owner', async () => {
    const runs = [await opened('a', 'web: exec sleep 60\n'), await opened('b', 'web: exec sleep 60\ntask: true\n')];
    await Promise.all(runs.map((run) => run.start()));
    expect(await Promise.all(runs.map((run) => untilReady(run, timeoutMs)))).toEqual([{ ok: true }, { ok: true }]);
    const [first = [], second = []] = runs.map(pidsOf);
    await runs[0]?.close();
    expect([...first, second[0] ?? 0].map(isAlive)).toEqual([false, true]);
    await runs[1]?.close();
    expect(second.map(isAlive)).toEqual([false, false]);
    expect(readdirSync(join(folder, 'clusterctl'))).toEqual([]);
    expect(withoutAirPlay(printed.join('\n'))).toBe('');
  });

  it('that is closed before its start has started nothing', async () => {
    const run = await opened('a', 'web: exec sleep 60\n');
    await run.close();
    await run.start();
    expect((await run.ended).ends).toEqual([]);
    expect(pidsOf(run)).toEqual([0]);
  });

  it('gives the members of a cluster no port or folder that the environment or .env has for one etcd', async () => {
    const ofOne = ['ETCD_WAL_DIR', 'ETCD_LISTEN_METRICS_URLS', 'ETCD_LISTEN_CLIENT_HTTP_URLS'];
    const envFile = join(folder, '.env');
    writeFileSync(envFile, ofOne.map((name) => `${name}=file\n`).join(''));
    const etcd = join(folder, 'release');
    writeFileSync(etcd, '', { mode: 0o755 });
    const given = async (members: number, more: Partial<RunOptions> = {}) => {
      const formation = { others: 0, counts: new Map([['etcd', members]]) };
      const stateDir = mkdtempSync(join(folder, 'state-'));
      const run = await opened('a', 'etcd: etcd\n', { etcd, fabric: 'off', formation, stateDir, ...more });
      return run.supervisor.processes.map(({ spec }) => ofOne.flatMap((name) => spec.env[name] ?? []).join(' '));
    };
    expect(await given(3, { envFiles: [[envFile]] })).toEqual(['', '', '']);
    for (const name of ofOne) vi.stubEnv(name, 'shell');
    expect(await given(3)).toEqual(['', '', '']);
    expect(await given(1)).toEqual(['shell shell shell']);
    // The project's own etcd may run beside this member.
    expect(await given(1, { isIsolated: true })).toEqual(['']);
    const variables = { ETCD_WAL_DIR: 'meant' };
    expect(await given(1, { isIsolated: true, variables })).toEqual(['meant']);
    expect(await given(2, { variables })).toEqual(['', '']);
    expect(await given(2, { isIsolated: true, variables })).toEqual(['', '']);
    writeFileSync(join(folder, 'clusterctl.yaml'), 'processes: { etcd2: { env: { ETCD_WAL_DIR: own } } }');
    expect(await given(3)).toEqual(['', 'own', '']);
  });

  it('changes the etcd only of processes that look for etcd on the PATH, and not for somebody with a token', async () => {
    const etcd = join(folder, 'release');
    writeFileSync(etcd, '#!/bin/sh\nexec sleep 60\n', { mode: 0o755 });
    writeFileSync(join(folder, 'clusterctl.yaml'), 'processes: { fixed: { env: { PATH: /usr/bin } } }');
    const procfile = `db: etcd\nfixed: etcd\nown: ${folder}/etcd\n`;
    const reasonFor = async (run: Run, name: string, choice = etcd) => {
      const chosen = await run.chooseEtcd(name, choice);
      return chosen.ok ? null : chosen.error;
    };
    vi.stubEnv('PATH', folder);
    const run = await opened('a', procfile, { etcd, config: join(folder, 'clusterctl.yaml') });
    expect(await reasonFor(run, 'db')).toBeNull();
    expect(await reasonFor(run, 'db', 'system')).toBe('db: there is no etcd on the PATH: name a binary or its folder');
    expect(await reasonFor(run, 'fixed')).toContain('the settings of fixed have a PATH');
    expect(await reasonFor(run, 'own')).toContain('the command of own names etcd by a path');
    expect(await reasonFor(run, 'none')).toBe('there is no process none');
    const control = { ...defaultOptions.control, tcp: { host: '127.0.0.1', port: 0 } };
    expect(await reasonFor(await opened('b', procfile, { etcd, control }), 'db')).toContain('--control-tcp');
  });

  it('forgets a choice of etcd that the run has refused', async () => {
    const [usual, other] = ['usual', 'other'].map((name) => join(folder, name));
    for (const etcd of [usual, other]) writeFileSync(etcd ?? '', '#!/bin/sh\nexec sleep 60\n', { mode: 0o755 });
    const procfile = 'db: etcd\n';
    const run = await opened('a', procfile, { etcd: usual ?? '' });
    const path = () => run.supervisor.processes[0]?.spec.env['PATH'];
    const before = path();
    rmSync(join(folder, 'a'));
    expect(await run.chooseEtcd('db', other ?? '')).toMatchObject({ ok: false });
    writeFileSync(join(folder, 'a'), procfile);
    expect(await run.supervisor.execute({ command: 'reload', names: [] })).toMatchObject({ ok: true });
    expect(path()).toBe(before);
  });

  it('does not repeat a task that has succeeded, although processes always restart', async () => {
    writeFileSync(
      join(folder, 'clusterctl.yaml'),
      'defaults: { restart: always }\nprocesses: { web: { dependsOn: [migrate] }, migrate: { ready: finished } }',
    );
    const run = await opened('a', 'migrate: true\nweb: exec sleep 60\n');
    await run.start();
    expect(await untilReady(run, timeoutMs)).toEqual({ ok: true });
    expect(run.supervisor.processes.map(({ starts }) => starts)).toEqual([1, 1]);
  });

  it('starts a process again without the finished task that the process waits for', async () => {
    writeFileSync(
      join(folder, 'clusterctl.yaml'),
      'processes: { web: { dependsOn: [migrate] }, migrate: { ready: finished } }',
    );
    const run = await opened('a', 'migrate: true\nweb: exec sleep 60\n');
    await run.start();
    expect(await untilReady(run, timeoutMs)).toEqual({ ok: true });
    await run.supervisor.execute({ command: 'stop', names: ['web'] });
    expect(await run.supervisor.execute({ command: 'start', names: ['web'] })).toEqual({ ok: true, value: null });
    expect(run.supervisor.processes.map(({ spec, starts }) => [spec.name, starts])).toEqual([
      ['migrate', 1],
      ['web', 2],
    ]);
  });

  it('starts a process again after what its finished task needed, or not at all if that dependency fails', async () => {
    writeFileSync(
      join(folder, 'clusterctl.yaml'),
      'processes: { web: { dependsOn: [migrate] }, migrate: { ready: finished, dependsOn: [db] }, db: { ready: { log: up } } }',
    );
    const go = join(folder, 'go');
    writeFileSync(go, 'echo up; exec sleep 60');
    const db = `until test -s ${go}; do sleep 0.02; done; . ${go}`;
    const run = await opened('a', `web: exec sleep 60\nmigrate: true\ndb: ${db}\n`);
    await run.start();
    expect(await untilReady(run, timeoutMs)).toEqual({ ok: true });
    const seen = () => run.supervisor.processes.map(({ starts, state }) => [starts, state.type]);
    const again = async () => {
      await run.supervisor.execute({ command: 'stop', names: ['web', 'db'] });
      rmSync(go);
      expect(await run.supervisor.execute({ command: 'start', names: ['web'] })).toEqual({ ok: true, value: null });
    };

    await again();
    await expect.poll(seen).toEqual([
      [1, 'waiting'],
      [1, 'idle'],
      [2, 'running'],
    ]);
    writeFileSync(go, 'echo up; exec sleep 60');
    expect(await untilReady(run, timeoutMs)).toEqual({ ok: true });

    await again();
    writeFileSync(go, 'exit 1');
    const [web] = run.supervisor.processes;
    expect(await web?.until(() => web.state.type !== 'waiting', timeoutMs)).toBe(true);
    expect(seen()).toEqual([
      [2, 'idle'],
      [1, 'idle'],
      [3, 'idle'],
    ]);
  });

  it('starts a process again although something that its finished task needed has done its part and ended', async () => {
    writeFileSync(
      join(folder, 'clusterctl.yaml'),
      `processes:
  web: { dependsOn: [build, migrate] }
  build: { ready: finished, dependsOn: [prepare] }
  migrate: { ready: finished, dependsOn: [db] }
  db: { ready: { log: up } }`,
    );
    const go = join(folder, 'go');
    writeFileSync(go, '');
    const db = `until test -e ${go}; do sleep 0.02; done; echo up; exec sleep 60`;
    const run = await opened('a', `web: exec sleep 60\nprepare: true\nbuild: true\nmigrate: true\ndb: ${db}\n`);
    await run.start();
    expect(await untilReady(run, timeoutMs)).toEqual({ ok: true });
    await run.supervisor.execute({ command: 'stop', names: ['web', 'db'] });
    rmSync(go);
    await run.supervisor.execute({ command: 'start', names: ['web'] });
    const [web, prepare] = run.supervisor.processes;
    expect(await prepare?.until(() => prepare.starts === 2 && prepare.isDown, timeoutMs)).toBe(true);
    expect(web?.state.type).toBe('waiting');
    writeFileSync(go, '');
    expect(await web?.until(() => web.ready, timeoutMs)).toBe(true);
  });

  it('runs a finished task again before the process that waits for the task, if both are to start', async () => {
    writeFileSync(
      join(folder, 'clusterctl.yaml'),
      'processes: { web: { dependsOn: [migrate] }, migrate: { ready: finished } }',
    );
    const go = join(folder, 'go');
    writeFileSync(go, '');
    const run = await opened('a', `web: exec sleep 60\nmigrate: until test -e ${go}; do sleep 0.02; done\n`);
    await run.start();
    expect(await untilReady(run, timeoutMs)).toEqual({ ok: true });
    await run.supervisor.execute({ command: 'stop', names: ['web'] });
    rmSync(go);
    await run.supervisor.execute({ command: 'start', names: ['web', 'migrate'] });
    expect(run.supervisor.processes.map(({ state }) => state.type)).toEqual(['waiting', 'running']);
    writeFileSync(go, '');
    expect(await untilReady(run, timeoutMs)).toEqual({ ok: true });
  });

  it.each(['restart', 'reload'] as const)(
    'starts a process only when its dependencies are ready again after a %s, except what was down before',
    async (command) => {
      writeFileSync(
        join(folder, 'clusterctl.yaml'),
        `processes:
  web: { dependsOn: [migrate, cache] }
  migrate: { ready: finished, dependsOn: [db] }
  db: { ready: { log: up } }`,
      );
      const go = join(folder, 'go');
      writeFileSync(go, '');
      const db = `until test -e ${go}; do sleep 0.02; done; echo up; exec sleep 60`;
      const procfile = `web: exec sleep 60\nmigrate: true\ncache: exec sleep 60\ndb: ${db}\n`;
      const run = await opened('a', procfile);
      await run.start();
      expect(await untilReady(run, timeoutMs)).toEqual({ ok: true });
      await run.supervisor.execute({ command: 'stop', names: ['cache'] });
      rmSync(go);
      writeFileSync(join(folder, 'a'), procfile.replaceAll('60', '61'));
      await run.supervisor.execute({ command, names: command === 'restart' ? ['web', 'db'] : [] });
      const [web, migrate, cache, database] = run.supervisor.processes;
      expect(await database?.until(() => database.starts === 2, timeoutMs)).toBe(true);
      expect(await web?.until(() => web.state.type === 'waiting', timeoutMs)).toBe(true);
      writeFileSync(go, '');
      expect(await web?.until(() => web.ready, timeoutMs)).toBe(true);
      expect([database?.ready, migrate?.starts, cache?.isDown]).toEqual([true, 1, true]);
    },
  );

  it('starts on a reload what an earlier mistake has kept down, but not what was stopped', async () => {
    writeFileSync(
      join(folder, 'clusterctl.yaml'),
      'processes: { web: { dependsOn: [db] }, db: { ready: { log: up } } }',
    );
    const right = 'web: exec sleep 60\ndb: echo up; exec sleep 60\n';
    const run = await opened('a', right);
    await run.start();
    expect(await untilReady(run, timeoutMs)).toEqual({ ok: true });
    const [web, db] = run.supervisor.processes;
    const change = async (procfile: string) => {
      writeFileSync(join(folder, 'a'), procfile);
      expect((await run.supervisor.reload()).ok).toBe(true);
    };
    const wrong = 'web: exec sleep 61\ndb: exit 1\n';
    await change(wrong);
    expect(await web?.until(() => web.isDown, timeoutMs)).toBe(true);
    await change(right);
    expect(await web?.until(() => web.ready, timeoutMs)).toBe(true);

    await change(wrong);
    expect(await web?.until(() => web.isDown, timeoutMs)).toBe(true);
    // Only the process that web waits for changes.
    await change(wrong.replace('exit 1', 'echo up; exec sleep 60'));
    expect(await web?.until(() => web.ready, timeoutMs)).toBe(true);

    await change(wrong);
    await web?.until(() => db?.isDown === true, timeoutMs);
    await run.supervisor.execute({ command: 'stop', names: ['web'] });
    await change(right);
    expect(await db?.until(() => db.ready, timeoutMs)).toBe(true);
    expect(web?.isDown).toBe(true);
  });

  it('knows that a process was up that became ready when a reload removed its check', async () => {
    writeFileSync(join(folder, 'clusterctl.yaml'), 'processes: { web: { ready: { log: up } } }');
    const stop = join(folder, 'stop');
    const run = await opened('a', `web: until [ -e ${stop} ]; do sleep 0.02; done; exit 1\n`, { exitOnStop: true });
    await run.start();
    const [web] = run.supervisor.processes;
    expect(await web?.until(() => web.pid > 0, timeoutMs)).toBe(true);
    writeFileSync(join(folder, 'clusterctl.yaml'), 'processes: {}');
    expect((await run.supervisor.reload()).ok).toBe(true);
    writeFileSync(stop, '');
    expect((await run.ended).ends).toMatchObject([{ name: 'web', exit: { code: 1 }, wasUp: true }]);
  });

  it('starts all new entries on a reload, also after one new entry was started by its name', async () => {
    const run = await opened('a', 'web: exec sleep 60\n');
    await run.start();
    writeFileSync(join(folder, 'a'), 'web: exec sleep 60\nmail: exec sleep 60\nwork: exec sleep 60\n');
    expect(await run.supervisor.execute({ command: 'start', names: ['mail'] })).toEqual({ ok: true, value: null });
    expect(await run.supervisor.reload()).toMatchObject({ value: { start: ['work'], keep: ['web', 'mail'] } });
  });

  it('starts nothing more after the run has ended by itself, whatever the Procfile says then', async () => {
    const run = await opened('a', 'web: true\n', { exitOnStop: true });
    await run.start();
    await run.ended;
    writeFileSync(join(folder, 'a'), 'web: sleep 0.1\nwork: sleep 0.1\n');
    expect(await run.supervisor.reload()).toMatchObject({ ok: false });
    expect((await run.supervisor.execute({ command: 'start', names: ['web'] })).ok).toBe(false);
    expect(run.supervisor.processes.map(({ starts }) => starts)).toEqual([1]);
  });

  it.each([
    ['names', { names: ['web', 'db'] }],
    [
      'counts',
      {
        formation: {
          others: 0,
          counts: new Map([
            ['web', 1],
            ['db', 1],
          ]),
        },
      },
    ],
  ])(
    'that was started with %s stops what is gone from the Procfile on a reload, and starts the entry when the entry is back',
    async (_, more) => {
      const procfile = 'web: exec sleep 60\ndb: exec sleep 60\nother: exec sleep 60\n';
      const run = await opened('a', procfile, more);
      await run.start();
      const [web = '', db = ''] = run.supervisor.processes.map(({ spec }) => spec.name);
      writeFileSync(join(folder, 'a'), procfile.replace('db:', 'database:'));
      expect(await run.supervisor.reload()).toMatchObject({ value: { start: [], stop: [db], keep: [web] } });
      writeFileSync(join(folder, 'a'), procfile);
      expect(await run.supervisor.reload()).toMatchObject({ value: { start: [db], keep: [web] } });
      writeFileSync(join(folder, 'a'), 'other: exec sleep 60\n');
      expect((await run.supervisor.reload()).ok).toBe(false);
    },
  );

  it('goes on if something cannot be written on a reload, and says so', async () => {
    const run = await opened('a', 'web: exec sleep 60\n', { tls: true });
    await run.start();
    const certificates = join(folder, '.clusterctl', 'certificates');
    rmSync(certificates, { recursive: true });
    writeFileSync(certificates, 'not a folder');
    expect(await run.supervisor.reload()).toMatchObject({ ok: false, error: expect.stringContaining(certificates) });
    expect(pidsOf(run).map(isAlive)).toEqual([true]);
  });

  it('answers every request to stop the run when nothing is left', async () => {
    const run = await opened('a', "web: trap '' TERM; while :; do sleep 0.02; done\n");
    await run.start();
    await run.supervisor.processes[0]?.until(() => pidsOf(run)[0] !== 0);
    const stop = () =>
      run.supervisor.execute({ command: 'stop-all', names: [] }).then((done) => [done.ok, pidsOf(run).map(isAlive)]);
    const first = stop();
    expect((await run.supervisor.execute({ command: 'start', names: ['web'] })).ok).toBe(false);
    const second = stop();
    run.supervisor.killAll();
    expect(await Promise.all([first, second])).toEqual([
      [true, [false]],
      [true, [false]],
    ]);
  });

  it.each(['no', 'on-failure'])(
    'restarts processes one after the other only while the processes stay up (restart: %s)',
    async (restart) => {
      writeFileSync(join(folder, 'clusterctl.yaml'), `defaults: { restart: ${restart} }`);
      const web = `test -e ${folder}/broken && sleep 0.3 && exit 1; exec sleep 60`;
      const run = await opened('a', `web: ${web}\nwork: exec sleep 60\n`);
      await run.start();
      const [, work] = run.supervisor.processes;
      await work?.until(() => work.settled);
      writeFileSync(join(folder, 'broken'), '');
      expect(await run.supervisor.execute({ command: 'rolling-restart', names: [] })).toEqual({
        ok: false,
        error: 'web is not ready after its restart: it exited (see clusterctl logs web); not restarted: work',
      });
      expect(work?.starts).toBe(1);
    },
  );

  it('starts a named process that is down, also if other processes are to restart one after the other', async () => {
    const run = await opened('a', 'web: exec sleep 60\n');
    await run.start();
    await run.supervisor.execute({ command: 'stop', names: ['web'] });
    await run.supervisor.execute({ command: 'rolling-restart', names: ['web'] });
    expect(pidsOf(run).map(isAlive)).toEqual([true]);
  });

  it('can be reached again after the folder of its socket was removed, as at a logout', async () => {
    const run = await opened('a', 'web: exec sleep 60\n');
    await run.start();
    rmSync(join(folder, 'clusterctl'), { recursive: true });
    expect(run.hasControl).toBe(false);
    await until(() => run.hasControl);
    const socket = socketPath(join(folder, 'clusterctl'), run.source);
    expect(await askSupervisor(socket, { command: 'status', names: [] })).toMatchObject({ ok: true });
  });

  it('goes on if the run may not even look for its socket', async () => {
    const run = await opened('a', 'web: exec sleep 60\n');
    await run.start();
    rmSync(join(folder, 'clusterctl'), { recursive: true });
    writeFileSync(join(folder, 'clusterctl'), 'not a folder');
    expect(run.hasControl).toBe(false);
  });

  it('takes over the socket and the history of a run that was still ending', async () => {
    vi.stubEnv('XDG_STATE_HOME', folder);
    const ending = spawn('sleep', ['60']);
    const pid = ending.pid ?? 0;
    const source = { type: 'procfile', file: join(folder, 'a') } as const;
    const status = { version: 1, pid, source: '', startedAt: '', history: null, processes: [], faults: [] } as const;
    const nothing = { follow: () => () => {}, lines: () => () => {}, terminal: () => null };
    mkdirSync(join(folder, 'clusterctl'), { mode: 0o700 });
    const socket = await ControlServer.listen(socketPath(join(folder, 'clusterctl'), source), {
      answer: async () => ({ ok: true, status }),
      ...nothing,
    });
    const logs = historyFolder(source, process.env, controlFolder);
    if (!logs.ok || socket.type === 'taken') throw new Error('not prepared');
    mkdirSync(logs.value, { recursive: true });
    const start = system.status(pid ?? 0)?.startedAt;
    writeFileSync(join(logs.value, 'writer'), `${pid} ${start}\n`);

    const run = await opened('a', 'web: while :; do echo up; sleep 0.02; done\n', { history: defaultHistoryLimits });
    await run.start();
    expect([run.hasControl, run.history]).toEqual([false, null]);
    await socket.server.close();
    ending.kill();
    await until(() => run.hasControl && run.history !== null);
    await until(() => new HistoryReader(logs.value, 'web').read().length > 0);
    expect(printed).toContain(`process ${pid} has ended: \`clusterctl logs -f\` shows the output from now on`);
  });

  it('answers to start and reload when the processes run', async () => {
    const run = await opened('a', 'web: exec sleep 60\n');
    await run.start();
    await run.supervisor.execute({ command: 'stop', names: ['web'] });
    const before = pidsOf(run);
    await run.supervisor.execute({ command: 'start', names: ['web'] });
    expect(pidsOf(run).map(isAlive)).toEqual([true]);
    expect(pidsOf(run)).not.toEqual(before);
    writeFileSync(join(folder, 'a'), 'web: exec sleep 60\nwork: exec sleep 60\n');
    await run.supervisor.reload();
    expect(pidsOf(run).map(isAlive)).toEqual([true, true]);
  });

  it('says why the run cannot be ready, with the words of the process at fault', async () => {
    const run = await opened('a', 'web: echo no database; exit 3\n');
    await run.start();
    expect(await untilReady(run, timeoutMs)).toEqual({
      ok: false,
      error: {
        type: 'failed',
        reason: 'web exited with code 3, so not everything can be ready',
        words: 'no database',
      },
    });
  });
});
