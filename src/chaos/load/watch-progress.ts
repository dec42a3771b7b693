/** Finds out whether members answer correctly when a watch asks for its progress. */
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';

const waitMaxMs = 2_000;

/** Resolves to false if one of the members is known to answer too early. `clients` has one for each. */
export async function tellTrueProgress(clients: readonly EtcdClient[]): Promise<boolean> {
  const answers = await Promise.all(
    clients.map((client) => client.call('/etcdserverpb.Maintenance/Status', {}, { timeoutMs: waitMaxMs })),
  );
  return answers.every((answer) => !answer.ok || tellsTrueProgress(answer.value.version));
}

/**
 * Before 3.4.25 and 3.5.8, a member answers at once with its own revision, although events up to that may still be on their way
 * (https://github.com/etcd-io/etcd/issues/15220).
 */
export function tellsTrueProgress(version: string): boolean {
  const [major = 0, minor = 0, patch = 0] = version.split(/[.-]/).map(Number);
  if (major !== 3) return major > 3;
  if (minor === 4) return patch >= 25;
  return minor === 5 ? patch >= 8 : minor > 5;
}
