/** The order of a stop never costs a script its clean-up, nor a program its work. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { recordingWorker } from '../../support/chaos/drawn-scripts.ts';
import { until } from '../../support/until.ts';
import { pressedAgain, workplace } from '../supervisor-harness.ts';

const here = workplace('SIGTERM', (run) => expect.poll(() => run.survivors()).toEqual([]));
const worker = 'perl worker.pl $0';
const clean = 'echo cleaned >> $0.events';

function eventsOf(name: string): string {
  const file = join(here.cwd, `${name}.events`);
  return existsSync(file) ? readFileSync(file, 'utf8').trim().replaceAll('\n', ' ') : '';
}

function write(files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries({ ...files, 'worker.pl': recordingWorker }))
    writeFileSync(join(here.cwd, name), text);
}

/** Runs each script under bash, as an entry with the script's name. */
async function start(scripts: Readonly<Record<string, string>>, ...flags: string[]) {
  const names = Object.keys(scripts);
  write({ ...scripts, Procfile: names.map((name) => `${name}: bash ${name}\n`).join('') });
  const run = here.run(['start', '--grace', '5m', ...flags]);
  await until(() => names.every((name) => eventsOf(name) === 'up'));
  return run;
}

it('a program gets one signal and keeps its output, and the trap of its script completes', async () => {
  const scripts = {
    logged: `exec > >(tee log) 2>&1; trap 'echo cleaning; ${clean}' EXIT; ${worker}`,
    forwarding: `trap 'rm -f term.lock; kill $!; wait; ${clean}' TERM; ${worker} & wait`,
    strict: `set -e; trap 'kill $!; wait; ${clean}' TERM; ${worker} & wait`,
    external: `set -e; trap 'sh -c "kill $p"; wait; ${clean}' EXIT; ${worker} & p=$!; wait`,
    substitution: `trap '${clean}' EXIT; output=$(${worker})`,
    loop: `trap '${clean}' EXIT; while read -r line; do :; done < <(${worker})`,
    fifo: `trap '${clean}' EXIT; mkfifo pipe; cat pipe & ${worker} > pipe`,
    background: `trap '(sleep 0.3; ${clean}) &' EXIT; ${worker}`,
  };
  await (await start(scripts)).endBy('SIGTERM');
  for (const name of Object.keys(scripts)) expect(eventsOf(name), name).toBe('up signal saved cleaned');
});

it('a trap runs after the grace period of a program that does not exit, and before SIGKILL', async () => {
  const job = `${worker} stubborn & wait`;
  const scripts = {
    escalating: `trap 'kill $!; sleep 0.2; kill -9 $!; ${clean}' TERM INT; ${job}`,
    killing: `trap 'kill -9 $!; ${clean}' EXIT; ${job}`,
    foreground: `trap 'exit' TERM; trap '${clean}' EXIT; ${worker} stubborn`,
    leaving: `trap '${clean}' EXIT; ${job}`,
  };
  const run = await start(scripts, '--grace', '2s');
  await run.endBy('SIGTERM');
  for (const name of Object.keys(scripts)) expect(eventsOf(name), name).toMatch(/^up signal saved .*cleaned$/);
  expect(run.lines.filter((line) => line.includes('held up'))).toEqual([
    expect.stringMatching(/leaving +\| .*; perl \(pid \d+\) held up the stop: set stopSignal, signalChildren or grace/),
    expect.stringMatching(/foreground +\| .*; perl \(pid \d+\) held up/),
  ]);
});

it('a second Ctrl-C kills a suspended script at once', async () => {
  const run = await start({ a: `trap '${clean}' EXIT; ${worker} stubborn` });
  run.child.kill('SIGINT');
  await until(() => eventsOf('a').includes('saved'));
  await pressedAgain();
  await run.endBy('SIGINT');
  expect(eventsOf('a')).toBe('up signal saved');
});

it.each([
  [[], 'INT'],
  [['--stop-signal', 'HUP'], 'HUP'],
])('with the flags %j, postgres gets SIG%s, and settings override the table', async (flags, signal) => {
  const server = `my ($name) = @ARGV; $0 = $ARGV[1];
sub record { open my $file, '>>', "$name.events"; print $file "$_[0]\\n" }
my $child = fork or exec 'sleep', 1000;
$SIG{$_} = sub { select undef, undef, undef, 0.3; record $_[0] . (waitpid($child, 1) ? ' all' : ' alone'); exit } for qw(INT TERM HUP);
record 'up'; sleep 1000;`;
  const settings =
    'processes: { b: { stopSignal: TERM, signalChildren: true }, c: { stopSignal: TERM, signalChildren: false } }';
  write({ 'server.pl': server, 'clusterctl.yaml': settings });
  const scripts = { a: 'exec perl server.pl a postgres', b: 'perl server.pl b postgres', c: 'perl server.pl c other' };
  await (await start(scripts, ...flags)).endBy('SIGTERM');
  expect(['a', 'b', 'c'].map(eventsOf)).toEqual([`up ${signal} alone`, 'up TERM all', 'up TERM alone']);
});

it('SIGTERM to `run npm run …` ends the program, and waits for it', async () => {
  write({ 'package.json': JSON.stringify({ scripts: { dev: 'perl worker.pl a; echo rest >> a.events' } }) });
  const run = here.run(['run', 'npm', 'run', 'dev'], { npm_config_update_notifier: 'false' });
  await until(() => eventsOf('a') === 'up');
  await run.endBy('SIGTERM');
  expect(eventsOf('a')).toBe('up signal saved');
});

it('a trap adds no SIGTERM to the stop signal that the user has chosen', async () => {
  write({ 'hup.pl': recordingWorker.replace("'INT'", "'HUP'") });
  const run = await start(
    { a: `set -e; trap 'kill $!; wait; true' EXIT; perl hup.pl a & wait` },
    '--stop-signal',
    'HUP',
  );
  await run.endBy('SIGTERM');
  expect(eventsOf('a')).toBe('up signal saved');
});

it('the note about a slow stop names no signal that the program did not get', async () => {
  const run = await start({ a: `exec ${worker} stubborn` }, '--stop-signal', 'INT');
  run.child.kill('SIGTERM');
  await until(() => run.lines.some((line) => line.includes('still running 2 s after its stop signal')));
  write({ 'a.stop': '' });
});
