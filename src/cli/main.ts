/** The `clusterctl` command: reads the command line, then loads only what the command needs. */

import { existsSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { adoptPipedFilesOfParent } from '../base/files/piped-files.ts';
import { isQualifier } from '../base/notices/notice.ts';
import { type Hint, textsOf } from '../base/notices/qualifier.ts';
import { ok } from '../base/result.ts';
import { messageOf } from '../base/thrown.ts';
import { tryOr } from '../base/try-or.ts';
import type { Report } from '../run/report.ts';
import { type CommandLine, flagWarnings, parseArguments } from './command-line/arguments.ts';
import { type Command, loadCommand, namesIn } from './command-line/command.ts';
import { valuesOf } from './command-line/flags.ts';
import { commonFlags, fileFlags } from './command-line/shared-flags.ts';
import { commands } from './command-table.ts';
import { complain, detachedVariable, failed, misused } from './output/complain.ts';
import { endWithOutput } from './output/output.ts';
import { warn } from './output/warn.ts';
import { resolveSettings, withDeclaredProcfile, withOvermind, withSettingsFiles } from './project/read-settings.ts';

async function main(argv: readonly string[]): Promise<number> {
  adoptPipedFilesOfParent();
  const [first = '-', ...rest] = argv;
  // The words that a shell wants completed are not flags of this call.
  const parsed = await parseArguments(commands, first === '__complete' ? [first, '--', ...rest] : argv);
  // The flags of a command that does not exist are beside the point.
  if (!parsed.ok && !first.startsWith('-') && !Object.hasOwn(commands, first)) return unknownCommand(argv);
  if (!parsed.ok) return misused(`${parsed.error}\nRun clusterctl help for the flags.`);
  const line = await redirected(parsed.value);
  if (line.command !== null) return execute(line.command, line);
  return unknownCommand(argv.slice(argv.indexOf(line.path[0] ?? '')));
}

/** Turns `--help` and `--version` into the commands of these names. Without a command, help is meant. */
async function redirected(line: CommandLine): Promise<CommandLine> {
  const { help, version } = valuesOf(commonFlags, line.given);
  if (!help && !version && line.path.length > 0) return line;
  const name = version && !help ? 'version' : 'help';
  return {
    ...line,
    path: [name],
    command: await loadCommand(commands, name),
    words: [...line.path, ...line.words],
    typed: new Map(),
  };
}

async function execute(command: Command, line: CommandLine): Promise<number> {
  const { words } = line;
  // With only a warning, the command would act on a cluster of this machine instead.
  if (line.typed.has('endpoints') && !('endpoints' in command.flags)) {
    const advice =
      command.supervises === true
        ? 'it starts a run of its own; to test a cluster that runs elsewhere, use clusterctl chaos run --endpoints'
        : 'run clusterctl start --endpoints first, then repeat this command without the flag';
    return misused(`${line.path.join(' ')} takes no --endpoints: ${advice}`);
  }
  // Programs that share our output would find a pipe that Node has made non-blocking.
  if (command.supervises !== true && command.isVerbatim?.(words[0] ?? '') !== true) endWithOutput();
  const hints: Hint[] = [];
  const report = command.isTest === true ? reportAsHints(hints) : warn;
  const hasProject = 'basedir' in command.flags;
  if (hasProject) leaveDeletedFolder(valuesOf(fileFlags, line.given).basedir);
  const read = hasProject ? await withSettingsFiles(line.given, report) : null;
  if (read?.ok === false) return read.error;
  const ofFiles = read?.value ?? resolveSettings(line.given, []);
  const from = hasProject ? process.cwd() : tryOr(() => process.cwd(), '/');
  const { basedir } = valuesOf(fileFlags, ofFiles.given);
  if (hasProject && basedir !== null && basedir !== '') {
    // Node's error would name the working folder instead.
    if (!existsSync(basedir)) return failed(`${basedir}: no such file or directory: --basedir must name a folder`);
    process.chdir(basedir);
  }
  const mode = command.supervises === true ? 'read' : 'peek';
  const settled = 'env-rules' in command.flags ? await withOvermind(line.given, ofFiles, mode, report) : ok(ofFiles);
  if (!settled.ok) return settled.error;
  const { given, settings } = settled.value;
  const fileDefaults =
    'procfile' in command.flags ? await withDeclaredProcfile(settled.value, mode) : settled.value.fileDefaults;
  const flags = valuesOf(command.flags, given, fileDefaults);
  const warnings = process.env[detachedVariable] === undefined ? flagWarnings(line, flags) : [];
  // A test would pass without what such a flag asks for.
  const ignored = command.isTest === true ? textsOf(warnings, 'ignored-flag') : [];
  if (ignored.length > 0) return misused(ignored.map((text) => `${text}: remove it`).join('\n'));
  for (const warning of warnings) report(warning);
  const code = await command.run({ words, flags, typed: line.typed, from, settings, hints, commands });
  // A finished run must not stay alive because a terminal takes no output, or because some stray process holds a pipe.
  return command.supervises === true ? process.exit(code) : code;
}

/**
 * In a deleted working folder, as after `git worktree remove`, an absolute `basedir` takes the working folder's place.
 * Without such a flag, this throws there.
 */
function leaveDeletedFolder(basedir: string | null): void {
  try {
    process.cwd();
  } catch (error) {
    if (basedir === null || !isAbsolute(basedir)) throw error;
    process.chdir(basedir);
  }
}

/** Returns a `Report` that prints each qualifier as a hint, and adds the hint to `hints`. */
function reportAsHints(hints: Hint[]): Report {
  return (notice) => {
    const shown = isQualifier(notice) ? ({ ...notice, level: 'hint' } as const) : notice;
    if (isQualifier(shown)) hints.push(shown);
    complain(shown);
  };
}

/** `words` begin with the name of the command. */
async function unknownCommand(words: readonly string[]): Promise<number> {
  const { meantCommand } = await import('./command-line/meant-command.ts');
  const meant = meantCommand(words, namesIn(commands));
  const hint = meant === null ? 'Run clusterctl help for the commands.' : `Did you mean ${meant}?`;
  return misused(`unknown command ${words[0]}\n${hint}`);
}

main(process.argv.slice(2)).then(
  (code) => {
    process.exitCode = code;
  },
  (error: unknown) => {
    // A system error, such as EACCES, needs only its message. Any other error is a bug, and shows its stack.
    const refusal = error instanceof Error && 'syscall' in error;
    process.exitCode = failed(refusal ? messageOf(error) : String(error instanceof Error ? error.stack : error));
  },
);
