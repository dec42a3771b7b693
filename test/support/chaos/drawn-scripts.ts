/** Draws shell scripts, and compares clusterctl's stop with the plain one, which signals the whole group at once. */
import { spawn } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, onTestFinished } from 'vitest';
import { within } from '../../../src/base/async/within.ts';
import { trySignal } from '../../../src/supervisor/process/alive.ts';
import { StoppedRun } from '../clusters/ways-to-stop.ts';

/** Records its signals. After the first, it works on, prints more than a pipe holds, and exits unless it is stubborn. */
export const recordingWorker = `my ($name, $kind) = @ARGV;
sub record { open my $file, '>>', "$name.events"; print $file "$_[0]\\n" }
my $told = 0;
for my $signal (grep { $SIG{$_} ne 'IGNORE' } 'INT', 'TERM') { $SIG{$signal} = sub { record 'signal'; $told = 1 } }
record 'up';
select undef, undef, undef, 0.05 until $told;
select undef, undef, undef, 0.1 for 1 .. 4;
$| = 1;
print 'x' x 999, "\\n" for 1 .. 70;
record 'saved';
sleep 1 while $kind eq 'stubborn' && !-e "$name.stop";
`;

/** `WORKER` stands for the worker's command. */
const bodies = [
  'WORKER',
  'WORKER & wait',
  'WORKER | cat',
  'WORKER 2>&1 | cat | cat & wait',
  'WORKER | while read -r line; do :; done',
  'sleep 1000 & WORKER',
  '(WORKER; true) & wait',
  '(trap finish TERM; WORKER & wait) & wait',
  '{ trap finish EXIT; WORKER; } | cat',
  'mkfifo $0.fifo; cat $0.fifo & exec > $0.fifo; WORKER',
  'output=$(WORKER)',
  'output=$(WORKER | cat)',
  'mkfifo $0.fifo; cat $0.fifo & WORKER > $0.fifo',
  'WORKER & while :; do sleep 0.3; done',
];
const bashBodies = [
  'exec > >(cat) 2>&1; WORKER',
  'exec > >(while read -r line; do :; done); WORKER & wait $!',
  'WORKER > >(cat)',
  'cat <(WORKER)',
  'while read -r line; do :; done < <(WORKER)',
];
const actions = [
  'true',
  'echo cleaning',
  'sleep 0.7',
  'kill $!',
  `trap '' TERM; kill 0`,
  'kill $! || true; wait',
  'rm -f term.lock; kill $!; wait $! || true',
  'kill -9 $! || true',
  'touch $0.stop; wait',
];

const scripts = fc.constantFrom('dash', 'bash').chain((shell) =>
  fc.record({
    shell: fc.constant(shell),
    options: fc.constantFrom('', '', 'set -e'),
    action: fc.constantFrom(...actions),
    conditions: fc.constantFrom('EXIT', 'INT TERM', 'TERM', 'INT', 'INT TERM EXIT'),
    isSourced: fc.constantFrom(false, false, false, true),
    body: fc.constantFrom(...bodies, ...(shell === 'bash' ? bashBodies : [])),
    kind: fc.constantFrom('willing', 'willing', 'willing', 'stubborn'),
  }),
);

const graceMs = 3_000;

/** Checks that each trap and each worker that finishes in the plain stop also finishes in clusterctl's. */
export async function expectNoLostCleanUp(
  seed: number,
  signal: 'SIGINT' | 'SIGTERM',
  prefix: readonly string[] = [],
): Promise<void> {
  const drawn = await fc.sample(fc.noBias(scripts), { seed, numRuns: 30 });
  const files: Record<string, string> = { 'worker.pl': recordingWorker };
  for (const [at, { options, action, conditions, isSourced, body, kind }] of drawn.entries()) {
    const trap = `finish() { trap - EXIT; ${action}; echo cleaned >> $0.events; exit; }\ntrap finish ${conditions}`;
    const lines = [
      options,
      isSourced ? `. ./trap${at}` : trap,
      body.replace('WORKER', `perl worker.pl $0 ${kind}`),
      'true',
    ];
    files[`trap${at}`] = trap;
    for (const name of [`ours${at}`, `plain${at}`]) files[name] = lines.join('\n');
  }
  const entries = drawn.map(({ shell }, at) => [`s${at}`, { command: `${shell} ours${at}`, grace: `${graceMs}ms` }]);
  const run = new StoppedRun({ stop() {} }, Object.fromEntries(entries), files, prefix);
  const plain = drawn.map(({ shell }, at) => startPlain(shell, `plain${at}`, run.cwd));
  const eventsOf = (name: string) => run.read(`${name}.events`).split('\n');
  await run.until(() =>
    drawn.every((_, at) => [`ours${at}`, `plain${at}`].every((name) => eventsOf(name).includes('up'))),
  );
  await Promise.all([run.endBy(signal), ...plain.map((stop) => stop(signal))]);

  const results = drawn.flatMap((script, at) =>
    ['saved', 'cleaned']
      .filter((event) => eventsOf(`plain${at}`).includes(event))
      .map((event) => ({ ...script, event, isLost: !eventsOf(`ours${at}`).includes(event) })),
  );
  expect(new Set(results.map(({ event }) => event)).size).toBe(2);
  expect(results.filter(({ isLost }) => isLost).map((result) => JSON.stringify(result))).toEqual([]);
}

/** Returns the function that signals the script's group, and kills it after the grace period. */
function startPlain(shell: string, script: string, cwd: string): (signal: NodeJS.Signals) => Promise<void> {
  const child = spawn(shell, [script], { cwd, detached: true });
  const send = (signal: NodeJS.Signals) => {
    if (child.pid !== undefined) trySignal(-child.pid, signal);
  };
  onTestFinished(() => send('SIGKILL'));
  const closed = new Promise((resolve) => child.on('close', resolve));
  child.stdout.resume();
  child.stderr.resume();
  return async (signal) => {
    send(signal);
    await within(closed, graceMs);
    send('SIGKILL');
  };
}
