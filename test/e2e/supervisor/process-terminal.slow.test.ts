/** Processes that run on a pseudo-terminal, in the built program. */
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { isAlive } from '../../../src/supervisor/process/alive.ts';
import { DashboardTerminal, environmentIn } from '../ui/dashboard-terminal.ts';

const bin = fileURLToPath(new URL('../../../bin/clusterctl', import.meta.url));
let cwd: string;
beforeEach(() => {
  cwd = mkdtempSync(join(tmpdir(), 'clusterctl-tty-'));
  mkdirSync(join(cwd, 'run'), { mode: 0o700 });
  writeFileSync(join(cwd, 'clusterctl.yaml'), 'defaults: { tty: true }\n');
});
afterEach(() => rmSync(cwd, { recursive: true, force: true }));

function start(procfile: string) {
  writeFileSync(join(cwd, 'Procfile'), procfile);
  const options = { cwd, env: environmentIn(cwd), extendEnv: false, reject: false } as const;
  return execa(bin, ['start', '--timestamps=false', '--exit-code', 'first'], options);
}

it('print whole lines, and end with the code of their command', async () => {
  const { stdout, exitCode } = await start('job: test -t 0 && test -t 2 && seq 100000 && exit 3\n');
  const numbers = stdout.split('\n').flatMap((line) => /^job \| (\d+)$/.exec(line)?.[1] ?? []);
  expect(numbers).toEqual(Array.from({ length: 100_000 }, (_, at) => String(at + 1)));
  expect(exitCode).toBe(3);
});

it('lose no byte when 200 crash under a supervisor that is stopped and continued at random', async () => {
  const names = Array.from({ length: 200 }, (_, at) => `p${at}`);
  const run = start(names.map((name) => `${name}: seq 1500; printf 'the error'; exit 1\n`).join(''));
  // The pauses are the fault: most are longer than the 200 ms for which the library keeps the terminal of an exited process.
  while (run.kill('SIGSTOP')) {
    await sleep(100 + 300 * Math.random());
    run.kill('SIGCONT');
    await sleep(200 * Math.random());
  }
  const lines = (await run).stdout.matchAll(/^ *(p\d+) \| (\d+|the error)$/gm);
  const printed = Map.groupBy(lines, ([, name]) => name);
  const expected = [...Array.from({ length: 1500 }, (_, at) => at + 1), 'the error'].join();
  const outputOf = (name: string) => printed.get(name)?.map(([, , line]) => line);
  expect(names.filter((name) => outputOf(name)?.join() !== expected)).toEqual([]);
}, 300_000);

it('end with a supervisor that is killed', async () => {
  const run = start('job: echo "pid $$"; exec sleep 600\n');
  const pid = await new Promise<number>((resolve) => {
    let output = '';
    run.stdout.on('data', (chunk) => {
      output += String(chunk);
      const [, found] = /pid (\d+)/.exec(output) ?? [];
      if (found !== undefined) resolve(Number(found));
    });
  });
  run.kill('SIGKILL');
  await run;
  await expect.poll(() => isAlive(pid), { timeout: 20_000 }).toBe(false);
});

it.each([['restart-all'], ['restart', '--rolling', 'job']])('are not for run %s %s', async (...words) => {
  const { exitCode, stderr } = await execa(bin, ['run', '--tty', ...words], { cwd, reject: false });
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining('--tty cannot be used with')]);
});

it('say which folder is missing', async () => {
  writeFileSync(join(cwd, 'clusterctl.yaml'), 'defaults: { tty: true, cwd: nowhere }\n');
  const { stdout } = await start('job: true\n');
  expect(stdout).toContain(`job | cannot start: there is no folder ${join(cwd, 'nowhere')}`);
});

it('get what is typed in the dashboard', async () => {
  writeFileSync(join(cwd, 'Procfile'), `ask: printf 'Name? '; read name; echo "hello $name"; exec sleep 600\n`);
  const dashboard = { file: bin, args: ['start'], cwd, env: environmentIn(cwd), columns: 80, rows: 24 };
  const terminal = new DashboardTerminal(dashboard);
  await terminal.shows(/Name\?/);
  terminal.type('a');
  await terminal.shows(/back to the dashboard/);
  terminal.type('Bobb\x7f');
  await terminal.shows(/Name\? Bob$/m);
  terminal.type('\r');
  await terminal.shows(/hello Bob$/m);
  terminal.type('\x1d');
  await terminal.shows(/q quit/);
  terminal.type('\x03');
  expect(await terminal.ended).toBe(0);
});

it.each(['--history=true', '--history=false'])('show a redrawn line as a terminal does, with %s', async (flag) => {
  const redraw = String.raw`printf '> draft'; read line; printf '\033[A\033[G\033[J> final'; exec sleep 600`;
  writeFileSync(join(cwd, 'Procfile'), `console: ${redraw}\n`);
  const env = environmentIn(cwd);
  const terminal = new DashboardTerminal({ file: bin, args: ['start', flag], cwd, env, columns: 80, rows: 24 });
  onTestFinished(() => terminal.kill('SIGTERM'));
  await terminal.shows(/● running/);
  terminal.type('a');
  await terminal.shows(/^> draft$/m);
  terminal.type('\r');
  await terminal.shows(/^> final$/m);
  expect(terminal.screen).not.toContain('draft');
  terminal.type('\x1d\x03');
  expect(await terminal.ended).toBe(0);
});

it('get a response when they query the cursor position', async () => {
  const query = String.raw`stty -icanon -echo; printf 'at \033[6n'; head -c 6 | tr -d '\033'; echo`;
  expect((await start(`job: ${query}\n`)).stdout).toContain('[1;4R');
});

it('have the size of the pane that shows them, also after the window has changed', async () => {
  // The line ends in the last column, and would be cut if it was longer.
  const show = `show() { set -- $(stty size); printf "%\${2}s\\n" "$1 rows>"; }`;
  writeFileSync(join(cwd, 'Procfile'), `sized: ${show}; trap show WINCH; show; while :; do sleep 0.1; done\n`);
  const size = { columns: 80, rows: 24 };
  const terminal = new DashboardTerminal({ file: bin, args: ['start'], cwd, env: environmentIn(cwd), ...size });
  await terminal.shows(/^(?=.{80}$)\S+ sized .* 17 rows>$/m);
  terminal.resize(100, 30);
  await terminal.shows(/^(?=.{100}$)\S+ sized .* 23 rows>$/m);
  terminal.type('\x03');
  expect(await terminal.ended).toBe(0);
});

it('can be used from another terminal while the run is in the background', async () => {
  const answer = `printf 'Name? '; read name; echo "hello $name"; while :; do stty size; sleep 0.1; done`;
  writeFileSync(join(cwd, 'Procfile'), `ask: ${answer}\n`);
  const env = environmentIn(cwd);
  const options = { cwd, env, extendEnv: false } as const;
  await execa(bin, ['start', '--detach'], options);
  try {
    const attached = { file: bin, args: ['attach', 'ask'], cwd, env, columns: 80, rows: 24 };
    const terminal = new DashboardTerminal(attached);
    // The question is older than the connection.
    await terminal.wrote(/attached to ask; press Ctrl-\] to detach[\s\S]*Name\? /);
    terminal.type('Zoë\r');
    await terminal.wrote(/Name\? Zoë\r\nhello Zoë\r\n24 80\r\n/);
    terminal.resize(100, 30);
    await terminal.wrote(/\n30 100\r\n/);
    terminal.type('\x1d');
    await terminal.wrote(/ask goes on/);
    expect(await terminal.ended).toBe(0);
    const again = new DashboardTerminal(attached);
    await again.wrote(/hello Zoë/);
    again.type('\x03');
    await again.wrote(/ask has ended/);
    expect(await again.ended).toBe(0);
  } finally {
    await execa(bin, ['stop'], { ...options, reject: false });
  }
});

it.each([
  ['a pipe', `printf 'Name? '; read name; echo "hello $name"`],
  [
    'a socket',
    `node -e "console.log('Name?'); process.stdin.once('data', (name) => { console.log('hello ' + name); process.exit(); })"`,
  ],
])('are not needed for attach to send a line to %s', async (_, command) => {
  writeFileSync(join(cwd, 'clusterctl.yaml'), 'defaults: { tty: false }\n');
  const run = start(`ask: ${command}\n`);
  onTestFinished(() => void run.kill());
  await once(run.stdout, 'data');
  const attach = { file: bin, args: ['attach', 'ask'], cwd, env: environmentIn(cwd), columns: 80, rows: 24 };
  const detached = new DashboardTerminal(attach);
  await detached.shows(/Name\?/);
  detached.type('Eve\x1d');
  expect(await detached.ended).toBe(0);
  const terminal = new DashboardTerminal(attach);
  await terminal.shows(/Name\?/);
  terminal.type('Bobb\x7f\r');
  expect((await run).stdout).toMatch(/hello Bob$/m);
  expect(await terminal.ended).toBe(0);
});
