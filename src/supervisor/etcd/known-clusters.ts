/**
 * The list of the state folders in which this user has generated clusters (folder-list.ts). A new cluster avoids the ports of the others,
 * whether they run or not, so that any two can run together. Nothing else depends on the list.
 */

import { join } from 'node:path';
import type { EnvironmentVariables } from '../../base/environment-variables.ts';

/** Returns the folder of the list by the XDG convention, or null if there is no home. */
export function knownClustersFolder(environment: EnvironmentVariables): string | null {
  const home = environment['HOME'] ?? '';
  const state = environment['XDG_STATE_HOME'] ?? (home === '' ? '' : join(home, '.local/state'));
  return state === '' ? null : join(state, 'clusterctl', 'clusters');
}
