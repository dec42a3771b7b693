/** Describes where the variables of a run come from, so that `clusterctl exec` can give a command the same variables. */
import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { descriptorOf, pipedFiles } from '../../base/files/piped-files.ts';
import type { RunEnvironment } from '../../supervisor/control/protocol.ts';
import { asOneList, defaultEnvRules, type EnvFileLists } from '../../supervisor/env-file/rules.ts';
import { type RunOptions, stateDirOf } from '../options.ts';
import { withDeclaredFiles } from '../project/declared-files.ts';

/** Variables that describe the terminal, login session or launcher of the supervisor, and are wrong elsewhere. */
const sessionVariable =
  /^(?:CLUSTERCTL_(?:INSTANCE|ENDPOINTS|PORT_.*)|PORT|PS|PWD|OLDPWD|SHLVL|_|TERM|COLORTERM|COLUMNS|LINES|NO_COLOR|FORCE_COLOR|STY|TMUX|GPG_TTY)$|^(?:TERM|TMUX|SSH|VSCODE|npm)_/;

/** Call this in the supervisor's process. */
export async function runEnvironment(options: RunOptions): Promise<RunEnvironment> {
  const { procfile, config, envFiles, envRules } = options;
  const files = envFiles === null ? null : absoluteLists(envFiles);
  const rules = (await withDeclaredFiles(options, 'peek')).envRules ?? defaultEnvRules;
  const pipes = pipedFiles();
  return {
    cwd: process.cwd(),
    variables: Object.fromEntries(Object.entries(process.env).filter(([name]) => !sessionVariable.test(name))),
    procfile: procfile === null ? null : resolve(procfile === '-' ? '/dev/stdin' : procfile),
    config: typeof config === 'string' ? resolve(config) : config,
    envFiles: files === null ? null : asOneList(files, rules),
    envRules: rules,
    envFlags: { files, rules: envRules },
    stateDir: stateDirOf(options),
    ...(Object.keys(pipes).length > 0 && { pipes }),
  };
}

/** Returns `options` with the run's choice in place of each default. */
export function withRunDefaults(options: RunOptions, run: RunEnvironment): RunOptions {
  const { files, rules } = run.envFlags;
  return {
    ...options,
    procfile: options.procfile ?? run.procfile,
    config: options.config ?? run.config,
    envFiles: options.envFiles ?? files,
    envRules: options.envRules ?? rules,
    stateDir: options.stateDir ?? run.stateDir,
  };
}

/** Whether these are the env files that the run was started with. The descriptors of two processes are different pipes. */
export function areEnvFilesOfRun(lists: EnvFileLists, run: RunEnvironment): boolean {
  const hasDescriptor = lists.flat().some((file) => descriptorOf(file) !== null);
  return !hasDescriptor && isDeepStrictEqual(absoluteLists(lists), run.envFlags.files);
}

function absoluteLists(lists: EnvFileLists): EnvFileLists {
  return lists.map((files) => files.map((file) => resolve(file)));
}
