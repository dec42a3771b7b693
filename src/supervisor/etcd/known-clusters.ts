/**
 * The list of the state folders in which this user has generated clusters (folder-list.ts). A new cluster avoids the ports of the others,
 * whether they run or not, so that any two can run together. Nothing else depends on the list.
 */

import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { userStateFolder } from '../user-state.ts';

/** Returns the folder of the list by the XDG convention, or null if there is no home. */
export function knownClustersFolder(environment: EnvironmentVariables): string | null {
  return userStateFolder(environment, 'clusters');
}
