/** `etcdutl snapshot restore`: makes the data directory of a member out of a snapshot. */

import { restoreMember } from '../../../server/restore/restore.ts';
import { badArguments, exitCode, Failure } from '../cobra/failure.ts';
import { Log } from '../cobra/log.ts';
import type { Call } from '../cobra/program.ts';

export async function restore({ parsed, host }: Call): Promise<void> {
  const [snapshot] = parsed.args;
  const text = (flag: string) => String(parsed.values[flag]);
  if (snapshot === undefined || parsed.args.length !== 1)
    throw badArguments('snapshot restore requires exactly one argument');
  const bump = Number(parsed.values['bump-revision']);
  if (bump > 0 !== (parsed.values['mark-compacted'] === true))
    throw badArguments('--mark-compacted required if --revision-bump > 0');

  const name = text('name');
  const options = {
    snapshot,
    skipsHash: parsed.values['skip-hash-check'] === true,
    dataDir: text('data-dir') === '' ? `${name}.etcd` : text('data-dir'),
    walDir: text('wal-dir'),
    name,
    initialCluster: text('initial-cluster'),
    initialClusterToken: text('initial-cluster-token'),
    initialAdvertisePeerUrls: text('initial-advertise-peer-urls'),
    bump,
  };
  const restored = await restoreMember(options, new Log(host, 'console', 'etcdutl/restore.ts'));
  if (!restored.ok) throw new Failure(exitCode.failed, restored.error.text);
}
