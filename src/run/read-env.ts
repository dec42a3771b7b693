/** Reads the `.env` files that the user means, and says what is wrong with them. */

import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { EnvironmentVariables } from '../base/environment-variables.ts';
import { readProjectFile } from '../base/files/piped-files.ts';
import { errnoCode } from '../base/go/errno.ts';
import { type Qualifier, qualifier } from '../base/qualifier.ts';
import { err, ok, type Result } from '../base/result.ts';
import { reasonOf } from '../base/thrown.ts';
import { mergeEnvFiles, type Variable } from '../supervisor/env-file/merge.ts';
import { type EnvFile, type IsDeferred, parseEnvFile } from '../supervisor/env-file/parse.ts';
import { defaultEnvRules, inReadingOrder } from '../supervisor/env-file/rules.ts';
import { checkTrust } from './file-trust.ts';
import type { RunOptions } from './options.ts';
import { type Refusal, type Report, reportProblems } from './report.ts';

/** The options that name the files, and those on which trust in them depends. */
export type EnvChoice = Pick<RunOptions, 'envFiles' | 'envRules' | 'members' | 'procfile'>;

/** This file may be missing, but a file that the user names may not. A folder of this name belongs to another program, such as a venv. */
const defaultFile = '.env';
const overmindFile = '.overmind.env';

/** Returns the files that these options mean, whether they exist or not. */
export function envFilesOf({ envFiles, envRules }: Pick<RunOptions, 'envFiles' | 'envRules'>): readonly string[] {
  return inReadingOrder(envFiles ?? [[defaultFile]], envRules ?? defaultEnvRules);
}

/** Returns every variable of every file, in order. `environment` is what their values are added to. */
export function readEnvFiles(
  options: EnvChoice,
  report: Report,
  environment: EnvironmentVariables = process.env,
  isDeferred?: IsDeferred,
): Result<readonly Variable[], Refusal> {
  const rules = options.envRules ?? defaultEnvRules;
  if (rules !== 'overmind' && options.members === null && options.envFiles === null && existsSync(overmindFile))
    report(qualifier('ignored-file', `${overmindFile} is ignored: --env-rules overmind reads it`));
  const files: EnvFile[] = [];
  const known = { ...environment };
  for (const { name, isNamed } of wantedFiles(options, known)) {
    const trust = isNamed ? null : checkTrust(name, options);
    if (trust?.ok === false) {
      report(`${trust.error}${name === defaultFile ? ', or name the file with --env' : ''}`);
      return err('failed');
    }
    let text: string;
    try {
      text = readProjectFile(name).text;
    } catch (error) {
      if (!isNamed && ['ENOENT', 'EISDIR'].includes(errnoCode(error) ?? '')) continue;
      report(`${name}: cannot read this env file: ${reasonOf(error)}`);
      return err('failed');
    }
    const file = parseEnvFile(name, text, rules, known, isDeferred);
    files.push(file);
    for (const { key, value } of file.assignments) known[key] = value;
  }
  const problems = files.flatMap((file) => file.problems);
  const errors = problems.filter((problem) => problem.severity === 'error');
  // Many warnings must not push the errors off the screen.
  reportProblems([...errors, ...problems.filter((problem) => problem.severity === 'warning')], report);
  return errors.length > 0 ? err('usage') : ok(mergeEnvFiles(files, environment, rules));
}

/**
 * Returns a warning if the environment overrides the PATH of an env file. Overriding other variables is a choice of the
 * user, but every environment has a PATH. `ownFiles` are the `envFile`s of processes, which override the environment.
 */
export function unusedPathWarnings(
  variables: readonly Variable[],
  ownFiles: readonly string[],
  path = process.env['PATH'],
): readonly Qualifier[] {
  const assignments = variables.filter(({ key }) => key === 'PATH');
  const last = assignments.at(-1);
  const isUsed = ({ shadowedBy, value, file }: Variable) =>
    shadowedBy === null || value === path || ownFiles.some((own) => resolve(own) === resolve(file));
  if (last === undefined || assignments.some(isUsed)) return [];
  const remedy = 'move it to defaults.env in clusterctl.yaml, as in PATH: ./bin:$PATH';
  return [
    qualifier('env-line', `${last.file}:${last.line}: PATH is not used, because the environment has one: ${remedy}`),
  ];
}

/** Yields the files to read. By overmind's rules a file may choose later ones, so `known` has to get its variables before the next is taken. */
function* wantedFiles(
  options: EnvChoice,
  known: EnvironmentVariables,
): Generator<{ readonly name: string; readonly isNamed: boolean }> {
  const usual = envFilesOf(options).map((name) => ({ name, isNamed: options.envFiles !== null }));
  if (options.envRules !== 'overmind') return yield* usual;
  const home = known['HOME'] ?? '';
  if (home !== '' && resolve(home) !== process.cwd()) yield { name: join(home, overmindFile), isNamed: false };
  yield { name: overmindFile, isNamed: false };
  if (options.envFiles !== null || known['OVERMIND_SKIP_ENV'] === undefined) yield* usual;
  // overmind skips those that are missing, such as a .env.local that only some developers have.
  for (const name of (known['OVERMIND_ENV'] ?? '').split(',')) if (name !== '') yield { name, isNamed: false };
}
