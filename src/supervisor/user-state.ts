/** The user's folder for what clusterctl keeps beyond a run and a project. Pure. */
import { join } from 'node:path';
import type { EnvironmentVariables } from '../base/shell/environment-variables.ts';

/** Returns the subfolder of this name by the XDG convention, or null if there is no home. */
export function userStateFolder(environment: EnvironmentVariables, name: string): string | null {
  const home = environment['HOME'] ?? '';
  const state = environment['XDG_STATE_HOME'] ?? (home === '' ? '' : join(home, '.local/state'));
  return state === '' ? null : join(state, 'clusterctl', name);
}
