/** Starts clusters for tests that judge the members themselves, and end or crash them on purpose. */
import { type ClusterOptions, startCluster as start } from 'clusterctl';

/** No warning and no crash makes `close()` reject. */
export function startCluster(options: ClusterOptions = {}): ReturnType<typeof start> {
  return start({ failOnWarnings: false, acceptWarnings: ['crash'], ...options });
}
