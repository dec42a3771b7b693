import { expect, it, vi } from 'vitest';
import { err, ok } from '../../../src/base/result.ts';
import { ClusterFabric } from '../../../src/faults/links/cluster-fabric.ts';
import { linksOf } from '../../../src/faults/links/link-carriers.ts';
import type { LinkBackend, LinkRule } from '../../../src/faults/model/link-backend.ts';
import { wholeLink } from '../../../src/faults/proxy/link-policy.ts';
import type { ProxyThread } from '../../../src/faults/proxy/thread.ts';
import type { GeneratedCluster } from '../../../src/supervisor/etcd/members.ts';

const seen = (from: string, to: string) => ({ from, to, passed: 1, hit: 0 });
const relayed = { ...wholeLink('web', 'bundled'), isRelayed: true } as const;

/** Returns the links of a cluster on the fabric whose members are `bundled`, `real1` and `real2`. */
async function setUp() {
  const answers: Readonly<Record<string, unknown>> = {
    addMembers: { port: 1080, password: 'secret' },
    observed: [seen('real1', 'real2'), seen('real1', 'bundled'), { ...seen('web', 'bundled'), isRelayed: true }],
  };
  const ask = vi.fn(async (name: string) => ok(answers[name]));
  const proxy = { isStarted: true, ask } as unknown as ProxyThread;
  const admin = {
    supports: (name) => (name === 'bundled' ? ok(undefined) : err('not bundled')),
    setLinks: vi.fn(async () => ok(undefined)),
    observed: async () => [seen('bundled', 'real1')],
  } satisfies LinkBackend;
  const fabric = new ClusterFabric('auto', true, proxy);
  const members = ['bundled', 'real1', 'real2'].map((name) => ({ name, peerPort: 2380 }));
  const cluster = { peers: { route: 'fabric', scheme: 'http' }, members } as unknown as GeneratedCluster;
  await fabric.join(new Map([['etcd', cluster]]));
  return { links: linksOf({ admin, fabric, proxy, whyUnused: () => null }), admin, fabric, ask };
}

it('gives a link to the relay, or else to its bundled end, or else to the fabric', async () => {
  const { links, admin, ask } = await setUp();
  const own = [wholeLink('bundled', 'real1'), wholeLink('real1', 'bundled')];
  expect(await links.setLinks([...own, wholeLink('real1', 'real2'), relayed])).toEqual(ok(undefined));
  expect(admin.setLinks).toHaveBeenLastCalledWith(own);
  const requests = own.map((rule) => ({ ...rule, requester: 'real1' }));
  expect(ask).toHaveBeenLastCalledWith('setRules', [...requests, wholeLink('real1', 'real2'), relayed]);
});

it('takes the counters of each link from its carrier alone', async () => {
  const observed = await (await setUp()).links.observed();
  expect(observed.map(({ from, to }) => `${from}>${to}`)).toEqual(['bundled>real1', 'real1>real2', 'web>bundled']);
});

it('supports members on the fabric, and gives them its address', async () => {
  const { links, fabric } = await setUp();
  expect(['bundled', 'real1', 'other'].map((name) => links.supports(name).ok)).toEqual([true, true, false]);
  expect(fabric.envOf('real1')).toMatchObject({ HTTP_PROXY: 'socks5://real1:secret@127.0.0.1:1080' });
  expect(fabric.envOf('other')).toEqual({});
});

it.each<[Partial<LinkRule>, RegExp]>([
  [{ to: 'other' }, /^other does not use the fault fabric/],
  [{ to: 'real1' }, /^there is no link from real1 to real1:/],
])('refuses %j on the fabric, and changes nothing', async (rule, message) => {
  const { links, admin, ask } = await setUp();
  expect(await links.setLinks([{ ...wholeLink('real1', 'real2'), ...rule }])).toEqual(
    err(expect.stringMatching(message)),
  );
  expect([admin.setLinks.mock.calls.length, ask.mock.calls.length]).toEqual([0, 1]);
});
