/** Runs the command of an `exec` check to its end. If it takes too long, it is ended with everything that it has started. */

import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { system } from '../../base/system/system.ts';
import { trySignal } from '../process/alive.ts';

/** The folder and the environment in which the command of a check runs. */
export interface CheckEnvironment {
  readonly cwd: string;
  readonly env: EnvironmentVariables;
}

/**
 * Succeeds if the command exits with 0. If `signal` aborts, the command hangs and is ended with its whole tree.
 * If `calledOff` aborts, only its process group is ended, and at once, because the supervisor itself may be about to exit.
 */
export async function commandSucceeds(
  command: string,
  { cwd, env }: CheckEnvironment,
  signal: AbortSignal,
  calledOff: AbortSignal,
): Promise<Result<void, string>> {
  const { execa } = await import('execa');
  if (signal.aborted) return err('called off');
  const options = { cwd, env, extendEnv: false, stdio: 'ignore', detached: true, reject: false } as const;
  const child = execa('/bin/sh', ['-c', command], options);
  const endGroup = () => {
    if (child.pid !== undefined) trySignal(-child.pid, 'SIGKILL');
  };
  const end = () => {
    if (calledOff.aborted || child.pid === undefined) endGroup();
    else void system.killTree(child.pid).then(endGroup);
  };
  signal.addEventListener('abort', end);
  calledOff.addEventListener('abort', endGroup);
  const result = await child;
  signal.removeEventListener('abort', end);
  calledOff.removeEventListener('abort', endGroup);
  // A shell whose child was killed may exit with 0 before it is killed itself.
  if (signal.aborted) return err('ended, because it took too long');
  if (result.exitCode === 0) return ok(undefined);
  if (result.exitCode !== undefined) return err(`\`${command}\` exits with ${result.exitCode}`);
  if (result.signal !== undefined) return err(`\`${command}\` dies of ${result.signal}`);
  return err(result.originalMessage ?? 'cannot run');
}
