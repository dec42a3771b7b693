/** Runs a scenario whose cluster has authentication. */

import { err, ok, type Result } from '../../../base/result.ts';
import { errorText } from '../../../etcd/client/call-failure.ts';
import { EtcdClient } from '../../../etcd/client/etcd-client.ts';
import { setVariables } from '../../../run/addresses/variables.ts';
import type { ClusterAddress } from '../../../run/etcd/first-cluster.ts';
import type { AuthPlan } from '../../scenario/scenario.ts';

const options = { timeoutMs: 20_000 } as const;
/** The only user who may do everything, and the role that allows it. */
const root = 'root';

/**
 * Names root in the environment of this process while `work` runs. The load, the checks, the faults and every program of a run take their
 * user from there. Scenarios run one after the other, so no other one sees it.
 */
export async function asRoot<T>(auth: AuthPlan | null, work: () => Promise<T>): Promise<T> {
  if (auth === null) return work();
  const restore = setVariables({ ETCDCTL_USER: `${root}:${auth.password}`, ETCDCTL_PASSWORD: undefined });
  return work().finally(restore);
}

/** Adds root to a new cluster, and turns authentication on. */
export async function enableAuth(
  { endpoints, tls }: ClusterAddress,
  { password }: AuthPlan,
): Promise<Result<void, string>> {
  const client = new EtcdClient({ endpoints, tls });
  const calls = [
    () => client.call('/etcdserverpb.Auth/UserAdd', { name: root, password }, options),
    () => client.call('/etcdserverpb.Auth/RoleAdd', { name: root }, options),
    () => client.call('/etcdserverpb.Auth/UserGrantRole', { user: root, role: root }, options),
    () => client.call('/etcdserverpb.Auth/AuthEnable', {}, options),
  ];
  try {
    for (const call of calls) {
      const answer = await call();
      if (!answer.ok) return err(`cluster.auth: cannot enable authentication: ${errorText(answer.error)}`);
    }
    return ok(undefined);
  } finally {
    client.close();
  }
}
