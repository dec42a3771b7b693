/** Reads the `.env` files that the user means, and says what is wrong with the files. */

import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { emptyPipeHints, readProjectFile } from '../../base/files/piped-files.ts';
import { errnoCode } from '../../base/go/errno.ts';
import { atPlace, type Qualifier, qualifier } from '../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { reasonOf } from '../../base/thrown.ts';
import { effectiveTemplates, mergeEnvFiles, type Variable } from '../../supervisor/env-file/merge.ts';
import type { EnvFile, IsDeferred, Surroundings } from '../../supervisor/env-file/model.ts';
import { overmindVariables } from '../../supervisor/env-file/overmind-values.ts';
import { withOverrides } from '../../supervisor/env-file/overrides.ts';
import { parseEnvFile } from '../../supervisor/env-file/parse.ts';
import { problemsOf, reversedOrderErrors } from '../../supervisor/env-file/problems.ts';
import { defaultEnvRules } from '../../supervisor/env-file/rules.ts';
import { isOurs, protect } from '../../supervisor/env-file/template.ts';
import type { RunOptions } from '../options.ts';
import { type Refusal, type Report, reportProblems } from '../report.ts';
import { checkTrust } from './file-trust.ts';

/** The options that name the files, and the options on which trust in the files depends. */
export type EnvChoice = Pick<RunOptions, 'envFiles' | 'envFilesListedIn' | 'envRules' | 'members' | 'procfile'> &
  Partial<Pick<RunOptions, 'isIsolated'>>;

interface WantedFile {
  readonly name: string;
  /** Whether a flag or a setting names the file. */
  readonly isNamed: boolean;
  /** How many files stand before this file in its list of `-e a,b`. */
  readonly position?: number;
}

/** This file may be missing, but a file that the user names may not. A folder of this name belongs to another program, such as a venv. */
const defaultFile = '.env';
const overmindFile = '.overmind.env';
/** The settings of etcd and of clusterctl, and those of the runtimes of bundled and real members. */
const memberVariable = /^(?:ETCD_|CLUSTERCTL_|NODE_|SSL_CERT_|GO(?:MAXPROCS|MEMLIMIT|GC|DEBUG)$)/;

/** Returns the files that these options mean, whether they exist or not. */
export function envFilesOf({ envFiles }: Pick<RunOptions, 'envFiles'>): readonly string[] {
  return envFiles?.flat() ?? [defaultFile];
}

/** How a set of env files is read. The defaults are those for the files that all processes share. */
interface EnvReading extends Partial<Omit<Surroundings, 'earlier'>> {
  /** The absolute paths of the files that have had their hints. Reading adds to the set. */
  readonly checked?: Set<string>;
  /** False for a variable that the caller overrides or does not need, so that its value cannot refuse the start. */
  readonly isNeeded?: (key: string) => boolean;
}

/** Returns every variable of every file, in order. By default, the variables' values are added to the environment of this process. */
export function readEnvFiles(
  options: EnvChoice,
  report: Report,
  { checked = new Set(), environment = process.env, isNeeded = () => true, ...others }: EnvReading = {},
): Result<readonly Variable[], Refusal> {
  const rules = options.envRules ?? defaultEnvRules;
  const isTest = options.isIsolated === true;
  if (rules !== 'overmind' && options.members === null && options.envFiles === null && existsSync(overmindFile))
    report(qualifier('ignored-file', `${overmindFile} is ignored: --env-rules overmind reads it`));
  const texts: string[] = [];
  const parsed: EnvFile[] = [];
  /** The indexes of the files, of which the last wins. */
  const ranks: number[] = [];
  const ranked = (all: readonly EnvFile[]) => ranks.flatMap((index) => all[index] ?? []);
  const around = () => ({ ...others, environment: referable(environment, others.withheld), earlier: ranked(parsed) });
  for (const wanted of wantedFiles(options, () => overmindVariables(around()))) {
    const text = readEnvText(wanted, options, report);
    if (!text.ok) return text;
    if (text.value === null) continue;
    if (!checked.has(resolve(wanted.name)) && !checkPipe(wanted.name, isTest, report)) return err('usage');
    checked.add(resolve(wanted.name));
    parsed.push(parseEnvFile(wanted.name, text.value, rules, around()));
    ranks.splice(ranks.length - (rules === 'goreman' ? (wanted.position ?? 0) : 0), 0, texts.length);
    texts.push(text.value);
  }

  const names = parsed.map(({ file }) => file);
  const files =
    rules === 'goreman' && parsed.length > 1
      ? withOverrides(parsed, ranks, (at, more) =>
          parseEnvFile(names[at] ?? '', texts[at] ?? '', rules, { ...around(), ...more }),
        )
      : parsed;
  const variables = mergeEnvFiles(ranked(files), environment, rules).toSorted(
    (one, other) => names.indexOf(one.file) - names.indexOf(other.file),
  );
  const used = variables.filter(({ key, shadowedBy }) => shadowedBy === null && isNeeded(key));
  // By the other rules, the later file has always won.
  const list = rules === 'goreman' ? options.envFilesListedIn : undefined;
  const problems = [
    ...(list === undefined ? [] : reversedOrderErrors(files, list)),
    ...problemsOf(files, used, isTest),
  ];
  reportProblems(problems, report);
  return problems.some(({ severity }) => severity === 'error') ? err('usage') : ok(variables);
}

/** Returns the environment as references see it. The caller's shell has set `_` and PWD, but a value must not depend on the caller. */
function referable({ _, ...environment }: EnvironmentVariables, withheld?: EnvironmentVariables): EnvironmentVariables {
  return withheld?.['PWD'] === undefined ? { ...environment, PWD: process.cwd() } : environment;
}

/**
 * Reads the files of a run of members alone. A variable with an error refuses that run only if a member reads it. Any other is left out
 * with a warning, because it belongs to an application that does not run.
 */
export function readMembersEnvFiles(
  options: EnvChoice,
  report: Report,
  reading: EnvReading,
): Result<readonly Variable[], Refusal> {
  const variables = readEnvFiles(options, report, { ...reading, isNeeded: (key) => memberVariable.test(key) });
  if (!variables.ok) return variables;
  const invalid = variables.value.filter(
    ({ errorIfUsed, shadowedBy }) => errorIfUsed !== undefined && shadowedBy === null,
  );
  for (const { key, errorIfUsed, file, line } of invalid)
    report(qualifier('env-line', `${key} is left out, because ${errorIfUsed?.message}`, `${file}:${line}`));
  return ok(variables.value.filter((variable) => !invalid.includes(variable)));
}

/** Reports a file that is an empty pipe. Returns false if that refuses the run: a test would pass without the file's settings. */
export function checkPipe(file: string, isTest: boolean, report: Report): boolean {
  const hints = emptyPipeHints(file);
  for (const hint of hints) report(isTest ? atPlace(hint.place, hint.text) : hint);
  return !isTest || hints.length === 0;
}

/**
 * Reads the `envFile`s of a process. These files override the environment and the `shared` variables, and a variable may extend
 * itself.
 */
export function readOwnEnvFiles(
  options: EnvChoice,
  shared: readonly Variable[],
  report: Report,
  { environment = process.env, ...others }: Omit<EnvReading, 'overridden' | 'isDeferred'> = {},
): Result<readonly Variable[], Refusal> {
  const inherited = Object.entries(referable(environment, others.withheld)).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, protect(value)]],
  );
  const overridden = { ...Object.fromEntries(inherited), ...effectiveTemplates(shared) };
  const isDeferred: IsDeferred = (name, key) => name === key || isOurs(name);
  return readEnvFiles(options, report, { ...others, environment: {}, overridden, isDeferred });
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
 * Returns a warning for PATH, and for each variable that extends itself, if the environment overrides it. Overriding other variables
 * is a choice of the user. `ownFiles` are the `envFile`s of processes, which override the environment.
 */
export function unusedLineWarnings(
  variables: readonly Variable[],
  ownFiles: readonly string[],
  environment: EnvironmentVariables = process.env,
): readonly Qualifier[] {
  const isUsed = ({ key, shadowedBy, value, file }: Variable) =>
    shadowedBy === null || value === environment[key] || ownFiles.some((own) => resolve(own) === resolve(file));
  return [...Map.groupBy(variables, ({ key }) => key)].flatMap(([key, assignments]) => {
    const last = assignments.at(-1);
    const isExtension = key === 'PATH' || assignments[0]?.builtFrom?.includes(key) === true;
    if (last === undefined || !isExtension || assignments.some(isUsed)) return [];
    const remedy = `move it to defaults.env in clusterctl.yaml, as in ${key}: ${key === 'PATH' ? './bin' : 'VALUE'}:$${key}`;
    return qualifier(
      'env-line',
      `${last.file}:${last.line}: ${key} is not used, because the environment has one: ${remedy}`,
    );
  });
}

/** Yields the files to read. By overmind's rules a file may choose later files, so `known` returns the variables so far. */
function* wantedFiles(options: EnvChoice, known: () => EnvironmentVariables): Generator<WantedFile> {
  const usual = options.envFiles?.flatMap((list) =>
    list.map((name, position) => ({ name, isNamed: true, position })),
  ) ?? [{ name: defaultFile, isNamed: false }];
  if (options.envRules !== 'overmind') return yield* usual;
  const home = known()['HOME'] ?? '';
  if (home !== '' && resolve(home) !== process.cwd()) yield { name: join(home, overmindFile), isNamed: false };
  yield { name: overmindFile, isNamed: false };
  if (options.envFiles !== null || known()['OVERMIND_SKIP_ENV'] === undefined) yield* usual;
  // overmind skips the files that are missing, such as a .env.local that only some developers have.
  for (const name of (known()['OVERMIND_ENV'] ?? '').split(',')) if (name !== '') yield { name, isNamed: false };
}
