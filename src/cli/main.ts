/** The `clusterctl` command: reads the command line, then loads only what the command needs. */
import { plainText } from '../base/plain-text.ts';
import { type Arguments, parseArguments } from './arguments.ts';
import { commandInfos } from './catalogue.ts';
import { exitCode } from './exit-codes.ts';
import { helpText } from './help.ts';
import { type Settled, withSettingsFiles } from './read-settings.ts';
import { suggest } from './suggest.ts';
import { remoteWords, syntax } from './syntax.ts';

/** Set at build time, when the program is bundled. */
const version = process.env['CLUSTERCTL_VERSION'] ?? 'unbundled';

const runsHere = ['start', 'tour'];

async function main(argv: readonly string[]): Promise<number> {
  const parsed = parseArguments(syntax, argv);
  if (!parsed.ok) return fail(`${parsed.error}\nRun clusterctl help for the flags.`, exitCode.usage);
  const { command, words, values, given } = parsed.value;
  // Commands that run processes have to end them first. And programs that share our output would find a pipe that Node has made
  // non-blocking.
  const isOurs = command === null || !(runsHere.includes(command) || syntax.isVerbatim(command, words[0] ?? ''));
  if (isOurs || values.help) (await import('./output-end.ts')).endWithOutput();
  if (values.help) return print(helpText(command));
  if (values.version) return print(`clusterctl ${version}\n`);
  switch (command) {
    case null:
      return print(helpText(null));
    case 'help':
      return print(helpText(words[0] ?? null));
    case 'version':
      return print(`clusterctl ${version}\n`);
    case 'completion':
      return completion(words[0]);
    case '__complete':
      return process.exit(await (await import('./commands/complete.ts')).complete(words));
    case 'chaos':
      return (await import('./commands/chaos.ts')).chaos(words, values, given);
    case 'config':
      return (await import('./commands/config.ts')).config(words);
    case 'tour':
      return process.exit(await (await import('./commands/tour.ts')).tour(words, values, given));
    default: {
      const settled = await withSettingsFiles(parsed.value);
      return settled.ok ? execute(command, settled.value) : settled.error;
    }
  }
}

/** Carries out a command that reads the user's files. */
async function execute(command: string, { commandLine, settings }: Settled): Promise<number> {
  const { words, values, given } = commandLine;
  const from = process.cwd();
  if (values.basedir !== '') process.chdir(values.basedir);
  switch (command) {
    case 'check':
      if (values.portable) return (await import('./commands/check-portable.ts')).checkPortable(values, given);
      return (await import('./commands/check.ts')).check(values, given);
    case 'export':
      return runExport(commandLine, from);
    case 'env':
      return (await import('./commands/env.ts')).env({ names: [], options: values, given }, settings);
    case 'start':
      return start(commandLine, from);
    case 'test':
      return runTest(commandLine);
    case 'stop':
      return (await import('./commands/stop.ts')).stop(words, values, given);
    case 'run':
      return run(commandLine);
    case 'exec':
      return (await import('./commands/exec.ts')).exec(words, values, given);
    case 'status':
      if (values.cluster) return (await import('./commands/cluster-status.ts')).showClusterStatus(values, given);
      return (await import('./commands/control.ts')).showStatus(values, given);
    case 'endpoints':
      return (await import('./commands/endpoints.ts')).endpoints(values, given);
    case 'timeline':
      return (await import('./commands/timeline.ts')).timeline(values, given);
    case 'events':
      return (await import('./commands/events.ts')).events(values, given);
    case 'fault':
      return (await import('./commands/fault.ts')).fault(words, values, given);
    case 'wait':
      return (await import('./commands/wait.ts')).wait(words, values, given);
    case 'replay':
      return (await import('./commands/replay.ts')).replay(words, values, given);
    case 'attach':
      return (await import('./commands/attach.ts')).attach(words, values, given);
    case 'logs':
      return (await import('./commands/logs.ts')).logs(words, values, given);
    case 'etcdctl':
    case 'etcdutl':
      // Without flags before it, the program has its own command line.
      return fail(`${command} has to come first: clusterctl ${command} …`, exitCode.usage);
    default: {
      const near = remoteWords.includes(command) ? `run ${command}` : suggest(command, Object.keys(commandInfos));
      const hint = near === null ? 'Run clusterctl help for the commands.' : `Did you mean ${near}?`;
      return fail(`unknown command ${command}\n${hint}`, exitCode.usage);
    }
  }
}

async function start({ words, values, given }: Arguments<typeof syntax.flags>, from: string): Promise<number> {
  const request = { names: words, options: values, given };
  const { detachedTask, startDetached } = await import('./detached-start.ts');
  const task = detachedTask(request);
  const { start } = await import('./commands/start.ts');
  const code = values.detach && task === null ? await startDetached(request, from) : await start(request, task);
  // A finished run must not stay alive because a terminal takes no output, or because some stray process holds a pipe.
  process.exit(code);
}

async function runTest({ words, values, given }: Arguments<typeof syntax.flags>): Promise<number> {
  const { test } = await import('./commands/test.ts');
  process.exit(await test(words, values, given));
}

async function completion(shell: string | undefined): Promise<number> {
  const { completionScripts } = await import('./completion/scripts.ts');
  const script = completionScripts.get(shell ?? '');
  if (script !== undefined) return print(script);
  return fail(`completion needs a shell: ${[...completionScripts.keys()].join(', ')}`, exitCode.usage);
}

/** Carries out `export FORMAT LOCATION`, as in goreman and foreman. Names after them choose entries. */
async function runExport({ words, values, given }: Arguments<typeof syntax.flags>, from: string): Promise<number> {
  const { exportFiles } = await import('./commands/export.ts');
  const [format, location, ...names] = words;
  return exportFiles({ format, location, from, names, options: values, given });
}

/** Carries out `run`, which is goreman's remote control and foreman's one-off command. goreman's words are never taken for a command. */
async function run({ words, values, given }: Arguments<typeof syntax.flags>): Promise<number> {
  const [word, ...names] = words;
  if (word === undefined) return fail(`run needs one of ${remoteWords.join(', ')}, or a command`, exitCode.usage);
  if (!remoteWords.includes(word)) return (await import('./commands/exec.ts')).exec(words, values, given);
  return (await import('./commands/control.ts')).remote(word, names, values, given);
}

function print(text: string): number {
  process.stdout.write(text);
  return exitCode.ok;
}

function fail(message: string, code: number): number {
  process.stderr.write(`clusterctl: ${plainText(message)}\n`);
  return code;
}

main(process.argv.slice(2)).then(
  (code) => {
    process.exitCode = code;
  },
  (error: unknown) => {
    // Errors of the system (no permission, no space) say everything in their message. Any other error is a bug, and shows its stack.
    const refusal = error instanceof Error && 'syscall' in error;
    process.exitCode = fail(
      refusal ? error.message : String(error instanceof Error ? error.stack : error),
      exitCode.failed,
    );
  },
);
