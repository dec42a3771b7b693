/** Reads the `clusterctl.yaml` that the user means, and says what is wrong with the file. */

import { dirname, isAbsolute, join, resolve } from 'node:path';
import {
  descriptorOf,
  hasProjectFile,
  type PipeWait,
  peekProjectFile,
  readProjectFile,
} from '../../base/files/piped-files.ts';
import { yamlBytesMax } from '../../base/files/text-file.ts';
import { qualifier } from '../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { reasonOf } from '../../base/thrown.ts';
import type { CheckKeys, KnownProcesses } from '../../supervisor/config/parse.ts';
import type { Settings } from '../../supervisor/config/setting-table.ts';
import { type Config, emptyConfig } from '../../supervisor/config/settings.ts';
import { effectiveTemplates, type Variable } from '../../supervisor/env-file/merge.ts';
import { type EnvRules, laterWins } from '../../supervisor/env-file/rules.ts';
import { mentionedIn, mergeTemplates } from '../../supervisor/env-file/template.ts';
import { parseProcfile } from '../../supervisor/procfile/parse.ts';
import { procfileLocation, type RunOptions } from '../options.ts';
import { type Refusal, type Report, reportProblems } from '../report.ts';
import { checkTrust } from './file-trust.ts';
import { checkPipe, readOwnEnvFiles } from './read-env.ts';
import { procfilesIn } from './read-procfile.ts';

type ConfigChoice = Pick<RunOptions, 'config' | 'members' | 'procfile'>;

/** The file beside the Procfile. This file may be missing, but a file that the user names may not. */
const defaultFile = 'clusterctl.yaml';
/** This file is read if `clusterctl.yaml` is missing. */
const otherSpelling = 'clusterctl.yml';

/** Returns the path of the file that these options mean, whether it exists or not. */
export function configFile(options: ConfigChoice): string {
  if (typeof options.config === 'string') return options.config;
  const folder = options.members !== null ? '.' : dirname(procfileLocation(options));
  const [usual, other] = [join(folder, defaultFile), join(folder, otherSpelling)];
  return hasProjectFile(other) && !hasProjectFile(usual) ? other : usual;
}

/** Returns the folder to which the paths in the settings are relative. A descriptor has none, so that is the working folder. */
export function configFolder(options: ConfigChoice): string {
  const file = configFile(options);
  return descriptorOf(file) === null ? dirname(file) : '.';
}

/** Who reads the files of a run. */
export interface Reader {
  readonly report: Report;
  readonly checkKeys: CheckKeys;
  /** What the processes inherit. The default is the environment of this process. */
  readonly environment?: EnvironmentVariables;
  /** Present for an export: the variables that a start would have, and the export lacks. */
  readonly withheld?: EnvironmentVariables;
  /** How to wait for files that are pipes. By default, for as long as it takes. */
  readonly pipes?: Omit<PipeWait, 'say'>;
}

/** The settings decide which processes there are, so the names in the settings can be checked only afterwards. */
export interface ReadConfig {
  readonly config: Config;
  /** Returns whether the file fits these processes, after saying why not. With null, the file may name any process. */
  fits(known: KnownProcesses | null): boolean;
}

/**
 * Returns an empty config if there is no file. `shared` are the variables of the shared env files, which an `envFile` may
 * refer to. If the caller has not read those files, an `envFile` with errors is skipped.
 */
export async function readConfig(
  options: ConfigChoice & Pick<RunOptions, 'envRules'> & Partial<Pick<RunOptions, 'isIsolated'>>,
  reader: Reader,
  shared: readonly Variable[] | null = null,
): Promise<Result<ReadConfig, Refusal>> {
  const { report, checkKeys } = reader;
  const file = configFile(options);
  if (options.config === false || (options.config === null && !hasProjectFile(file)))
    return ok({ config: emptyConfig, fits: () => true });
  const other = join(dirname(file), otherSpelling);
  if (options.config === null && file !== other && hasProjectFile(other)) {
    const text = `${other} is ignored, because there is ${file}: keep one of them`;
    report(options.isIsolated ? text : qualifier('ignored-file', text));
    if (options.isIsolated) return err('usage');
  }
  const trust = options.config === null ? checkTrust(file, options) : null;
  if (trust?.ok === false) {
    report(`${trust.error}, or name the file with --config`);
    return err('failed');
  }
  let text: string;
  try {
    text = readProjectFile(file, yamlBytesMax).text;
  } catch (error) {
    report(`${file}: cannot read this config file: ${reasonOf(error)}`);
    return err('failed');
  }
  if (!checkPipe(file, options.isIsolated === true, report)) return err('usage');
  // The parsers are loaded only here, so a run without a config file does not pay for the parsers.
  const { parseConfig } = await import('../../supervisor/config/parse.ts');
  const { config, problems } = parseConfig(file, text, null);
  reportProblems(problems, report);
  if (problems.length > 0) return err('usage');
  const fits = (known: KnownProcesses | null) => {
    const all = known && {
      ...known,
      entries: [...new Set([...known.entries, ...entriesBeside(configFolder(options))])],
    };
    const found = parseConfig(file, text, all, checkKeys).problems;
    reportProblems(found, report);
    return found.length === 0;
  };
  const completed = withEnvFiles(config, withEnvRules(options, config), reader, shared);
  return completed.ok ? ok({ config: completed.value, fits }) : completed;
}

/** Returns the options with the rules of the setting `envRules`, unless the options have their own rules. */
export function withEnvRules<Options extends Pick<RunOptions, 'envRules'>>(
  options: Options,
  { envRules }: { readonly envRules?: EnvRules | undefined },
): Options {
  return { ...options, envRules: options.envRules ?? envRules ?? null };
}

/** Returns the paths of the env files that some settings name, without the optional files that are missing. */
export function ownEnvFiles({ envFiles }: Pick<Settings, 'envFiles'>, options: ConfigChoice): readonly string[] {
  return envFiles.flatMap(({ path, isOptional }) => {
    const file = isAbsolute(path) ? path : join(configFolder(options), path);
    return isOptional && !hasProjectFile(file) ? [] : [file];
  });
}

/** Adds to the defaults the shared variables whose value differs per process, such as `localhost:$PORT`. */
export function withSharedTemplates(config: Config, shared: readonly Variable[]): Config {
  const open = shared.filter(({ key, template }) => template !== undefined && key !== 'PORT' && key !== 'PS');
  return { ...config, defaults: withFileVariables(config.defaults, open) };
}

function withFileVariables(settings: Settings, variables: readonly Variable[]): Settings {
  const added = effectiveTemplates(variables);
  const fromEnvFiles = [...(settings.fromEnvFiles ?? []), ...Object.keys(added)];
  return { ...settings, env: mergeTemplates(added, settings.env), fromEnvFiles };
}

/** Adds the variables of the env files that the settings name to the settings' `env`, which wins. */
function withEnvFiles(
  config: Config,
  options: Parameters<typeof readConfig>[0],
  { report, environment = process.env, withheld }: Reader,
  shared: readonly Variable[] | null,
): Result<Config, Refusal> {
  const checked = new Set([...new Set(shared?.map(({ file }) => file))].map((file) => resolve(file)));
  const complete = (settings: Settings): Result<Settings, Refusal> => {
    if (settings.envFiles.length === 0) return ok(settings);
    const choice = {
      ...options,
      envFiles: laterWins(ownEnvFiles(settings, options)),
      envFilesListedIn: configFile(options),
    };
    const isNeeded = (key: string) =>
      !Object.hasOwn(settings.env, key) || mentionedIn(settings.env[key] ?? '').includes(key);
    const read = readOwnEnvFiles(choice, shared ?? [], report, { environment, withheld, checked, isNeeded });
    if (!read.ok) return shared === null ? ok(settings) : read;
    return ok(withFileVariables(settings, read.value));
  };
  const defaults = complete(config.defaults);
  if (!defaults.ok) return defaults;
  const processes = new Map<string, Settings>();
  for (const [name, settings] of config.processes) {
    const completed = complete(settings);
    if (!completed.ok) return completed;
    processes.set(name, completed.value);
  }
  return ok({ ...config, defaults: defaults.value, processes });
}

/**
 * Returns the names in all Procfiles in the folder of the settings, such as Procfile.dev. Each Procfile can run with
 * the folder's settings, and so can a cluster without a Procfile.
 */
function entriesBeside(folder: string): readonly string[] {
  return procfilesIn(folder).flatMap((name) =>
    parseProcfile(name, peekProjectFile(name)).entries.map((entry) => entry.name),
  );
}
