/** Gives a generated cluster the state of a database snapshot, before it starts for the first time. */
import { ok, type Result } from '../base/result.ts';
import type { RestoreProblem } from '../server/restore/restore.ts';
import type { Run } from './run.ts';

/**
 * Call this between `openRun` and `start` for a run that consists of one generated cluster. `snapshot` is a file that `etcdctl snapshot save`
 * has written.
 */
export async function restoreCluster({ supervisor }: Run, snapshot: string): Promise<Result<void, RestoreProblem>> {
  const { restoreMember } = await import('../server/restore/restore.ts');
  const restored = await Promise.all(
    supervisor.processes.map(({ spec: { env } }) => {
      const told = (flag: string) => env[`ETCD_${flag}`] ?? '';
      return restoreMember({
        snapshot,
        skipsHash: false,
        dataDir: told('DATA_DIR'),
        walDir: told('WAL_DIR'),
        name: told('NAME'),
        initialCluster: told('INITIAL_CLUSTER'),
        initialClusterToken: told('INITIAL_CLUSTER_TOKEN'),
        initialAdvertisePeerUrls: told('INITIAL_ADVERTISE_PEER_URLS'),
        bump: 0,
      });
    }),
  );
  return restored.find((one) => !one.ok) ?? ok(undefined);
}
