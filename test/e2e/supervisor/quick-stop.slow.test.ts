/** Ctrl-C is quick, and SIGKILL is the last resort. test/interop/server-stops.deep.test.ts has the real servers. */
import { expect, it } from 'vitest';
import { system } from '../../../src/base/system/system.ts';
import { type Entry, StoppedRun, ways } from '../../support/clusters/ways-to-stop.ts';
import { processesWith } from '../../support/machine/processes.ts';

/** `server.pl NAME TITLE SIGNAL`: takes the title, records its signals in NAME, and exits on SIGNAL. It detaches if NAME is `daemon`. */
const files = {
  'server.pl': `use POSIX; my ($name, $title, $last) = @ARGV;
sub record { open my $file, '>>', $name; print $file "$_[0] " }
if ($name eq 'daemon') { fork and exit; setsid; open my $file, '>', 'daemon.pid'; print $file "$$\\n" }
$0 = $title;
$SIG{$_} = sub { record $_[0]; exit if $_[0] eq $last } for qw(INT TERM QUIT);
record 'up'; sleep 1 while 1;`,
};

async function start(way: string, entries: Readonly<Record<string, Entry>>, flags = '--tui=false') {
  const { stop } = ways[way] ?? expect.unreachable();
  const run = new StoppedRun({ start: flags, stop }, entries, files);
  await run.until(() => Object.keys(entries).every((name) => run.read(name) === 'up '));
  return { run, stop: () => stop(run) };
}

it('after Ctrl-C, a web server gets its fast shutdown long before the end of the grace period', async () => {
  const { run, stop } = await start('Ctrl-C', {
    proxy: { command: 'perl server.pl proxy nginx TERM | cat' },
    web: { command: 'perl server.pl web gunicorn INT' },
    daemon: { command: 'perl server.pl daemon nginx TERM', pidFile: 'daemon.pid' },
    patient: { command: 'perl server.pl patient nginx TERM', grace: '1m' },
    worker: { command: 'perl server.pl worker resque TERM' },
    db: { command: 'perl server.pl db mariadbd TERM' },
  });
  await stop();
  await run.until(() =>
    ['proxy', 'web', 'daemon'].every((name) => new RegExp(`${name}.*\\| .*(?:exited|terminated)`).test(run.screen)),
  );
  const got = Object.fromEntries(run.names.map((name) => [name, run.read(name).trim()]));
  run.type('\x03');
  expect(got).toEqual({
    proxy: 'up QUIT TERM',
    web: 'up TERM INT',
    daemon: 'up QUIT TERM',
    patient: 'up QUIT',
    worker: 'up QUIT',
    db: 'up TERM',
  });
});

it('a restart lets a web server drain for its grace period, and ends it without SIGKILL', async () => {
  const { run, stop } = await start(
    'restart',
    { web: { command: 'perl server.pl web nginx TERM' } },
    '--tui=false --grace 3s',
  );
  await stop();
  await run.until(() => run.read('web') === 'up QUIT TERM up ');
  expect(run.screen).toMatch(/still running after [3-9].* s: sending SIGTERM to nginx/);
  expect(run.screen).not.toContain('SIGKILL');
});

it('SIGTERM follows SIGINT, and the closing lines of the dashboard name the setting and what was killed', async () => {
  const { run, stop } = await start(
    'q',
    {
      alone: { command: 'exec perl server.pl alone first TERM' },
      wrapped: { command: 'perl server.pl wrapped second TERM | cat' },
      daemon: { command: 'perl server.pl daemon third TERM', pidFile: 'daemon.pid' },
      stubborn: { command: 'perl server.pl stubborn fourth NONE' },
    },
    '--tui --grace 500ms',
  );
  await stop();
  await run.until(() => run.screen.includes('clusterctl: ran'));
  expect(run.names.map((name) => run.read(name))).toEqual(Array(4).fill('up INT TERM '));
  expect(run.screen.match(/clusterctl: \w+: .*/g)).toEqual([
    'clusterctl: alone: first outlasted SIGINT, and exited on SIGTERM: set stopSignal: TERM for it in clusterctl.yaml',
    expect.stringContaining('wrapped: second outlasted SIGINT'),
    expect.stringContaining('daemon: third outlasted SIGINT'),
    expect.stringMatching(/stubborn: killed, because it was still running after [1-9].* s; fourth \(pid \d+\) held up/),
  ]);
});

it('a server behind `tail -f /dev/null` does not wait for tail', async () => {
  const { run, stop } = await start('SIGTERM', {
    piped: { command: `tail -f /dev/null | perl server.pl piped server TERM` },
  });
  const tailIds = () =>
    processesWith(`HOME=${run.cwd}`).flatMap(({ pid, command }) => (command.startsWith('tail') ? pid : []));
  await run.until(() => tailIds().some((pid) => system.openFiles([pid]).target(pid, 3) === '/dev/null'));
  const [tail = expect.unreachable()] = tailIds();
  // A suspended tail outlives its signal, so a reader would wait for the whole grace period.
  process.kill(tail, 'SIGSTOP');
  await stop();
  await run.until(() => run.read('piped') === 'up TERM ');
  process.kill(tail, 'SIGCONT');
});
