/** Requests in a fixed order, for scripted episodes. */
import type { MethodPath, ResponseOf } from '../../../src/etcd/proto/methods.ts';
import { call, type Reply, type Request } from '../clients/channel.ts';
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../world/machine.ts';

/** Long enough for any request that does not wait for a lock. */
export const stepMs = 100;

/** Sends a request, and runs the cluster for one step. `reply` is set when the response arrives, which may be later. */
export async function send<Path extends MethodPath>(
  cluster: Cluster,
  machine: Machine,
  path: Path,
  request: Request<Path>,
  timeoutMs?: number,
): Promise<{ readonly reply: Reply<ResponseOf<Path>> | null }> {
  const pending: { reply: Reply<ResponseOf<Path>> | null } = { reply: null };
  call(cluster, machine, path, request, { timeoutMs }, (reply) => {
    pending.reply = reply;
  });
  await cluster.pass(stepMs);
  return pending;
}
