/**
 * Reaches members over their client addresses. Faults get this among their tools, so that whoever only parses or offers faults, such as the
 * dashboard, does not bundle a client.
 */
import { environmentUser } from '../etcd/client/environment-user.ts';
import { httpGet } from '../etcd/client/http-get.ts';
import { targetOf } from '../etcd/client/member-socket.ts';
import type { FaultTools } from './tools.ts';

const metricsTimeoutMs = 2_000;

export const memberClients: Pick<FaultTools, 'connect' | 'metricsOf'> = {
  async connect(endpoints) {
    const { EtcdClient } = await import('../etcd/client/etcd-client.ts');
    const [first] = endpoints;
    const tls = first === undefined ? null : targetOf(first).tls;
    return new EtcdClient({ endpoints: endpoints.map(({ url }) => url), tls, user: environmentUser() });
  },
  async metricsOf(endpoint) {
    const page = await httpGet(endpoint, '/metrics', metricsTimeoutMs);
    return page.ok ? page.value.body : '';
  },
};
