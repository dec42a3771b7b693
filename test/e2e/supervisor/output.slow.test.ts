import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { execaSync } from 'execa';
import { describe, expect, it } from 'vitest';
import { isLinux } from '../../support/machine/processes.ts';
import { endlessGrace, startHarness } from './start-harness.ts';

const { place, clusterctl, runIn, procfile } = startHarness();

describe('clusterctl start', () => {
  it('shows questions before they are answered, lets watchers keep their standard input, and takes more than ten entries', async () => {
    const watcher = "process.stdin.on('end', () => process.exit(3)).resume(); console.log('watching')";
    const more = Array.from({ length: 11 }, (_, at) => `p${at}: echo ${at}; sleep 60\n`).join('');
    procfile(`ask: printf 'Overwrite? '; sleep 60\njs: "${process.execPath}" -e "${watcher}"\n${more}`);
    const run = clusterctl('start', '--color=always', '--set-ports=false');
    await run.seen(/js \|.*watching/);
    await run.seen(/Overwrite\? /);
    expect((await run.endBy('SIGINT')).code).toBe(0);
    expect(run.stdout.toString()).toContain('terminated by SIGINT');
    expect(run.stdout.toString()).not.toContain('exited with code 3');
    expect(run.stderr).toBe('');
  });

  it('runs on when the folder of its log history is removed', async () => {
    procfile('web: trap "exit 0" INT; while :; do seq 1 2000; sleep 0.01; done\n');
    const run = runIn({ XDG_STATE_HOME: join(place.cwd, 'state') }, 'start', '--history-size', '64K');
    await run.seen(/2000/);
    rmSync(join(place.cwd, 'state'), { recursive: true });
    await run.complained(/warning: the log history of web is interrupted: \S+: no such file or directory/);
    expect(await run.endBy('SIGINT')).toMatchObject({ code: 0 });
  });

  it('runs without a history and a control where no folders can be made', async () => {
    procfile('web: echo up\n');
    const run = runIn({ XDG_STATE_HOME: '/proc/none', XDG_RUNTIME_DIR: '/proc/none', TMPDIR: '/proc/none' }, 'start');
    expect(await run.ended).toEqual({ code: 0, signal: null });
    expect(run.stderr).toMatch(/no log history: \S+: no such file or directory/);
    expect(run.stderr).toMatch(/no remote control: \S+: no such file or directory/);
  });

  it('uses colours in a pipe only if they are forced', async () => {
    procfile('a: echo x\n');
    const [plain, forced, flag, off] = [
      clusterctl('start'),
      runIn({ FORCE_COLOR: '1' }, 'start'),
      runIn({ NO_COLOR: '1' }, 'start', '--color'),
      runIn({ FORCE_COLOR: '1' }, 'start', '--color=never'),
    ];
    await Promise.all([plain, forced, flag, off].map((run) => run.ended));
    expect(plain.stdout.includes('\x1b')).toBe(false);
    expect(off.stdout.includes('\x1b')).toBe(false);
    expect(forced.stdout.toString().replaceAll('\x1b', 'ESC')).toMatch(/ESC\[32m\d\d:\d\d:\d\d a \| ESC\[mx\n/);
    expect(flag.stdout.includes('\x1b[32m')).toBe(true);
  });

  it.skipIf(!isLinux)('runs on when the disk under its output is full (needs /dev/full)', async () => {
    procfile('a: echo up; sleep 0.3; echo on > went\n');
    const env = { PATH: process.env['PATH'], XDG_RUNTIME_DIR: place.cwd, XDG_STATE_HOME: join(place.cwd, 'state') };
    const options = { cwd: place.cwd, env, extendEnv: false };
    const output = execaSync('/bin/sh', ['-c', '"$0" start 2>&1 >/dev/full', place.installation.bin], options);
    expect(output.stdout).toContain('clusterctl: warning: cannot write to standard output: no space left on device');
    expect(readFileSync(join(place.cwd, 'went'), 'utf8')).toBe('on\n');
    const program = 'rm went; "$0" start >/dev/full 2>&1; test -e went';
    execaSync('/bin/sh', ['-c', program, place.installation.bin], options);
  });

  it('does not slow its processes while its output is stuck', async () => {
    procfile('a: echo up; head -c 12000000 /dev/zero | tr "\\0" "z" | fold -w 99; echo finished; echo > done\n');
    const run = clusterctl('start', '--history=false', '--timestamps=false');
    await run.seen(/up/);
    run.child.stdout?.pause();
    await expect.poll(() => existsSync(join(place.cwd, 'done'))).toBe(true);
    run.child.stdout?.resume();
    await run.ended;
    expect(run.stdout.toString().match(/z/g)?.length).toBe(12_000_000);
    expect(run.lines.at(-2)).toMatch(/zfinished$/);
  });

  it('waits for a reader that pauses, such as a pager, when all has ended', async () => {
    procfile('a: seq 1 100000; echo > done\n');
    const run = clusterctl('start', '--history=false');
    await run.seen(/a \| 1\n/);
    run.child.stdout?.pause();
    await expect.poll(() => existsSync(join(place.cwd, 'done'))).toBe(true);
    const exited = new Promise((resolve) => run.child.once('exit', () => resolve('has ended')));
    // A terminal that takes nothing gets a second.
    const pause = new Promise((resolve) => setTimeout(resolve, 1_300, 'waits'));
    expect(await Promise.race([exited, pause])).toBe('waits');
    run.child.stdout?.resume();
    await run.ended;
    expect(run.lines.slice(-2)).toEqual(['a | 100000', 'a | exited with code 0']);
  });

  it('ends soon after `clusterctl stop` if nobody reads its output', async () => {
    procfile('a: echo up; seq 1 300000; echo > done; exec sleep 60\n');
    const run = clusterctl('start', '--history=false');
    await run.seen(/a \| up\n/);
    run.child.stdout?.pause();
    await expect.poll(() => existsSync(join(place.cwd, 'done'))).toBe(true);
    const exited = new Promise((resolve) => run.child.once('exit', resolve));
    // `stop` itself gives up after 5 s.
    expect((await clusterctl('stop').ended).code).toBe(0);
    await exited;
    run.child.stdout?.resume();
  });

  it('ends its processes while its output is stuck', async () => {
    procfile('a: exec yes\nb: exec sleep 600\n');
    const run = clusterctl('start', ...endlessGrace);
    await run.seen(/y\n/);
    run.child.stdout?.pause();
    // Nothing reads the pipe any more, and `yes` fills it in no time.
    const { stdout } = run.child;
    const room = (): number => (stdout?.readableHighWaterMark ?? 0) - (stdout?.readableLength ?? 0);
    await expect.poll(room).toBeLessThanOrEqual(0);
    run.child.kill('SIGINT');
    await new Promise((resolve) => run.child.once('exit', resolve));
    run.child.stdout?.resume();
    await run.ended;
  });
});
