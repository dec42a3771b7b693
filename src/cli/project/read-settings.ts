/** Adds the settings in `.goreman` and `.foreman` of this folder to the command line, which wins. */

import { readProjectFile } from '../../base/files/piped-files.ts';
import { yamlBytesMax } from '../../base/files/text-file.ts';
import { errnoCode } from '../../base/go/errno.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { reasonOf } from '../../base/thrown.ts';
import { withDeclaredFiles } from '../../run/project/declared-files.ts';
import { checkTrust } from '../../run/project/file-trust.ts';
import { type Report, reportProblems } from '../../run/report.ts';
import { type FileDefaults, valuesOf } from '../command-line/flags.ts';
import { fileFlags, projectFlags } from '../command-line/shared-flags.ts';
import { exitCode } from '../exit-codes.ts';
import { complain, detachedVariable } from '../output/complain.ts';
import { runOptions } from './run-options.ts';
import type { FileSetting } from './settings-file.ts';

/** The values of flags, keyed by their long names. */
type Given = ReadonlyMap<string, unknown>;

/** A setting of a file, and what sets the flag instead of the setting. `beatenBy` is null if the setting is used. */
export interface ExplainedSetting extends FileSetting {
  readonly beatenBy: string | null;
}

export interface Settled {
  readonly given: Given;
  readonly fileDefaults: FileDefaults;
  readonly settings: readonly ExplainedSetting[];
}

/** The earlier file wins. */
export const settingsFiles = ['.goreman', '.foreman'];
/** The flags that `--members` replaces. */
const beatenByMembers = ['procfile', 'formation'];

/** Merges the settings files into the flags. If a file is invalid, prints its errors and returns the exit code. */
export async function withSettingsFiles(given: Given, report: Report): Promise<Result<Settled, number>> {
  const found: FileSetting[] = [];
  for (const file of settingsFiles) {
    const trust = checkTrust(file, valuesOf(projectFlags, given));
    if (!trust.ok) {
      complain(trust.error);
      return err(exitCode.failed);
    }
    const text = tryRead(file);
    if (!text.ok) return text;
    if (text.value === null) continue;
    const { parseSettings } = await import('./settings-file.ts');
    const { settings, problems } = parseSettings(file, text.value);
    reportProblems(problems, report);
    if (problems.some((problem) => problem.severity === 'error')) return err(exitCode.usage);
    found.push(...settings);
  }
  return ok(resolveSettings(given, found));
}

/**
 * Under overmind's rules, adds the OVERMIND_ variables, which override the settings files. Call this in `--basedir`.
 * `mode` has the same meaning as in `withDeclaredProcfile`.
 */
export async function withOvermind(
  typed: Given,
  settled: Settled,
  mode: 'read' | 'peek',
  report: Report,
): Promise<Result<Settled, number>> {
  const options = runOptions(valuesOf(fileFlags, settled.given, settled.fileDefaults));
  const envRules = options.envRules ?? (await withDeclaredFiles(options, mode)).envRules;
  if (envRules !== 'overmind') return ok(settled);
  const [{ readEnvFiles }, { overmindSettings }] = [
    await import('../../run/project/read-env.ts'),
    await import('./overmind-settings.ts'),
  ];
  const variables = readEnvFiles({ ...options, envRules }, () => {}); // the command reads the env files again, and says what is wrong
  const { settings, problems } = overmindSettings(variables.ok ? variables.value : [], process.env);
  // The parent of a detached run would say the same.
  if (process.env[detachedVariable] === undefined) reportProblems(problems, report);
  if (problems.some((problem) => problem.severity === 'error')) return err(exitCode.usage);
  return ok(resolveSettings(typed, [...settings, ...settled.settings]));
}

/**
 * Adds the Procfile of `clusterctl.yaml`, unless a flag or a settings file names a Procfile. Call this in `--basedir`.
 * A command such as `stop` must not wait for the writer of a pipe, so such a command takes `peek`.
 */
export async function withDeclaredProcfile(
  { given, fileDefaults }: Settled,
  mode: 'read' | 'peek',
): Promise<FileDefaults> {
  if (given.has('procfile') || fileDefaults.procfile !== undefined) return fileDefaults;
  const { procfile } = await withDeclaredFiles(runOptions(valuesOf(fileFlags, given)), mode);
  return procfile === null ? fileDefaults : { ...fileDefaults, procfile };
}

/** Decides which settings are used. Pure. */
export function resolveSettings(typed: Given, found: readonly FileSetting[]): Settled {
  const given = new Map(typed);
  const fileDefaults: FileDefaults = {};
  const settings = found.map((setting) => ({ ...setting, beatenBy: winner(setting, typed, found) }));
  for (const { flag, value, file } of settings.filter(({ beatenBy }) => beatenBy === null)) {
    if (flag === 'procfile' || flag === 'rpc-port') Object.assign(fileDefaults, { [flag]: value });
    else given.set(flag, value);
    if (flag === 'env' && file === '.foreman') Object.assign(fileDefaults, { envFilesListedIn: file });
  }
  return { given, fileDefaults, settings };
}

function winner(setting: FileSetting, given: Given, all: readonly FileSetting[]): string | null {
  const { flag } = setting;
  if (given.has(flag)) return `--${flag} of the command line`;
  if (given.has('members') && beatenByMembers.includes(flag)) return '--members of the command line';
  const first = all.find((other) => other.flag === flag);
  return first === undefined || first === setting ? null : `${first.file}:${first.line}`;
}

function tryRead(file: string): Result<string | null, number> {
  try {
    return ok(readProjectFile(file, yamlBytesMax).text);
  } catch (error) {
    const code = errnoCode(error);
    // foreman accepts only a file, so a folder of this name belongs to another program.
    if (code === 'ENOENT' || code === 'EISDIR') return ok(null);
    complain(`${file}: cannot read these settings: ${reasonOf(error)}`);
    return err(exitCode.failed);
  }
}
