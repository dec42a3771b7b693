/**
 * Reaches members over their client addresses, and restores their data. Faults get this among their tools, so that
 * whoever only parses or offers faults, such as the dashboard, bundles neither a client nor a database.
 */

import { writeFile } from 'node:fs/promises';
import { err, ok } from '../../base/result.ts';
import { environmentUser } from '../../etcd/client/environment-user.ts';
import { getPage, targetOf } from '../../etcd/client/member-socket.ts';
import { httpEndpoint, type MemberEndpoint } from '../../etcd/member-endpoint.ts';
import type { FaultTools } from '../model/tools.ts';

const answerTimeoutMs = 1_000;
const metricsTimeoutMs = 2_000;
/** Saving some gigabytes takes a while. */
const snapshotTimeoutMs = 5 * 60_000;

/** Whether anything answers at the address of an etcd, even if it is with an error. */
export async function answers(endpoint: MemberEndpoint): Promise<boolean> {
  return (await getPage(httpEndpoint(endpoint), '/version', answerTimeoutMs)).ok;
}

export const memberClients: Pick<FaultTools, 'connect' | 'metricsOf' | 'saveSnapshot' | 'restoreMember'> = {
  async connect(endpoints, options) {
    const { EtcdClient } = await import('../../etcd/client/etcd-client.ts');
    const [first] = endpoints;
    const tls = first === undefined ? null : targetOf(first).tls;
    return new EtcdClient({ ...options, endpoints: endpoints.map(({ url }) => url), tls, user: environmentUser() });
  },
  async metricsOf(endpoint) {
    const page = await getPage(endpoint, '/metrics', metricsTimeoutMs);
    return page.ok ? page.value.body : '';
  },
  async saveSnapshot(client, path, signal) {
    const { ServerStream } = await import('../../etcd/client/server-stream.ts');
    const options = { timeoutMs: snapshotTimeoutMs, signal };
    const stream = new ServerStream(client, '/etcdserverpb.Maintenance/Snapshot', {}, options);
    async function* blobs() {
      for await (const { blob } of stream) yield blob;
    }
    await writeFile(path, blobs(), { mode: 0o600 });
    if (signal.aborted) return err({ message: 'the snapshot was cancelled' });
    return stream.failure === null ? ok(undefined) : err(stream.failure);
  },
  restoreMember: async (options) => (await import('../../server/restore/restore.ts')).restoreMember(options),
};
