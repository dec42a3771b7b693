/** `clusterctl test -- CMD…` starts everything, runs a command when it is ready, and stops everything. */
import { ok } from '../../base/result.ts';
import { shellWord } from '../../base/shell-word.ts';
import { type ApartRun, apartRun } from '../../run/apart.ts';
import { readyTimeoutMs } from '../../run/ready.ts';
import type { Run } from '../../run/run.ts';
import { runVariables } from '../../run/variables.ts';
import { endStrays } from '../../supervisor/process/end-strays.ts';
import type { Signal } from '../../supervisor/process/machine.ts';
import { tagVariable } from '../../supervisor/process/scan.ts';
import { complain } from '../complain.ts';
import { exitCode, signalCode } from '../exit-codes.ts';
import { type ForegroundCommand, runInForeground } from '../foreground.ts';
import { removeOnSignal } from '../remove-on-signal.ts';
import { runHere } from '../run-here.ts';
import { runOptions } from '../run-options.ts';
import { noScreen } from '../run-screen.ts';
import { becomeReady, type RunTask } from '../run-task.ts';
import type { Options } from '../syntax.ts';
import { hasTerminal } from '../terminal-use.ts';

/** Resolves to the exit code of the command, or to the reason why it never ran, as an exit code. */
export async function test(words: readonly string[], options: Options, given: ReadonlySet<string>): Promise<number> {
  if (words.length === 0) {
    complain('test needs a command: clusterctl test --members 3 -- npm test');
    return exitCode.usage;
  }
  if (options.procfile === '-') {
    complain('test: standard input is for the command: name the file of the Procfile with -f');
    return exitCode.usage;
  }
  const run = await apartRun(runOptions({ names: [], options, given }));
  const onBegun = removeOnSignal(run);
  const task = new CommandTask(words, run, options, onBegun);
  try {
    const screenFor = async () => ok(noScreen());
    const code = await runHere({ options: run.options, flags: options, task, screenFor });
    if (options.keep) complain(`kept: clusterctl logs --state-dir ${shellWord(run.stateDir)}`);
    else if (task.hasFailed && run.folders.length > 0)
      complain('--keep leaves data and logs for a look at what has failed');
    return code;
  } finally {
    if (!options.keep) run.removeFolders();
  }
}

class CommandTask implements RunTask {
  readonly #words: readonly string[];
  readonly #run: ApartRun;
  readonly #options: Options;
  readonly #onBegun: () => void;
  #command: ForegroundCommand | null = null;
  #interruptedBy: Signal | null = null;
  /** True if the run ended, or was ended by others, before the command did. */
  #isAbandoned = false;
  readonly #hurry = new AbortController();
  #hasFailed = false;

  /** `onBegun` is called once the run handles signals itself. */
  constructor(words: readonly string[], run: ApartRun, options: Options, onBegun: () => void) {
    this.#words = words;
    this.#run = run;
    this.#options = options;
    this.#onBegun = onBegun;
  }

  /** True if the command has run and reported a failure. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  async begin(run: Run): Promise<number> {
    this.#onBegun();
    if (!this.#options.keep) run.supervisor.ownFolders(this.#run.folders);
    const notReady = await becomeReady(run, this.#options.deadline ?? readyTimeoutMs);
    const code = notReady ?? (await this.#runCommand(run));
    // A command that cleans up and exits with 0 after an interrupt has not done its work either.
    return this.#interruptedBy === null ? code : signalCode(this.#interruptedBy);
  }

  async #runCommand({ supervisor, ending }: Run): Promise<number> {
    const tag = supervisor.newTag();
    const outer = process.env[tagVariable] ?? '';
    const [program = '', ...args] = this.#words;
    // A single word is a line for the shell, as with exec.
    const [file, rest] = args.length === 0 ? ['/bin/sh', ['-c', program]] : [program, args];
    const command = runInForeground(file, rest, {
      ...process.env,
      ...runVariables(supervisor.processes, this.#run.stateDir),
      [tagVariable]: outer === '' ? tag : `${outer}/${tag}`,
    });
    this.#command = command;
    const end = () => {
      complain('everything is being stopped, and so is the command');
      this.#isAbandoned = true;
      this.#endCommand('SIGTERM');
    };
    ending.addEventListener('abort', end);
    const code = await command.ended;
    ending.removeEventListener('abort', end);
    await endStrays(tag, this.#options.grace, this.#hurry.signal);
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
    if (signal !== null) this.#command?.kill(signal);
    setTimeout(() => this.kill(), this.#options.grace).unref();
  }

  kill(): void {
    this.#hurry.abort();
    this.#command?.kill('SIGKILL');
  }
}
