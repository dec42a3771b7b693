import { describe, expect, it } from 'vitest';
import { discoverServers } from '../../../src/etcd/client/srv.ts';

async function discovered(srvName: string, known: Readonly<Record<string, string>>) {
  const found = await discoverServers('etcd-client', { domain: 'test', srvName }, async (service) => {
    const name = known[service];
    if (name === undefined) throw Object.assign(new Error(), { code: 'ENOTFOUND' });
    return [{ name, port: 2379, priority: 0, weight: 0 }];
  });
  return found.ok ? found.value.map(({ url }) => url) : found.error;
}

describe('endpoints in DNS', () => {
  it('come from both services, those with TLS first', async () => {
    const known = { '_etcd-client-ssl-x._tcp.test': 'a.test', '_etcd-client-x._tcp.test': 'b.test' };
    expect(await discovered('x', known)).toEqual(['https://a.test:2379', 'http://b.test:2379']);
  });

  it('are missed only if neither exists', async () => {
    expect(await discovered('', { '_etcd-client._tcp.test': 'b.test' })).toEqual(['http://b.test:2379']);
    expect(await discovered('', {})).toBe(
      'dns lookup errors: lookup _etcd-client-ssl._tcp.test: no such host and lookup _etcd-client._tcp.test: no such host',
    );
  });
});
