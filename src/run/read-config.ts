/** Reads the `clusterctl.yaml` that the user means, and says what is wrong with it. */
import { existsSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { readTextFile, yamlBytesMax } from '../base/files/text-file.ts';
import { err, ok, type Result } from '../base/result.ts';
import { reasonOf } from '../base/thrown.ts';
import type { CheckKeys, KnownProcesses } from '../supervisor/config/parse.ts';
import { type Config, emptyConfig, overEnv, type Settings } from '../supervisor/config/settings.ts';
import { effective } from '../supervisor/env-file/merge.ts';
import { parseProcfile } from '../supervisor/procfile/parse.ts';
import { checkTrust } from './file-trust.ts';
import { procfileOf, type RunOptions } from './options.ts';
import { readEnvFiles } from './read-env.ts';
import { procfilesIn } from './read-procfile.ts';
import { type Refusal, type Report, reportProblems } from './report.ts';

type ConfigChoice = Pick<RunOptions, 'config' | 'members' | 'procfile'>;

/** The file beside the Procfile. It may be missing, but a file that the user names may not. */
const defaultFile = 'clusterctl.yaml';

/** Returns the path of the file that these options mean, whether it exists or not. */
export function configFile(options: ConfigChoice): string {
  if (typeof options.config === 'string') return options.config;
  const procfile = procfileOf(options);
  return options.members !== null || procfile === '-' ? defaultFile : join(dirname(procfile), defaultFile);
}

/** Who reads the files of a run. */
export interface Reader {
  readonly report: Report;
  readonly checkKeys: CheckKeys;
}

/** Returns an empty config if there is no file. If `known` is null, the file may name any process. */
export async function readConfig(
  options: ConfigChoice & Pick<RunOptions, 'envRules'>,
  known: KnownProcesses | null,
  { report, checkKeys }: Reader,
): Promise<Result<Config, Refusal>> {
  const file = configFile(options);
  if (options.config === false || (options.config === null && !existsSync(file))) return ok(emptyConfig);
  const trust = options.config === null ? checkTrust(file, options) : null;
  if (trust?.ok === false) {
    report(`${trust.error}, or name the file with --config`);
    return err('failed');
  }
  let text: string;
  try {
    text = readTextFile(file, yamlBytesMax).text;
  } catch (error) {
    report(`${file}: cannot read this config file: ${reasonOf(error)}`);
    return err('failed');
  }
  // The parsers are loaded only here, so a run without a config file does not pay for them.
  const { parseConfig } = await import('../supervisor/config/parse.ts');
  const all = known === null ? null : { ...known, entries: [...new Set([...known.entries, ...entriesBeside(file)])] };
  const { config, problems } = parseConfig(file, text, all, checkKeys);
  reportProblems(problems, report);
  return problems.length > 0 ? err('usage') : withEnvFiles(config, options, report);
}

/** Returns the paths of the env files that some settings name. */
export function ownEnvFiles({ envFiles }: Settings, options: ConfigChoice): readonly string[] {
  return envFiles.map((name) => (isAbsolute(name) ? name : join(dirname(configFile(options)), name)));
}

/** Adds the variables of the env files that the settings name to their `env`, which wins. */
function withEnvFiles(
  config: Config,
  options: Parameters<typeof readConfig>[0],
  report: Report,
): Result<Config, Refusal> {
  const complete = (settings: Settings): Result<Settings, Refusal> => {
    if (settings.envFiles.length === 0) return ok(settings);
    const read = readEnvFiles({ ...options, envFiles: ownEnvFiles(settings, options) }, report, {});
    if (!read.ok) return read;
    const added = effective(read.value);
    return ok({ ...settings, env: overEnv(added, settings.env), fromEnvFiles: Object.keys(added) });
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
 * Returns the names in all Procfiles beside this file, such as Procfile.dev. Each of them can run with its settings, and so can a cluster
 * without a Procfile.
 */
function entriesBeside(file: string): readonly string[] {
  return procfilesIn(dirname(file)).flatMap((name) =>
    orNone(() => parseProcfile(name, readTextFile(name).text).entries.map((entry) => entry.name)),
  );
}

/** Returns nothing if that cannot be read. */
function orNone(read: () => readonly string[]): readonly string[] {
  try {
    return read();
  } catch {
    return [];
  }
}
