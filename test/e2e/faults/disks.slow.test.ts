/** Disk faults on processes with a `data` folder, through the built program. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readProc, readStatus } from '../../../src/base/system/proc.ts';
import type { RunStatus } from '../../../src/supervisor/control/protocol.ts';
import { runPage } from '../../manual/run-page.ts';
import { FaultRun } from '../../support/faults/fault-run.ts';
import { whyNoTap } from '../../support/faults/tap.ts';
import { until } from '../../support/until.ts';

const program = join(import.meta.dirname, '../../../bin/clusterctl');
/** Leaves 5 unsynced bytes in `journal`, and then syncs another file until that fails. */
const store = `mkdir -p "$1" && cd "$1" && echo kept >> journal && sync journal && echo lost >> journal || exit 1
touch idle; echo written; while sync idle; do sleep 0.1; done; exit 1`;
const mapper = `import mmap, os, sys, time
os.makedirs(sys.argv[1], exist_ok=True); fd = os.open(sys.argv[1] + '/pages', os.O_RDWR | os.O_CREAT)
os.write(fd, b'old'); os.fsync(fd); mmap.mmap(fd, 0)[:] = b'new'; print('written'); time.sleep(600)`;
const command = 'sh store.sh "$CLUSTERCTL_STATE_DIR/$PS"';
const ready = { log: 'written' };
const settings = { data: '$CLUSTERCTL_STATE_DIR/$PS', ready };

function project(procfile: string, processes: object) {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-disks-'));
  const write = (file: string, text: string) => writeFileSync(join(cwd, file), text);
  const env = { XDG_RUNTIME_DIR: cwd, XDG_STATE_HOME: cwd };
  const attempt = (line: string) => execa(program, line.split(' '), { cwd, env, reject: false, all: true });
  const run = async (line: string, exitCode = 0) => {
    const result = await attempt(line);
    expect(result.exitCode, result.all).toBe(exitCode);
    return result.all;
  };
  write('store.sh', store);
  write('Procfile', procfile);
  write('clusterctl.yaml', JSON.stringify({ processes }));
  onTestFinished(async () => {
    await attempt('stop');
    rmSync(cwd, { recursive: true });
  });
  return {
    cwd,
    run,
    write,
    start: (flags = '--disks') => run(`start --detach --exit-on-stop=false --set-ports=false ${flags}`.trim()),
    status: async (): Promise<RunStatus> => JSON.parse(await run('status --json')),
    journal: (folder = '.clusterctl/db.1') => readFileSync(join(cwd, folder, 'journal'), 'utf8'),
  };
}

function tracerOf(pid: number | null | undefined): number {
  return Number(/TracerPid:\t(\d+)/.exec(readProc(`${pid}/status`) ?? '')?.[1]);
}

describe.skipIf(whyNoTap !== null)(`disk faults on any process${whyNoTap ?? ''}`, () => {
  it('work as the manual shows', () => runPage('docs/reference/disks.md'));

  it('work with the tap, a terminal, a daemon, pause, throttle and restarts', async () => {
    const { run, start, status, journal } = project(
      `db: ${command}\ndaemon: setsid ${command} & echo $! > daemon.pid\nweb: sleep 600`,
      { db: { ...settings, tty: true }, daemon: { ...settings, pidFile: 'daemon.pid' } },
    );
    await start('--disks --links');
    expect((await status()).processes.map(({ pid }) => tracerOf(pid) > 0)).toEqual([true, true, false]);
    for (const fault of ['throttle daemon 50%', 'pause db']) expect(await run(`fault ${fault}`)).toContain('(after ');
    expect((await run('fault kill all --lose-unsynced')).match(/journal \(5 bytes\)/g)).toHaveLength(2);
    expect([journal(), journal('.clusterctl/daemon.1')]).toEqual(['kept\n', 'kept\n']);
    await run('fault heal --all');
    await until(() => journal().endsWith('lost\n'));
    await run('fault kill db --lose-unsynced');
    expect(journal()).toBe('kept\nkept\n');
  });

  it('let a process exit on a failed sync, lose power and come back, in a scenario', async () => {
    const { run, write } = project(
      `db: echo $$ > db.pid; ${command}\nother: grep 'TracerPid:.0' /proc/self/status && ${command}`,
      { db: settings, other: settings },
    );
    // An exit after the heal would be a crash.
    const fail = [{ fault: 'disk db --fail EIO' }, { run: 'while kill -0 $(cat db.pid); do sleep 0.02; done' }];
    const heal = [{ fault: 'heal --all' }, { wait: 'recovered' }];
    const steps = [...fail, { fault: 'kill db --lose-unsynced' }, ...heal, ...fail, ...heal];
    const check = { run: 'test "$(head -3 "$CLUSTERCTL_STATE_DIR/db.1/journal" | xargs)" = "kept kept lost"' };
    write('disk.yaml', JSON.stringify({ cluster: { procfile: 'Procfile' }, steps: [...steps, check] }));
    expect(await run('chaos run disk.yaml')).toContain('took back 5 bytes');
  });

  it('make a scenario inconclusive if the process never writes to its folder', async () => {
    const { run, write } = project(`db: ${command}`, { db: { ready, data: '$CLUSTERCTL_STATE_DIR/typo' } });
    write('disk.yaml', '{ cluster: { procfile: Procfile }, steps: [{ fault: kill db --lose-unsynced, for: 100ms }] }');
    expect(await run('chaos run disk.yaml', 3)).toContain('db has not written to');
  });

  it('report the lost writes to the library, and are inconclusive if a mapping is never synced', async () => {
    const { cwd, write } = project('', { db: settings, mapper: settings, cache: { ...settings, notData: ['pag*'] } });
    const mapping = `python3 -u ${cwd}/mapper.py "$CLUSTERCTL_STATE_DIR/$PS"`;
    write('Procfile', `db: cd ${cwd} && ${command}\nmapper: ${mapping}\ncache: ${mapping}`);
    write('mapper.py', mapper);
    await using run = await FaultRun.start({ procfile: join(cwd, 'Procfile'), disks: true });
    const cutPower = (name: string) =>
      run.cluster.during(run.cluster.kill(name, { loseUnsynced: true }), ({ lostWrites }) => lostWrites);
    expect(await cutPower('db')).toEqual([{ process: 'db', file: 'journal', bytes: 5 }]);
    expect(await cutPower('cache')).toEqual([]);
    await expect(cutPower('mapper')).rejects.toMatchObject({
      code: 'inconclusive',
      message: expect.stringContaining('mapper writes to pages through mmap without any sync'),
    });
  });

  it('wait for a file call in the library, and end with one heal', async () => {
    const { cwd, write } = project('', { db: settings });
    write('Procfile', `db: cd ${cwd} && echo $$ > pid && ${command}`);
    await using run = await FaultRun.start({ procfile: join(cwd, 'Procfile'), disks: true });
    const pid = () => Number(readFileSync(join(cwd, 'pid'), 'utf8'));
    const first = pid();
    const aimAt = (file: string) =>
      run.cluster.kill('db', { loseUnsynced: true, before: { call: 'sync', file, nth: 2 } });
    await expect(run.cluster.during(aimAt('other'), () => {})).rejects.toMatchObject({ code: 'inconclusive' });
    await run.cluster.during(aimAt('idle'), () => until(() => readStatus(first) === null));
    await until(() => pid() !== first);
  });

  it('wait for a file call of the first start, a recovery and a stop, and are inconclusive without the call', async () => {
    const { run, write } = project(`db: exec ${command}\nweb: sleep 600`, { db: settings, web: { dependsOn: ['db'] } });
    write('store.sh', `trap 'echo stopped >> journal; exit' TERM\n${store}`);
    const aimed = (words: string) => ({
      fault: `kill db --lose-unsynced --file journal --before ${words}`,
      for: '1ms',
    });
    const check = { run: 'test "$(xargs < "$CLUSTERCTL_STATE_DIR/db.1/journal")" = "kept kept kept lost"' };
    const up = { wait: 'caught-up', within: '2m' };
    const steps = [
      aimed('sync --during recovery'),
      up,
      aimed('write --during stop'),
      up,
      check,
      aimed('rename --during stop'),
    ];
    write(
      'disk.yaml',
      JSON.stringify({ cluster: { procfile: 'Procfile' }, setup: [aimed('sync --during start')], steps }),
    );
    expect(await run('chaos run disk.yaml', 3)).toContain('db has stopped without that call');
  });

  it('list thousands of file calls in a complete JSON result', async () => {
    const { run, write } = project(`db: ${command}`, { db: settings });
    write('store.sh', `mkdir -p "$1"; dd if=/dev/zero of="$1/${'f'.repeat(200)}" bs=1 count=5000\n${store}`);
    write('disk.yaml', '{ cluster: { procfile: Procfile }, fileCalls: true, steps: [{ wait: 1ms }] }');
    expect((await run('chaos run disk.yaml --json')).match(/"bytes":1,/g)?.length).toBe(5000);
  });

  it('get a warning about a wrong data folder from a run without faults', async () => {
    const { run, write } = project(`db: ${command}`, { db: { ready, data: '$CLUSTERCTL_STATE_DIR/typo' } });
    write('disk.yaml', '{ cluster: { procfile: Procfile }, steps: [{ wait: 1ms }] }');
    expect(await run('chaos run disk.yaml')).toContain(
      'the data folder of db, $CLUSTERCTL_STATE_DIR/typo, does not exist',
    );
  });

  it('are not reported as effective because another disk fault is', async () => {
    const { run, start } = project(`db: ${command}`, { db: settings });
    await start();
    await run('fault disk db --slow 1ms');
    expect(await run('fault disk db --full')).toContain('db has not needed more space');
  });

  it('need --disks', async () => {
    const { run, start } = project(`db: ${command}`, { db: settings });
    await start('');
    expect(await run('fault kill db --lose-unsynced', 1)).toContain('start the run with --disks');
  });

  it('need --force if the folder has become a link out of the state folder', async () => {
    const link = 'mkdir -p outside .clusterctl && ln -s ../outside .clusterctl/db.1';
    const { run, start, journal } = project(`db: ${link} && ${command}`, { db: settings });
    await start();
    expect(await run('fault kill db --lose-unsynced', 1)).toContain('add --force');
    expect(journal('outside')).toBe('kept\nlost\n');
    await run('fault kill db --lose-unsynced --force');
    expect(journal('outside')).toBe('kept\n');
  });

  it('refuse a power failure while another process writes to the folder', async () => {
    const { run, start, status } = project(
      `db: ${command}\nweb: exec 3>> .clusterctl/db.1/journal; echo written; sleep 600`,
      { db: settings, web: { dependsOn: ['db'], ready } },
    );
    await start();
    expect(await run('fault kill db --lose-unsynced', 1)).toMatch(/also writes to .*journal/);
    expect((await status()).processes[0]?.state).toBe('running');
  });

  it('leave nothing behind if the supervisor dies during a held sync', async () => {
    const { run, start, status } = project(`db: ${command}`, { db: settings });
    await start();
    await run('fault disk db --slow 60s');
    const { pid, processes } = await status();
    const pids = [Number(processes[0]?.pid), tracerOf(processes[0]?.pid)];
    expect(pids.map(readStatus)).not.toContain(null);
    process.kill(pid, 'SIGKILL');
    await until(() => pids.every((pid) => readStatus(pid) === null));
  });
});
