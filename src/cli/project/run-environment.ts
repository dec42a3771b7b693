/** Lets a command read the env files and settings as the active run of the project has read them. */

import { adoptPipedFiles } from '../../base/files/piped-files.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { areEnvFilesOfRun, withRunDefaults } from '../../run/control/environment.ts';
import type { RunOptions } from '../../run/options.ts';
import { askSupervisor } from '../../supervisor/control/client.ts';
import type { RunEnvironment } from '../../supervisor/control/protocol.ts';
import type { ControlTarget } from '../control/control-target.ts';
import { enterProject } from './enter-project.ts';

interface FollowedRun {
  /** The given options, with the run's choice in place of each default. */
  readonly options: RunOptions;
  /** The variables to which those of the env files are added. */
  readonly inherited: EnvironmentVariables;
  /** Undefined if no run has responded. */
  readonly ofRun: RunEnvironment | undefined;
}

/** Enters the folder of the run, or without a run that of the project, and adopts the run's pipes. */
export async function followRun(run: ControlTarget | null, given: RunOptions): Promise<FollowedRun> {
  const reply = run === null ? null : await askSupervisor(run.address, { command: 'environment' });
  const ofRun = reply?.ok === true ? reply.environment : undefined;
  const named = [given.procfile, given.config, ...(given.envFiles ?? []).flat()].filter(
    (file) => typeof file === 'string',
  );
  adoptPipedFiles(ofRun?.pipes ?? {}, named);
  enterProject(given, ofRun?.cwd);
  // Inherited variables can override env files, and the variables of the run must not override `exec --env .env.test`.
  const hasOtherFiles = given.envFiles !== null && ofRun !== undefined && !areEnvFilesOfRun(given.envFiles, ofRun);
  return {
    options: ofRun === undefined ? given : withRunDefaults(given, ofRun),
    inherited: { ...(!hasOtherFiles && ofRun?.variables), ...process.env },
    ofRun,
  };
}
