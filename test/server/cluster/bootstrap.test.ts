import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { err, ok } from '../../../src/base/result.ts';
import { Reader } from '../../../src/etcd/proto/codec.ts';
import { encodeHardState } from '../../../src/etcd/proto/raftpb-hard-state.ts';
import { raftEntry } from '../../../src/etcd/proto/raftpb-tables.ts';
import {
  bootstrapNewCluster,
  decodeWalMetadata,
  encodeWalMetadata,
  joinCluster,
  type RunningCluster,
} from '../../../src/server/cluster/bootstrap.ts';
import { formatId, memberId } from '../../../src/server/cluster/ids.ts';
import type { BootstrapConfig } from '../../../src/server/cluster/initial-members.ts';
import type { MemberRecord } from '../../../src/server/cluster/member.ts';
import { parseInitialCluster } from '../../../src/server/cluster/peer-urls.ts';

const golden = JSON.parse(
  readFileSync(new URL('../../testdata/cluster/first-records-3.6.5.json', import.meta.url), 'utf8'),
) as { metadata: string; entries: string[]; hardState: string };

const three = 'infra1=http://127.0.0.1:12380,infra2=http://127.0.0.1:22380,infra3=http://127.0.0.1:32380';
const noPeers = () => Promise.resolve([]);

function config(name: string, initialCluster: string, advertise: readonly string[]): BootstrapConfig {
  const parsed = parseInitialCluster(initialCluster);
  if (!parsed.ok) throw new Error(parsed.error);
  return {
    name,
    initialCluster: parsed.value,
    token: 'etcd-cluster-1',
    advertisePeerUrls: advertise,
    resolveHost: (host) => Promise.resolve(host === 'here' ? ok('127.0.0.1') : err(`lookup ${host}: no such host`)),
  };
}

describe('a new cluster', () => {
  it('has the ids, first entries, hard state and WAL metadata of etcd, byte for byte', async () => {
    const founded = await bootstrapNewCluster(config('infra1', three, ['http://127.0.0.1:12380']), noPeers);
    if (!founded.ok || !('entries' in founded.value)) throw new Error('it was not founded');
    const { value } = founded;
    expect(formatId(value.memberId)).toBe('8211f1d0f64f3269');
    expect(formatId(value.clusterId)).toBe('ef37ad9dc622a7c4');
    expect(value.entries.map((entry) => raftEntry.encode(entry).toString('hex'))).toEqual(golden.entries);
    expect(encodeHardState({ ...value.hardState }).toString('hex')).toBe(golden.hardState);
    expect(encodeWalMetadata(value).toString('hex')).toBe(golden.metadata);
    expect(decodeWalMetadata(Buffer.from(golden.metadata, 'hex'))).toEqual({
      memberId: value.memberId,
      clusterId: value.clusterId,
    });
    expect(new Reader(Buffer.from(golden.metadata, 'hex')).more()).toBe(true);
  });

  it('accepts advertised URLs that resolve to those of the initial cluster', async () => {
    const founded = await bootstrapNewCluster(config('m1', 'm1=http://here:2380', ['http://127.0.0.1:2380']), noPeers);
    expect(founded.ok).toBe(true);
  });

  it.each([
    ['[fd00::1]', '[FD00:0::1]', true],
    ['[fe80::1%25eth0]', '[fe80:0::1%25eth0]', true],
    ['[fe80::1%25eth0]', '[fe80::1%25eth1]', false],
    ['[fd00::1]', '[fd00::2]', false],
  ])('takes %s and %s for one address: %s', async (listed, advertised, isSame) => {
    const local = config('m1', `m1=http://${listed}:2380`, [`http://${advertised}:2380`]);
    expect((await bootstrapNewCluster(local, noPeers)).ok).toBe(isSame);
  });

  it.each([
    [
      'default',
      'a=http://127.0.0.1:1',
      ['http://127.0.0.1:1'],
      `couldn't find local name "default" in the initial cluster configuration`,
    ],
    ['m1', ',,', ['http://127.0.0.1:1'], `couldn't find local name "m1" in the initial cluster configuration`],
    [
      'm1',
      'm1=http://127.0.0.1:2380,m2=http://127.0.0.1:2381',
      ['http://127.0.0.1:2399'],
      '--initial-cluster has m1=http://127.0.0.1:2380 but missing from --initial-advertise-peer-urls=http://127.0.0.1:2399 (resolved urls: "http://127.0.0.1:2399" != "http://127.0.0.1:2380")',
    ],
    [
      'm1',
      'm1=http://127.0.0.1:24880,m1=http://127.0.0.1:24881',
      ['http://127.0.0.1:24880'],
      '--initial-cluster has m1=http://127.0.0.1:24881 but missing from --initial-advertise-peer-urls=http://127.0.0.1:24880 (len(["http://127.0.0.1:24880"]) != len(["http://127.0.0.1:24880" "http://127.0.0.1:24881"]))',
    ],
    [
      'm1',
      'm1=http://127.0.0.1:24880',
      ['http://127.0.0.1:24880', 'http://127.0.0.1:24881'],
      '--initial-advertise-peer-urls has http://127.0.0.1:24881 but missing from --initial-cluster=m1=http://127.0.0.1:24880,m1=http://127.0.0.1:24881',
    ],
    [
      'm1',
      'm1=http://127.0.0.1:24880,m2=http://127.0.0.1:24880',
      ['http://127.0.0.1:24880'],
      'initial cluster m1=http://127.0.0.1:24880,m2=http://127.0.0.1:24880 has duplicate url',
    ],
  ] as const)('of %s in %s is refused with etcd’s text', async (name, cluster, advertise, error) => {
    expect(await bootstrapNewCluster(config(name, cluster, advertise), noPeers)).toEqual({ ok: false, error });
  });

  describe('that runs already', () => {
    const urls = ['http://127.0.0.1:12380', 'http://127.0.0.1:22380', 'http://127.0.0.1:32380'];
    const members = urls.map(
      (url, index): MemberRecord => ({
        id: memberId([url], 'etcd-cluster-1'),
        name: `infra${index + 1}`,
        peerUrls: [url],
        clientUrls: [url.replace('380', '379')],
        isLearner: false,
      }),
    );
    const [first, second, third] = members as [MemberRecord, MemberRecord, MemberRecord];
    /** Starts the first member, which gets these answers. */
    const startOf = async (...answers: readonly (readonly MemberRecord[])[]) => {
      const founded = await bootstrapNewCluster(config('infra1', three, urls.slice(0, 1)), () =>
        Promise.resolve(answers.map((running) => ({ clusterId: 1n, members: running }))),
      );
      return founded.ok ? founded.value.memberId : founded.error;
    };
    const why =
      'has already been bootstrapped, but its data is missing, so it could lose acknowledged writes under its old id. ' +
      'Replace it by a new member: ';

    it('refuses a member that has lost its data, and says how to replace it', async () => {
      const etcdctl = 'etcdctl --endpoints=http://127.0.0.1:22379,http://127.0.0.1:32379 member';
      expect(await startOf(members)).toBe(
        `member 8211f1d0f64f3269 ${why}(1) run: ${etcdctl} remove 8211f1d0f64f3269 ` +
          `(2) run: ${etcdctl} add infra1 --peer-urls=http://127.0.0.1:12380 ` +
          '(3) start this member again, as it was or with --initial-cluster-state=existing',
      );
    });

    it('refuses one that was replaced before, and names the members of today', async () => {
      expect(await startOf([{ ...first, id: 0xabcn }, second])).toBe(
        `member abc ${why}(1) start infra2 anew, once, with --force-new-cluster: it has no quorum alone ` +
          '(2) run: etcdctl --endpoints=http://127.0.0.1:22379 member add infra1 --peer-urls=http://127.0.0.1:12380 ' +
          '(3) start this member again, as it was or with --initial-cluster-state=existing --initial-cluster=infra1=http://127.0.0.1:12380,infra2=http://127.0.0.1:22380',
      );
    });

    it('takes a founder that has never started, after however long', async () => {
      expect(await startOf([{ ...first, clientUrls: [] }, second, third])).toBe(first.id);
    });

    it('is joined by a member that was added to it, though it is started as a founder', async () => {
      const added: MemberRecord = { ...first, id: 0xabcn, name: '', clientUrls: [] };
      expect(await startOf([added, second, third])).toBe(0xabcn);
    });

    it('is joined by a replacement, though a member that missed its own removal still knows the one before', async () => {
      const added: MemberRecord = { ...first, id: 0xabcn, name: '', clientUrls: [] };
      const fourth: MemberRecord = { ...second, id: 0xdefn, name: 'infra4', peerUrls: ['http://127.0.0.1:42380'] };
      const outdated = [first, second, third];
      expect(await startOf(outdated, [added, third, fourth])).toBe(0xabcn);
      expect(await startOf([added, third, fourth], outdated)).toBe(0xabcn);
      // The one before may itself have been a replacement.
      expect(await startOf([{ ...first, id: 0xabbn }, second, third], [added, third, fourth])).toBe(0xabcn);
    });

    it('refuses a replacement that has run, though one of the others has not heard of that', async () => {
      const added: MemberRecord = { ...first, id: 0xabcn, clientUrls: [] };
      const started = { ...first, id: 0xabcn };
      expect(await startOf([added, second, third], [started, second, third])).toContain(`member abc ${why}`);
      // A member that has just joined knows nobody yet.
      expect(await startOf([], [started, second, third])).toContain(`member abc ${why}`);
    });

    describe('beside an old one on the same addresses', () => {
      const old = { clusterId: 2n, members: members.map((one) => ({ ...one, id: memberId(one.peerUrls, 'old') })) };
      const own = (...running: readonly MemberRecord[]) => ({ clusterId: 1n, members: running });
      const idAfter = async (start: typeof bootstrapNewCluster | typeof joinCluster, ...answers: RunningCluster[]) => {
        const begun = await start(config('infra1', three, urls.slice(0, 1)), async () => answers);
        return begun.ok ? begun.value.memberId : begun.error;
      };

      it('is founded, whatever the old one knows about the address', async () => {
        const [before, ...others] = old.members as [MemberRecord, ...MemberRecord[]];
        for (const running of [old.members, others, [{ ...before, clientUrls: [] }, ...others]])
          expect(await idAfter(bootstrapNewCluster, { ...old, members: running })).toBe(first.id);
      });

      it.each([bootstrapNewCluster, joinCluster])('alone says whether a member has run: %o', async (start) => {
        expect(await idAfter(start, old, own({ ...first, clientUrls: [] }, second, third))).toBe(first.id);
        expect(await idAfter(start, old, own(...members))).toContain(`member 8211f1d0f64f3269 ${why}`);
      });

      it('does not let a member without data into the old one', async () => {
        expect(await idAfter(joinCluster, old)).toContain(why);
      });

      it('lets the old one have a member that it has added, unless that has run', async () => {
        const withFirst = (one: MemberRecord) => ({
          ...old,
          members: [{ ...one, id: 0xabcn }, ...old.members.slice(1)],
        });
        const waiting = withFirst({ ...first, name: '', clientUrls: [] });
        expect(await idAfter(bootstrapNewCluster, waiting)).toBe(0xabcn);
        expect(await idAfter(bootstrapNewCluster, waiting, withFirst(first))).toContain(`member abc ${why}`);
      });
    });

    it('refuses one that it does not know, and says how to add it', async () => {
      expect(await startOf([second])).toBe(
        'the cluster is already running, and does not include this member: run: etcdctl --endpoints=http://127.0.0.1:22379 ' +
          'member add infra1 --peer-urls=http://127.0.0.1:12380 and start this member again',
      );
    });
  });
});

describe('--initial-cluster', () => {
  it.each([
    ['m1', 'URL scheme must be http, https, unix, or unixs: '],
    ['m1=foo', 'URL scheme must be http, https, unix, or unixs: foo'],
    ['m1=http://127.0.0.1', 'URL address does not have the form "host:port": http://127.0.0.1'],
    ['m1=http://127.0.0.1:24880/x', 'URL must not contain a path: http://127.0.0.1:24880/x'],
    ['m1=http://%zz:1', 'parse "http://%zz:1": invalid URL escape "%zz"'],
    ['m1=http://a b:1', 'parse "http://a b:1": invalid character " " in host name'],
    ['m1=http://a:b', 'parse "http://a:b": invalid port ":b" after host'],
    ['m1=127.0.0.1:2380', 'parse "127.0.0.1:2380": first path segment in URL cannot contain colon'],
  ])('%s is refused with etcd’s text', (text, error) => {
    expect(parseInitialCluster(text)).toEqual({ ok: false, error });
  });

  it('collects and sorts the URLs of a name', () => {
    expect(parseInitialCluster('b=http://b:1,a=http://z:1,,a=HTTP://c:1,u=unix://x:1')).toEqual({
      ok: true,
      value: new Map([
        ['b', ['http://b:1']],
        ['a', ['http://c:1', 'http://z:1']],
        ['u', ['unix://x:1']],
      ]),
    });
  });
});

describe('joining a running cluster', () => {
  const local = config('m2', 'm1=http://127.0.0.1:1,m2=http://127.0.0.1:2', ['http://127.0.0.1:2']);
  const running: MemberRecord[] = [
    { id: 0xan, name: '', peerUrls: ['http://127.0.0.1:2'], clientUrls: [], isLearner: false },
    { id: 0xbn, name: 'm1', peerUrls: ['http://127.0.0.1:1'], clientUrls: ['http://127.0.0.1:9'], isLearner: false },
  ];

  it('takes the ids of the members with the same peer URLs', async () => {
    const joined = await joinCluster(local, () => Promise.resolve([{ clusterId: 5n, members: running }]));
    expect(joined).toEqual({
      ok: true,
      value: {
        memberId: 0xan,
        clusterId: 5n,
        remotes: running,
        members: [
          { id: 0xan, name: 'm2', peerUrls: ['http://127.0.0.1:2'], clientUrls: [], isLearner: false },
          { id: 0xbn, name: 'm1', peerUrls: ['http://127.0.0.1:1'], clientUrls: [], isLearner: false },
        ],
      },
    });
  });

  it('looks up no name that both sides write in the same way', async () => {
    const asked: string[] = [];
    const names = 'm1=http://gone:2380,m2=http://here:2380,m3=http://127.0.0.3:2380';
    const resolveHost = (host: string) => {
      asked.push(host);
      return Promise.resolve(host === 'new' ? ok('127.0.0.3') : err('no such host'));
    };
    const members = ['new', 'here', 'gone'].map((host, i) => {
      return { id: BigInt(i + 1), name: host, peerUrls: [`http://${host}:2380`], clientUrls: [], isLearner: false };
    });
    const joined = await joinCluster({ ...config('m2', names, ['http://here:2380']), resolveHost }, async () => {
      return [{ clusterId: 5n, members }];
    });
    expect(joined.ok && joined.value.members.map(({ id, name }) => [id, name])).toEqual([
      [1n, 'm3'],
      [2n, 'm2'],
      [3n, 'm1'],
    ]);
    expect(asked).toEqual(['new']);
  });

  it('is refused to a member that has run and lost its data', async () => {
    const wiped = running.map((member) => ({ ...member, clientUrls: ['http://127.0.0.1:9'] }));
    const joined = await joinCluster(local, () => Promise.resolve([{ clusterId: 5n, members: wiped }]));
    expect(joined).toMatchObject({
      ok: false,
      error: expect.stringContaining('member a has already been bootstrapped, but its data is missing'),
    });
  });

  it('is refused if any member knows that this one has run', async () => {
    const after = running.map((member) => ({ ...member, clientUrls: ['http://127.0.0.1:9'] }));
    const answers = [running, after].map((members) => ({ clusterId: 5n, members }));
    const joined = await joinCluster(local, async () => answers);
    expect(joined).toMatchObject({ ok: false, error: expect.stringContaining('has already been bootstrapped') });
  });

  it.each([
    [null, 'cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs'],
    [
      running.slice(1),
      'error validating peerURLs {ClusterID:5 Members:[&{ID:b RaftAttributes:{PeerURLs:[http://127.0.0.1:1] IsLearner:false} Attributes:{Name:m1 ClientURLs:[http://127.0.0.1:9]}}] RemovedMemberIDs:[]}: member count is unequal',
    ],
  ] as const)('is refused with etcd’s text %#', async (members, error) => {
    const fetchMembers = () => Promise.resolve(members === null ? [] : [{ clusterId: 5n, members }]);
    expect(await joinCluster(local, fetchMembers)).toEqual({ ok: false, error });
  });
});
