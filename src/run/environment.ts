/** Describes where the variables of a run come from, so that `clusterctl exec` can give a command the same ones. */
import { resolve } from 'node:path';
import { pipedFiles } from '../base/files/piped-files.ts';
import type { RunEnvironment } from '../supervisor/control/protocol.ts';
import { defaultOptions, type RunOptions, stateDirOf } from './options.ts';

/** Variables that describe the terminal, login session or launcher of the supervisor, and are wrong elsewhere. */
const sessionVariable =
  /^(?:CLUSTERCTL_(?:INSTANCE|ENDPOINTS|PORT_.*)|PORT|PS|PWD|OLDPWD|SHLVL|_|TERM|COLORTERM|COLUMNS|LINES|NO_COLOR|FORCE_COLOR|STY|TMUX|GPG_TTY)$|^(?:TERM|TMUX|SSH|VSCODE|npm)_/;

/** Call this in the supervisor's process. */
export function runEnvironment(options: RunOptions): RunEnvironment {
  const { procfile, config, envFiles, envRules } = options;
  const pipes = pipedFiles();
  return {
    cwd: process.cwd(),
    variables: Object.fromEntries(Object.entries(process.env).filter(([name]) => !sessionVariable.test(name))),
    procfile: procfile === null ? null : resolve(procfile === '-' ? '/dev/stdin' : procfile),
    config: typeof config === 'string' ? resolve(config) : config,
    envFiles: envFiles?.map((file) => resolve(file)) ?? null,
    envRules,
    stateDir: stateDirOf(options),
    ...(Object.keys(pipes).length > 0 && { pipes }),
  };
}

/** Returns `options` with the run's choice in place of each default. */
export function withRunDefaults(options: RunOptions, run: RunEnvironment): RunOptions {
  return {
    ...options,
    procfile: options.procfile ?? run.procfile,
    config: options.config ?? run.config,
    envFiles: options.envFiles ?? run.envFiles,
    envRules: options.envRules === defaultOptions.envRules ? run.envRules : options.envRules,
    stateDir: options.stateDir ?? run.stateDir,
  };
}
