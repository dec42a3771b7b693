/** `clusterctl test -- CMD…` starts everything, runs a command when it is ready, and stops everything. */

import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { lenientPolicy, mergedPolicy } from '../../base/qualifier.ts';
import { ok } from '../../base/result.ts';
import { shellWord } from '../../base/shell-word.ts';
import { madeCertificatesEnv } from '../../run/certificates.ts';
import { type IsolatedRun, isolatedRun } from '../../run/isolated.ts';
import { defaultGraceMs, procfileOf } from '../../run/options.ts';
import { readyTimeoutMs } from '../../run/ready.ts';
import type { Run } from '../../run/run.ts';
import { runVariables } from '../../run/variables.ts';
import { endStrays } from '../../supervisor/process/end-strays.ts';
import type { Signal } from '../../supervisor/process/machine.ts';
import { tagVariable } from '../../supervisor/process/scan.ts';
import { defineCommand } from '../command.ts';
import { complain, misused } from '../complain.ts';
import { exitCode, signalCode } from '../exit-codes.ts';
import { switchFlag, type Values, valuesOf } from '../flags.ts';
import type { ForegroundCommand } from '../foreground.ts';
import { runHere } from '../run-here.ts';
import { runOptions } from '../run-options.ts';
import { noScreen } from '../run-screen.ts';
import { becomeReady, type RunTask } from '../run-task.ts';
import { deadlineFlags, runFlags, screenFlags } from '../shared-flags.ts';
import { removeOnSignal } from '../signals.ts';
import { hasTerminal } from '../terminal-use.ts';
import { TestWarnings } from '../test-warnings.ts';
import { policyOf, warningFlags } from '../warning-flags.ts';

const details = `Runs CMD when all processes are ready, and exits with the code of CMD, or with
124 if they are not ready within --timeout (default 5m). Each run has its own
state folder and free ports, which CMD finds in variables: clusterctl help
variables. Other data that your files name is shared with clusterctl start.`;

/** The run is named by its own state folder, and lasts as long as the command. */
const { 'rpc-port': _, 'exit-on-stop': __, ...ofRun } = runFlags;
const ownFlags = {
  ...ofRun,
  ...deadlineFlags,
  ...warningFlags,
  keep: switchFlag('Keep data and logs'),
  fsync: { ...switchFlag('Members skip fsync: faster, but not durable', true), spelling: 'fsync=false' },
};
type OwnValues = Values<typeof ownFlags>;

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
  run: ({ words, flags }) => test(words, flags),
});

/** Resolves to the exit code of the command, or to the reason why it never ran, as an exit code. */
async function test(words: readonly string[], flags: OwnValues): Promise<number> {
  if (words.join('').trim() === '') return misused('test needs a command: clusterctl test --members 3 -- npm test');
  const options = { ...runOptions(flags), fsync: flags.fsync };
  if (procfileOf(options) === '-')
    return misused('test cannot read the Procfile from stdin, which belongs to the command: pass a file to -f');
  const { runInForeground } = await import('../foreground.ts');
  const [program = '', ...args] = words;
  // A single word is a line for the shell, as with exec.
  const [file, rest] = args.length === 0 ? ['/bin/sh', ['-c', program]] : [program, args];
  const run = await isolatedRun(options);
  const onBegun = removeOnSignal(run);
  const task = new CommandTask((env) => runInForeground(file, rest, env), run, flags, onBegun);
  try {
    const screenFor = async () => ok(noScreen());
    const code = await runHere({
      options: run.options,
      flags: valuesOf(screenFlags, new Map()),
      task,
      report: task.warnings.report,
      screenFor,
    });
    if (flags.keep) complain(`data and logs are kept: clusterctl logs --state-dir ${shellWord(run.stateDir)}`);
    else if (task.hasFailed && run.folders.length > 0)
      complain('run again with --keep to keep the data and logs of a failure');
    return task.warnings.exitCodeOf(code);
  } finally {
    if (!flags.keep) run.removeFolders();
  }
}

type StartCommand = (env: EnvironmentVariables) => ForegroundCommand;

class CommandTask implements RunTask {
  readonly warnings: TestWarnings;
  readonly #start: StartCommand;
  readonly #run: IsolatedRun;
  readonly #flags: OwnValues;
  readonly #onBegun: () => void;
  #command: ForegroundCommand | null = null;
  #interruptedBy: Signal | null = null;
  /** True if the run ended, or was ended by others, before the command did. */
  #isAbandoned = false;
  readonly #hurry = new AbortController();
  #hasFailed = false;

  /** `onBegun` is called once the run handles signals itself. */
  constructor(start: StartCommand, run: IsolatedRun, flags: OwnValues, onBegun: () => void) {
    this.#start = start;
    this.#run = run;
    this.#flags = flags;
    this.#onBegun = onBegun;
    this.warnings = new TestWarnings(mergedPolicy(lenientPolicy, policyOf(flags)));
  }

  /** True if the command has run and reported a failure. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  get #graceMs(): number {
    return this.#flags.grace ?? defaultGraceMs;
  }

  async begin(run: Run): Promise<number> {
    this.#onBegun();
    if (!this.#flags.keep) run.supervisor.ownFolders(this.#run.folders);
    const judgeTest = this.warnings.watch(run);
    const ready = await becomeReady(run, this.#flags.deadline ?? readyTimeoutMs, this.warnings.report);
    if (ready.ok) await run.watchDevelopment('warn', process.env).then(() => run.calls.look());
    const mayRun = ready.ok && !run.ending.aborted;
    const code = mayRun ? await this.#runCommand(run) : ready.ok ? exitCode.failed : ready.error;
    if (mayRun) await run.calls.look();
    // A failed start and a stopped run have already printed their cause.
    if (mayRun && !this.#isAbandoned) await judgeTest();
    // A command that cleans up and exits with 0 after an interrupt has not done its work either.
    return this.#interruptedBy === null ? code : signalCode(this.#interruptedBy);
  }

  async #runCommand(run: Run): Promise<number> {
    const { supervisor, ending } = run;
    const tag = supervisor.newTag();
    const outer = process.env[tagVariable] ?? '';
    const child = this.#start({
      ...run.commandEnvironment(process.env),
      ...runVariables(supervisor.processes, this.#run.stateDir),
      ...madeCertificatesEnv(supervisor.processes.map(({ spec }) => spec)),
      [tagVariable]: outer === '' ? tag : `${outer}/${tag}`,
    });
    this.#command = child;
    const end = () => {
      complain('the run is stopping, so the command is terminated');
      this.#isAbandoned = true;
      this.#endCommand('SIGTERM');
    };
    ending.addEventListener('abort', end);
    const code = await child.ended;
    ending.removeEventListener('abort', end);
    await endStrays(tag, this.#graceMs, this.#hurry.signal);
    this.#hasFailed = code !== exitCode.ok && this.#interruptedBy === null;
    return this.#isAbandoned ? exitCode.failed : code;
  }

  interrupt(signal: Signal): boolean {
    this.#interruptedBy = signal;
    if (this.#command === null) return false;
    // The terminal has sent its Ctrl-C to the command as well.
    this.#endCommand(signal === 'SIGINT' && hasTerminal() ? null : signal);
    return true;
  }

  /** Null means that the command already has its signal. */
  #endCommand(signal: Signal | null): void {
    // A suspended wrapper needs time for its trap before SIGKILL.
    if (signal !== null) this.#command?.kill(signal, this.#graceMs / 2);
    setTimeout(() => this.kill(), this.#graceMs).unref();
  }

  kill(): void {
    this.#hurry.abort();
    this.#command?.kill('SIGKILL');
  }
}
