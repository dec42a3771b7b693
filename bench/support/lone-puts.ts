/** A client that sends one write at a time. */
import { EtcdClient } from '../../src/etcd/client/etcd-client.ts';
import { put } from '../../test/support/member/put-calls.ts';
import { type Cluster, clusterCpuMicros } from './member-load.ts';

export interface LonePuts {
  /** In ascending order. */
  readonly waitsMicros: readonly number[];
  /** The processor time of all members for each put. */
  readonly cpuMicros: number;
}

/** Sends each put to all clusters, one after the other and in random order, so that other programs on the machine slow all alike. */
export async function lonePuts(
  clusters: readonly Cluster[],
  at: 'leader' | 'follower',
  puts: number,
): Promise<LonePuts[]> {
  const measured = clusters.map((cluster) => ({
    cluster,
    client: new EtcdClient({ endpoints: cluster.endpoints[at] }),
    waits: [] as number[],
    cpuBefore: clusterCpuMicros(cluster),
  }));
  try {
    for (let i = 0; i < puts; i++) {
      for (const { client, waits } of Math.random() < 0.5 ? measured : measured.toReversed()) {
        const begunMs = performance.now();
        await put(client, 1, i);
        waits.push((performance.now() - begunMs) * 1000);
      }
    }
  } finally {
    for (const { client } of measured) client.close();
  }
  return measured.map(({ cluster, waits, cpuBefore }) => ({
    waitsMicros: waits.sort((a, b) => a - b),
    cpuMicros: (clusterCpuMicros(cluster) - cpuBefore) / puts,
  }));
}
