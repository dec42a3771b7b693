/** Adds the settings in `.goreman` and `.foreman` of this folder to the command line, which wins. */

import { readTextFile, yamlBytesMax } from '../base/files/text-file.ts';
import { err, ok, type Result } from '../base/result.ts';
import { distrustHere } from '../run/file-trust.ts';
import { sayProblems } from '../run/say.ts';
import type { Arguments } from './arguments.ts';
import { complain } from './complain.ts';
import { exitCode } from './exit-codes.ts';
import { runOptions } from './run-options.ts';
import type { FileSetting } from './settings-file.ts';
import type { syntax } from './syntax.ts';

type CommandLine = Arguments<typeof syntax.flags>;

/** A setting of a file, and what sets the flag instead of it. `beatenBy` is null if the setting is used. */
export interface ExplainedSetting extends FileSetting {
  readonly beatenBy: string | null;
}

export interface Settled {
  readonly commandLine: CommandLine;
  readonly settings: readonly ExplainedSetting[];
}

/** The earlier file wins. */
export const settingsFiles = ['.goreman', '.foreman'];
/** The flags that `--members` replaces. */
const beatenByMembers = ['procfile', 'formation'];

/** Returns the command line with the settings. If a file is wrong, prints its errors and returns the exit code. */
export async function withSettingsFiles(commandLine: CommandLine): Promise<Result<Settled, number>> {
  const found: FileSetting[] = [];
  const { words: names, values: options, given } = commandLine;
  const run = runOptions({ names, options, given });
  for (const file of settingsFiles) {
    const distrust = distrustHere(file, run);
    if (distrust !== null) {
      complain(distrust);
      return err(exitCode.failed);
    }
    const text = tryRead(file);
    if (!text.ok) return text;
    if (text.value === null) continue;
    const { parseSettings } = await import('./settings-file.ts');
    const { settings, problems } = parseSettings(file, text.value);
    sayProblems(problems, complain);
    if (problems.some((problem) => problem.severity === 'error')) return err(exitCode.usage);
    found.push(...settings);
  }
  if (found.length === 0) return ok({ commandLine, settings: [] });
  return ok(settle(commandLine, found));
}

/** These flags tell which run a command means if they stand on the command line. In a file they only change the default. */
const namesOfRuns = ['procfile', 'rpc-port'];

/** Decides which settings are used. Pure. */
export function settle(commandLine: CommandLine, found: readonly FileSetting[]): Settled {
  const given = new Set(commandLine.given);
  const values: Record<string, unknown> = { ...commandLine.values };
  const settings = found.map((setting) => {
    const beatenBy = winner(setting, commandLine.given, found);
    if (beatenBy === null) {
      values[setting.flag] = setting.value;
      if (!namesOfRuns.includes(setting.flag)) given.add(setting.flag);
    }
    return { ...setting, beatenBy };
  });
  // The values come from the parsers of the same table.
  return { commandLine: { ...commandLine, values: values as CommandLine['values'], given }, settings };
}

function winner(setting: FileSetting, given: ReadonlySet<string>, all: readonly FileSetting[]): string | null {
  const { flag } = setting;
  if (given.has(flag)) return `--${flag} of the command line`;
  if (given.has('members') && beatenByMembers.includes(flag)) return '--members of the command line';
  const first = all.find((one) => one.flag === flag);
  return first === undefined || first === setting ? null : `${first.file}:${first.line}`;
}

function tryRead(file: string): Result<string | null, number> {
  try {
    return ok(readTextFile(file, yamlBytesMax).text);
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : null;
    // foreman accepts only a file, so a folder of this name belongs to another program.
    if (code === 'ENOENT' || code === 'EISDIR') return ok(null);
    complain(`${file}: cannot read these settings: ${error instanceof Error ? error.message : String(error)}`);
    return err(exitCode.failed);
  }
}
