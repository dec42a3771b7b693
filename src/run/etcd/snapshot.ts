/** Lets generated clusters begin with the keys in a file that `etcdctl snapshot save` has written. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { err, ok, type Result } from '../../base/result.ts';
import type { RestoreProblem } from '../../server/restore/restore.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';

/** Checks the hash of the file, and changes nothing. The error is a sentence for the user. */
export async function checkSnapshot(snapshot: string): Promise<Result<unknown, string>> {
  const bytes = await (await import('../../server/restore/restore.ts')).databaseBytes(snapshot, false);
  return bytes.ok ? bytes : err(notRestorable(snapshot, bytes.error));
}

export function notRestorable(snapshot: string, reason: string): string {
  return `${snapshot} cannot be restored (${reason}): name a file that etcdctl snapshot save has written`;
}

/** Writes the data of the generated members among these processes, before they start for the first time. */
export async function restoreMembers(
  specs: readonly ProcessSpec[],
  snapshot: string,
): Promise<Result<void, RestoreProblem>> {
  const used = specs.find(({ generated }) => generated !== null && existsSync(join(generated.dataDir, 'member')));
  // Otherwise the others would be restored beside it, with another history.
  if (used !== undefined) return err({ type: 'data', text: `${used.name} has run before` });
  const { restoreMember } = await import('../../server/restore/restore.ts');
  const members = specs.filter(({ generated }) => generated !== null);
  const restored = await Promise.all(
    members.map(({ env }) => {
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
  return restored.find((result) => !result.ok) ?? ok(undefined);
}
