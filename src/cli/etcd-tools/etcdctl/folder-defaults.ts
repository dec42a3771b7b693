/** Lets `clusterctl etcdctl` use the cluster of the working folder, where etcdctl itself would dial port 2379. */

import { commandOf, nameOf, type Path } from '../../../base/cobra/command.ts';
import { folderCluster } from '../../../base/launch/handover.ts';
import type { GlobalFlags } from './flags.ts';

/** Resolves to the flags that reach this cluster, apart from those that are `given`. There are none if the user has named endpoints. */
export async function folderDefaults(
  path: Path<unknown>,
  given: { has(flag: string): boolean },
): Promise<Partial<GlobalFlags>> {
  const cluster = given.has('endpoints') || given.has('discovery-srv') ? null : await folderCluster();
  if (cluster === null) return {};
  const { running, certificates } = cluster;
  // A snapshot comes from exactly one member.
  const isOfOne = nameOf(commandOf(path)) === 'save';
  const endpoints = isOfOne ? [...running, ...cluster.endpoints].slice(0, 1) : [...cluster.endpoints];
  if (certificates === null) return { endpoints };
  const { cacert, cert, key } = certificates;
  const trust = cacert === null ? { 'insecure-skip-tls-verify': true } : { cacert };
  return {
    endpoints,
    ...(!given.has('cacert') && !given.has('insecure-skip-tls-verify') && trust),
    ...(!given.has('cert') && !given.has('key') && cert !== null && key !== null && { cert, key }),
  };
}
