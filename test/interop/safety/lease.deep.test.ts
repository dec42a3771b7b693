/** Leases among bundled and real members, and with real etcdctl, whichever member leads and whichever is asked. */
import type { Member } from 'clusterctl';
import { describe, expect, it, onTestFinished } from 'vitest';
import { LeaseLoad, ttl } from '../../support/clients/lease-load.ts';
import { grant, keysUnder, leasesOf, lifeOf, putLeased, renew, revoke } from '../../support/clients/leases.ts';
import { hashesOf } from '../../support/clients/write-load.ts';
import { memberOf } from '../../support/clusters/clusters.ts';
import { startCluster } from '../../support/clusters/lenient-cluster.ts';
import { bundledEtcd, TestMember } from '../../support/member/member.ts';
import { debianEtcd, debianEtcdctl, realProgram, run } from '../../support/real-etcd/real-etcd.ts';
import { until } from '../../support/until.ts';

const realEtcd = realProgram('etcd');
const skipped = realEtcd === null ? ' (skipped: REAL_ETCD_DIR names no folder with etcd)' : '';

/** Resolves when no key has this prefix any more, with the revision at that moment. */
async function untilGone(member: Pick<Member, 'endpoint'>, prefix: string): Promise<number> {
  const gone = async () => {
    const { count, revision } = await keysUnder(member, prefix);
    return count === 0 && revision;
  };
  return until(gone, { what: `no key is under ${prefix}`, withinMs: 30_000 });
}

describe.each([
  ['3.6.5', realProgram('etcdctl')],
  ['3.4.23', debianEtcdctl()],
])('etcdctl %s before bundled members', (version, program) => {
  it.skipIf(program === null)('grants, attaches, renews, lists and revokes', async () => {
    await using cluster = await startCluster();
    const etcdctl = async (...args: string[]): Promise<string> => {
      const env: Record<string, string> = version.startsWith('3.4') ? { ETCDCTL_API: '3' } : {};
      const endpoints = `${cluster.endpoints}`.replace(/http:\/\//g, '');
      const { code, stdout, stderr } = await run(program ?? '', [`--endpoints=${endpoints}`, ...args], env);
      return code === 0 ? stdout.trim() : `exit ${code}: ${stderr.trim()}`;
    };
    const granted = /^lease ([0-9a-f]{16}) granted with TTL\(60s\)$/.exec(await etcdctl('lease', 'grant', '60'));
    const id = granted?.[1] ?? 'none';
    for (const key of ['one', 'two']) expect(await etcdctl('put', key, 'v', `--lease=${id}`)).toBe('OK');
    expect(await etcdctl('lease', 'list')).toBe(`found 1 leases\n${id}`);
    expect(await etcdctl('lease', 'keep-alive', '--once', id)).toBe(`lease ${id} keepalived with TTL(60)`);
    expect(await etcdctl('lease', 'timetolive', id, '--keys')).toMatch(
      new RegExp(
        `^lease ${id} granted with TTL\\(60s\\), remaining\\((59|5\\d)s\\), attached keys\\(\\[one two\\]\\)$`,
      ),
    );
    expect(await etcdctl('lease', 'revoke', id)).toBe(`lease ${id} revoked`);
    expect(await etcdctl('get', '', '--prefix', '--keys-only')).toBe('');
    expect(await etcdctl('lease', 'timetolive', id)).toBe(`lease ${id} already expired`);
    expect(await etcdctl('lease', 'keep-alive', '--once', id)).toBe(
      'exit 2: Error: etcdserver: requested lease not found',
    );
    expect(await etcdctl('lease', 'revoke', id)).toContain('etcdserver: requested lease not found');
    expect(await etcdctl('lease', 'grant', '9000000001')).toContain('etcdserver: too large lease TTL');
    expect(await etcdctl('put', 'k', 'v', '--lease=7')).toContain('etcdserver: requested lease not found');
  });
});

describe.skipIf(realEtcd === null)(`leases in a cluster of bundled and real members${skipped}`, () => {
  it.for([
    ['one bundled among real 3.6.5', [realEtcd, realEtcd, 'bundled']],
    ['one real 3.6.5 among bundled', ['bundled', realEtcd, 'bundled']],
    ['one real 3.5.23 and one 3.4.23', [realProgram('etcd-last-release'), debianEtcd(), 'bundled']],
  ] as const)('%s: are renewed through any member, survive their leader and end', async ([, programs], { skip }) => {
    const etcd = programs.flatMap((program) => program ?? []);
    if (etcd.length < programs.length) return skip('one of its etcds is not here');
    await using cluster = await startCluster({ etcd });
    const { endpoints, members } = cluster;
    const [first, second] = [memberOf(cluster, 0), memberOf(cluster, 1)];
    const long = await grant(first, 600);
    for (const key of ['b', 'a', 'c']) await putLeased(second, `long/${key}`, long);
    // Each kind of member in the cluster leads once.
    const kinds = new Map(members.map((member, at) => [etcd[at], member]));
    for (const leader of kinds.values()) {
      await cluster.moveLeader(leader.name);
      for (const member of members) {
        expect(await renew(member, long), member.name).toBe(600);
        const { ttl, grantedTtl, keys } = await lifeOf(member, long);
        expect(ttl).toBeGreaterThan(590);
        expect(ttl).toBeLessThanOrEqual(600);
        expect({ grantedTtl, keys }).toEqual({ grantedTtl: 600, keys: ['long/a', 'long/b', 'long/c'] });
        expect(await renew(member, '12345')).toBe(0);
        expect(await lifeOf(member, '12345')).toMatchObject({ ttl: -1 });
        // Real members write such a request into the log, so every member must be able to read it.
        await expect(grant(member, '9223372036854775807')).rejects.toThrow('too large lease TTL');
      }
    }
    // The leader is killed halfway through a short lease. The next leader gives the lease its full time again, and then ends it.
    for (const leader of kinds.values()) {
      await cluster.moveLeader(leader.name);
      const asked = leader === first ? second : first;
      const short = await grant(asked, 4);
      const prefix = `short-${leader.name}/`;
      for (const key of ['a', 'b', 'c']) await putLeased(asked, `${prefix}${key}`, short);
      const { revision } = await keysUnder(asked, prefix);
      expect(await renew(asked, short)).toBe(4);
      const renewedMs = performance.now();
      const killed = await cluster.kill(leader.name);
      expect(await untilGone(asked, prefix)).toBe(revision + 1);
      expect(performance.now() - renewedMs).toBeGreaterThan(4_000);
      await killed.heal();
      await cluster.caughtUp();
      expect(await leasesOf(leader)).toEqual([long]);
    }
    for (const member of members) expect((await lifeOf(member, long)).keys).toHaveLength(3);
    expect(new Set(await hashesOf(endpoints)).size).toBe(1);
    await revoke(memberOf(cluster, 2), long);
    expect(await keysUnder(first, 'long/')).toMatchObject({ count: 0 });
    expect(new Set(await hashesOf(endpoints)).size).toBe(1);
  });
});

describe.skipIf(realEtcd === null)(`clients that keep leases alive${skipped}`, () => {
  it('lose none of them while leaders of either kind are killed, and a bundled one stands still for a while', async () => {
    await using cluster = await startCluster({ etcd: ['bundled', realEtcd ?? '', 'bundled'] });
    const { endpoints, members } = cluster;
    const load = new LeaseLoad(endpoints, 6);
    onTestFinished(() => load.close());
    for (const { name } of members) {
      await load.renews(20);
      await cluster.moveLeader(name);
      await load.renews(20);
      const leader = await cluster.leader();
      if (name !== 'etcd3' || leader.name === 'etcd2') {
        const killed = await cluster.kill(leader.name);
        await load.renews(20);
        await killed.heal();
        await cluster.caughtUp();
      } else {
        // The old leader wakes up and still believes that it leads. By its clock, the leases ended long ago, so it has to stand still for
        // longer than they live. (Real etcd sometimes revokes them.)
        const paused = await cluster.pause(leader.name);
        await new Promise((done) => setTimeout(done, (ttl + 1) * 1_000));
        await paused.heal();
      }
    }
    await load.renews(20);
    await load.end();
    expect(load.violations).toEqual([]);
    expect(new Set(await hashesOf(endpoints)).size).toBe(1);
  });
});

describe('a bundled member that is killed', () => {
  it('has its leases again, with all of their time, and so has real etcd on its directory', async () => {
    await using member = await TestMember.create();
    await member.start().ready;
    const long = await grant(member, 600);
    const short = await grant(member, 5);
    await putLeased(member, 'long', long);
    await putLeased(member, 'short', short);
    for (const binary of [bundledEtcd, realEtcd ?? bundledEtcd, bundledEtcd]) {
      await member.kill('SIGKILL');
      member.binary = binary;
      await member.start().ready;
      expect(await leasesOf(member)).toEqual([long, short].sort());
      expect((await lifeOf(member, short)).ttl).toBeGreaterThanOrEqual(4);
      expect((await lifeOf(member, long)).keys).toEqual(['long']);
    }
    await untilGone(member, 'short');
    expect(await leasesOf(member)).toEqual([long]);
  });
});
