/** The entry point of the package: starts clusters inside tests and other programs. */
import type { Cluster, ClusterOptions, SecuredCluster } from './api.ts';
import { openCluster } from './open-cluster.ts';
import { emitWarning } from './warnings.ts';

export type * from './api.ts';
export { ClusterError } from './api.ts';

/**
 * Starts a new cluster that is independent of all others, and resolves when a quorum has elected a leader. The cluster ends with `close()`,
 * at the end of an `await using` block, or with this process, however that ends.
 */
export function startCluster(options: ClusterOptions & { readonly tls: true }): Promise<SecuredCluster>;
export function startCluster(options?: ClusterOptions): Promise<Cluster>;
export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  return openCluster(options, emitWarning);
}
