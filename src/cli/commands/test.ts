/** `clusterctl test -- CMD…` starts everything, runs a command when everything is ready, and stops everything. */

import { acceptanceHints, defaultPolicy, mergedPolicy } from '../../base/notices/qualifier.ts';
import { ok } from '../../base/result.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { procfileOf } from '../../run/options.ts';
import { isolatedRun } from '../../run/project/isolated.ts';
import { defineCommand, type Invocation } from '../command-line/command.ts';
import { described, switchFlag, valuesOf } from '../command-line/flags.ts';
import { deadlineFlags, runFlags, screenFlags } from '../command-line/shared-flags.ts';
import { policyOf, warningFlags } from '../command-line/warning-flags.ts';
import { complain, misused, quoteOutput } from '../output/complain.ts';
import { runOptions } from '../project/run-options.ts';
import { unusedProcfileHints } from '../project/unused-procfile.ts';
import { runHere } from '../start/run-here.ts';
import { noScreen } from '../start/run-screen.ts';
import { removeOnSignal } from '../start/signals.ts';
import { commandEnvHints } from '../testing/command-env.ts';
import { TestWarnings } from '../testing/test-warnings.ts';

const details = `Runs CMD when all processes are ready, and exits with the code of CMD, or with
124 if they are not ready within --timeout. A failure prints the last faults,
exits and lines of the processes. Each run has its own state folder and free
ports, which CMD finds in variables: clusterctl help variables.
It gets a private PostgreSQL, MySQL and Redis. A test that would change other
data of development is refused.
Env files reach only the processes; for CMD too, write -- clusterctl exec CMD.`;

/** The run is named by its own state folder, and lasts as long as the command. */
const { 'rpc-port': _, 'exit-on-stop': __, ...ofRun } = runFlags;
const ownFlags = {
  ...ofRun,
  ...described(runFlags, {
    procfile: 'The Procfile (default Procfile)',
    'base-port': 'PORT of the first entry (default: a free port)',
    'state-dir': 'Folder for the data of the run (default: a temporary one)',
    fresh: 'With --state-dir: delete the data of its clusters first',
  }),
  ...described(deadlineFlags, { deadline: 'Give up if not ready after this time (default 5m)' }),
  ...warningFlags,
  keep: switchFlag('Keep data and logs'),
  fsync: { ...switchFlag('Members skip fsync: faster, but not durable', true), spelling: 'fsync=false' },
};

export const command = defineCommand({
  summary: 'Start everything, run a command, and stop everything',
  usage: '-- CMD…',
  details,
  example: 'clusterctl test --members 3 -- npm test',
  operands: [{ type: 'files' }],
  flags: ownFlags,
  supervises: true,
  isTest: true,
  isVerbatim: () => true,
  run: (invocation) => test(invocation),
});

/** Resolves to the exit code of the command, or to the reason why the command never ran, as an exit code. */
async function test({ words, flags, typed, settings }: Invocation<typeof ownFlags>): Promise<number> {
  if (words.join('').trim() === '') return misused('test needs a command: clusterctl test --members 3 -- npm test');
  const options = { ...runOptions(flags), fsync: flags.fsync, hasTypedEnvFiles: typed.has('env') };
  if (procfileOf(options) === '-')
    return misused('test cannot read the Procfile from stdin, which belongs to the command: pass a file to -f');
  const [{ runInForeground }, { TestTask }] = await Promise.all([
    import('../testing/foreground.ts'),
    import('../testing/test-task.ts'),
  ]);
  const warnings = new TestWarnings(mergedPolicy(defaultPolicy, policyOf(flags)));
  for (const hint of acceptanceHints(flags['accept-warnings'])) warnings.report(hint);
  for (const hint of await unusedProcfileHints(options, settings)) warnings.report(hint);
  for (const hint of commandEnvHints(typed.has('env') ? options.envFiles : null, words, options.control.socket))
    warnings.report(hint);
  const [program = '', ...args] = words;
  // A single word is a line for the shell, as with exec.
  const [file, rest] = args.length === 0 ? ['/bin/sh', ['-c', program]] : [program, args];
  const run = await isolatedRun(options);
  const onBegun = removeOnSignal(run);
  const task = new TestTask(
    (env, guard) => runInForeground(file, rest, env, process.cwd(), guard),
    run,
    flags,
    warnings,
    onBegun,
  );
  try {
    const screenFor = async () => ok(noScreen());
    const code = await runHere({
      options: run.options,
      flags: valuesOf(screenFlags, new Map()),
      task,
      report: warnings.report,
      screenFor,
    });
    if (task.summary !== '') {
      complain('the last events and lines of the run:');
      quoteOutput(task.summary);
    }
    if (flags.keep) complain(`data and logs are kept: clusterctl logs --state-dir ${shellWord(run.stateDir)}`);
    else if (task.hasFailed && run.folders.length > 0)
      complain('run again with --keep to keep the data and logs of a failure');
    return warnings.exitCodeOf(code);
  } finally {
    if (!flags.keep) run.removeFolders();
  }
}
