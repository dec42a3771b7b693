/**
 * Keeps one client for each member across the polls of a wait. A login can take longer than the timeout of a poll. It
 * then goes on in the background, and a later poll uses its token, where a new client would start over.
 */
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import type { FaultTools } from '../model/tools.ts';

export interface ClientPool {
  /** Returns a client for each endpoint. The pool closes them. */
  clientsOf(endpoints: readonly MemberEndpoint[]): Promise<readonly EtcdClient[]>;
}

/** With the default back-off, a client would notice a member that starts late only seconds afterwards. */
const reconnectDelayMs = () => 100;

/** Calls `use` with a new pool, and closes the pool's clients when it settles. */
export async function withClientPool<T>(
  { connect }: Pick<FaultTools, 'connect'>,
  use: (pool: ClientPool) => Promise<T>,
): Promise<T> {
  const clients = new Map<string, Promise<EtcdClient>>();
  const clientOf = (endpoint: MemberEndpoint) => {
    const client = clients.get(endpoint.url) ?? connect([endpoint], { reconnectDelayMs });
    clients.set(endpoint.url, client);
    return client;
  };

  try {
    return await use({ clientsOf: (endpoints) => Promise.all(endpoints.map(clientOf)) });
  } finally {
    for (const client of await Promise.allSettled(clients.values()))
      if (client.status === 'fulfilled') client.value.close();
  }
}
