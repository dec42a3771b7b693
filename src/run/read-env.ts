/** Reads the `.env` files that the user means, and says what is wrong with the files. */

import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { EnvironmentVariables } from '../base/environment-variables.ts';
import { emptyPipeHints, readProjectFile } from '../base/files/piped-files.ts';
import { errnoCode } from '../base/go/errno.ts';
import { type Qualifier, qualifier } from '../base/qualifier.ts';
import { err, ok, type Result } from '../base/result.ts';
import { reasonOf } from '../base/thrown.ts';
import { literalWarnings } from '../supervisor/env-file/literals.ts';
import { effectiveTemplates, mergeEnvFiles, type Variable } from '../supervisor/env-file/merge.ts';
import type { EnvFile, IsDeferred, Surroundings } from '../supervisor/env-file/model.ts';
import { overmindVariables, parseEnvFile } from '../supervisor/env-file/parse.ts';
import { defaultEnvRules, inReadingOrder } from '../supervisor/env-file/rules.ts';
import { isOurs, protect } from '../supervisor/env-file/template.ts';
import { checkTrust } from './file-trust.ts';
import type { RunOptions } from './options.ts';
import { type Refusal, type Report, reportProblems } from './report.ts';

/** The options that name the files, and the options on which trust in the files depends. */
export type EnvChoice = Pick<RunOptions, 'envFiles' | 'envRules' | 'members' | 'procfile'>;

interface WantedFile {
  readonly name: string;
  /** Whether a flag or a setting names the file. */
  readonly isNamed: boolean;
}

/** This file may be missing, but a file that the user names may not. A folder of this name belongs to another program, such as a venv. */
const defaultFile = '.env';
const overmindFile = '.overmind.env';

/** Returns the files that these options mean, whether they exist or not. */
export function envFilesOf({ envFiles, envRules }: Pick<RunOptions, 'envFiles' | 'envRules'>): readonly string[] {
  return inReadingOrder(envFiles ?? [[defaultFile]], envRules ?? defaultEnvRules);
}

/** How a set of env files is read. The defaults are those for the files that all processes share. */
interface EnvReading extends Partial<Omit<Surroundings, 'earlier'>> {
  /** The absolute paths of the files that have had their hints. Reading adds to the set. */
  readonly checked?: Set<string>;
}

/** Returns every variable of every file, in order. By default, the variables' values are added to the environment of this process. */
export function readEnvFiles(
  options: EnvChoice,
  report: Report,
  { checked = new Set(), environment = process.env, ...others }: EnvReading = {},
): Result<readonly Variable[], Refusal> {
  const rules = options.envRules ?? defaultEnvRules;
  if (rules !== 'overmind' && options.members === null && options.envFiles === null && existsSync(overmindFile))
    report(qualifier('ignored-file', `${overmindFile} is ignored: --env-rules overmind reads it`));
  const files: EnvFile[] = [];
  const withLiterals: { readonly file: EnvFile; readonly underCompose: EnvFile }[] = [];
  const around = { ...others, environment, earlier: files };
  for (const wanted of wantedFiles(options, () => overmindVariables(around))) {
    const text = readEnvText(wanted, options, report);
    if (!text.ok) return text;
    if (text.value === null) continue;
    const file = parseEnvFile(wanted.name, text.value, rules, around);
    const isNew = !checked.has(resolve(wanted.name));
    if (isNew) for (const hint of emptyPipeHints(wanted.name)) report(hint);
    if (isNew && file.assignments.some(({ literal }) => literal !== undefined))
      withLiterals.push({ file, underCompose: parseEnvFile('', text.value, 'compose', around) });
    checked.add(resolve(wanted.name));
    files.push(file);
  }

  const variables = mergeEnvFiles(files, environment, rules);
  const used = new Set(
    variables.flatMap(({ file, line, shadowedBy }) => (shadowedBy === null ? `${file}:${line}` : [])),
  );
  const literals = withLiterals.flatMap(({ file, underCompose }) =>
    literalWarnings(file, underCompose, ({ line }) => used.has(`${file.file}:${line}`)),
  );
  const problems = [...literals, ...files.flatMap((file) => file.problems)];
  const errors = problems.filter((problem) => problem.severity === 'error');
  // Many warnings must not push the errors off the screen.
  reportProblems([...errors, ...problems.filter((problem) => problem.severity === 'warning')], report);
  return errors.length > 0 ? err('usage') : ok(variables);
}

/**
 * Reads the `envFile`s of a process. These files override the environment and the `shared` variables, and a variable may extend
 * itself.
 */
export function readOwnEnvFiles(
  options: EnvChoice,
  shared: readonly Variable[],
  report: Report,
  { environment = process.env, checked = new Set() }: Pick<EnvReading, 'environment' | 'checked'> = {},
): Result<readonly Variable[], Refusal> {
  const inherited = Object.entries(environment).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, protect(value)]],
  );
  const overridden = { ...Object.fromEntries(inherited), ...effectiveTemplates(shared) };
  const isDeferred: IsDeferred = (name, key) => name === key || isOurs(name);
  return readEnvFiles(options, report, { environment: {}, overridden, isDeferred, checked });
}

/** Returns null if a file that may be missing is missing. */
function readEnvText(
  { name, isNamed }: WantedFile,
  options: EnvChoice,
  report: Report,
): Result<string | null, Refusal> {
  const trust = isNamed ? null : checkTrust(name, options);
  if (trust?.ok === false) {
    report(`${trust.error}${name === defaultFile ? ', or name the file with --env' : ''}`);
    return err('failed');
  }
  try {
    return ok(readProjectFile(name).text);
  } catch (error) {
    if (!isNamed && ['ENOENT', 'EISDIR'].includes(errnoCode(error) ?? '')) return ok(null);
    report(`${name}: cannot read this env file: ${reasonOf(error)}`);
    return err('failed');
  }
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

/** Yields the files to read. By overmind's rules a file may choose later files, so `known` returns the variables so far. */
function* wantedFiles(options: EnvChoice, known: () => EnvironmentVariables): Generator<WantedFile> {
  const usual = envFilesOf(options).map((name) => ({ name, isNamed: options.envFiles !== null }));
  if (options.envRules !== 'overmind') return yield* usual;
  const home = known()['HOME'] ?? '';
  if (home !== '' && resolve(home) !== process.cwd()) yield { name: join(home, overmindFile), isNamed: false };
  yield { name: overmindFile, isNamed: false };
  if (options.envFiles !== null || known()['OVERMIND_SKIP_ENV'] === undefined) yield* usual;
  // overmind skips the files that are missing, such as a .env.local that only some developers have.
  for (const name of (known()['OVERMIND_ENV'] ?? '').split(',')) if (name !== '') yield { name, isNamed: false };
}
