/** Real etcd on the fault fabric: network partitions of an unmodified program, with and without TLS, and without root. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as passed } from 'node:timers/promises';
import type { Cluster, Member } from 'clusterctl';
import { describe, expect, it, onTestFinished } from 'vitest';
import { install, Run } from '../../e2e/supervisor-harness.ts';
import { bytes, call } from '../../support/clients/calls.ts';
import type { TestClient } from '../../support/clients/client.ts';
import { leaderLost } from '../../support/clients/leases.ts';
import { hashesOf } from '../../support/clients/write-load.ts';
import { clientOf, memberOf, scratchFolder, untilLogged } from '../../support/clusters/clusters.ts';
import { startCluster } from '../../support/clusters/lenient-cluster.ts';
import { bundledEtcd } from '../../support/member/member.ts';
import { debianEtcd, realProgram, run as runProgram } from '../../support/real-etcd/real-etcd.ts';
import { until } from '../../support/until.ts';

const realEtcd = realProgram('etcd');
const real = realEtcd ?? '';
const debian = debianEtcd();
const etcdctl = realProgram('etcdctl') ?? '';

/** Stands for a bundled member that is on the fabric like a real one. By itself, it would take faults over its admin socket. */
const plain = 'plain';

function programsOf(etcd: readonly string[]): readonly string[] {
  if (!etcd.includes(plain)) return etcd;
  const script = join(scratchFolder(), 'etcd');
  writeFileSync(script, `#!/bin/sh\nexec '${bundledEtcd}' "$@"\n`, { mode: 0o755 });
  return etcd.map((program) => (program === plain ? script : program));
}

/** Returns a client of each member, which has a connection already. */
async function connectedTo({ members }: Cluster): Promise<readonly TestClient[]> {
  const clients = members.map(clientOf);
  const answers = await Promise.all(clients.map((client) => client.call('etcdserverpb.Maintenance/Status', {})));
  expect(answers.every(({ ok }) => ok)).toBe(true);
  return clients;
}

/** Resolves when the members of these clients follow the same leader and have applied the same entries. */
async function agreement(clients: readonly TestClient[]): Promise<void> {
  const statusOf = async (client: TestClient) => {
    const status = await client.call('etcdserverpb.Maintenance/Status', {}, { deadlineMs: 500 });
    if (!status.ok || status.answer['leader'] === '0') return 'none';
    const { leader, raftTerm, raftAppliedIndex } = status.answer;
    return `${leader} ${raftTerm} ${raftAppliedIndex}`;
  };
  const agree = async () => {
    const seen = new Set(await Promise.all(clients.map(statusOf)));
    return seen.size === 1 && !seen.has('none');
  };
  await until(agree, { what: 'agreement' });
}

const tls = { 'peer-auto-tls': true };

describe.skipIf(realEtcd === null).each([
  ['etcd 3.6.5', [real, real, real], {}],
  ['etcd 3.6.5 with TLS between peers', [real, real, real], tls],
  // Without this flag, which is the default since 3.5, a member that was cut off makes the others elect again.
  ['the etcd of Debian', debian === null ? [] : [debian, debian, debian], { 'pre-vote': true }],
  ['etcd 3.6.5 beside bundled members', [plain, real, plain], {}],
  ['etcd 3.6.5 beside bundled members, with TLS', [plain, real, plain], tls],
])('%s on the fabric', (_name, programs, flags) => {
  const here = it.skipIf(programs.length === 0);

  here(
    'gets a new leader when the old one is isolated, acknowledges nothing in the minority, and agrees after',
    async () => {
      await using cluster = await startCluster({ etcd: programsOf(programs), flags });
      const clients = await connectedTo(cluster);
      for (const member of cluster.members)
        expect(await clientOf(member).put('at', member.name)).toMatchObject({ ok: true });
      const old = await cluster.leader();
      const client = clientOf(old);

      const isolated = await cluster.partition({ isolate: old.name });
      const minorityWrite = client.put('minority', 'no', 30_000);
      let minorityAcknowledged = false;
      void minorityWrite.then(({ ok }) => {
        minorityAcknowledged = ok;
      });
      const next = await cluster.newLeader({ within: '20s' });
      expect(next.name).not.toBe(old.name);
      expect(await clientOf(next).put('majority', 'yes')).toMatchObject({ ok: true });
      // By then, the old leader has noticed that it no longer leads.
      await leaderLost(client);
      expect(await client.put('minority', 'nor now', 300)).toMatchObject({ ok: false });
      expect(minorityAcknowledged).toBe(false);
      expect(await client.get('majority', true)).toMatchObject({ answer: { count: '0' } });

      await isolated.heal();
      await agreement(clients);
      expect(await client.get('majority')).toMatchObject({ answer: { count: '1' } });
      expect((await minorityWrite).ok).toBe(false);
    },
  );

  here('cuts each directed link alone, and is seen to', async () => {
    await using cluster = await startCluster({ etcd: programsOf(programs), flags });
    const clients = await connectedTo(cluster);
    const { members } = cluster;
    // Only leaders send entries, so each member leads once.
    for (const leader of members) {
      await cluster.moveLeader(leader.name);
      for (const follower of members.filter((member) => member !== leader)) {
        const key = `${leader.name}>${follower.name}`;
        await cluster.during(cluster.partition({ links: [key] }), async () => {
          expect(await clientOf(leader).put(key, 'v')).toMatchObject({ ok: true });
          const others = members.filter((member) => member !== follower);
          for (const other of others) await until(() => has(other, key));
          expect(await has(follower, key)).toBe(false);
        });
        await until(() => has(follower, key));
      }
    }
    await agreement(clients);
  });
});

/** Whether the member has the key, whatever the others have. */
async function has(member: Member, key: string): Promise<boolean> {
  const { count } = await call(member, 'KV/Range', { key: bytes(key), serializable: true });
  return count === '1';
}

describe.skipIf(realEtcd === null)('a cluster on the fabric (needs REAL_ETCD_DIR)', () => {
  it('goes on when messages are lost or late, and writes all the same', async () => {
    await using cluster = await startCluster({ etcd: real });
    const clients = await connectedTo(cluster);
    await cluster.during(cluster.loss(0.2), async () => {
      for (let at = 0; at < 40; at++) {
        // A write that was forwarded to the leader may be lost for good, so the client tries again.
        while ((await clients[at % 3]?.put(`k${at}`, 'v'.repeat(2_000), 1_000))?.ok !== true);
      }
    });
    await cluster.during(cluster.delay('40ms', { jitter: '10ms' }), async () => {
      const leader = clientOf(await cluster.leader());
      const startMs = performance.now();
      expect(await leader.put('late', 'v')).toMatchObject({ ok: true });
      expect(performance.now() - startMs).toBeGreaterThan(59);
    });
    await agreement(clients);
    expect(new Set(await hashesOf(cluster.endpoints)).size).toBe(1);
  });

  it('carries a snapshot to a member that was cut off for too long', async () => {
    const flags = { 'snapshot-count': 50, 'snapshot-catchup-entries': 10 };
    await using cluster = await startCluster({ etcd: real, flags });
    const clients = await connectedTo(cluster);
    const leader = clientOf(await cluster.leader());
    // With `hold`, the missed entries would still reach the follower later.
    const isolated = await cluster.partition({ isolate: 'follower' }, { mode: 'reset' });
    const follower = cluster.members.find(({ name }) => isolated.targets.includes(name)) ?? memberOf(cluster, 0);
    for (let at = 0; at < 300; at++) {
      expect(await leader.put(`k${at}`, 'v'.repeat(5_000))).toMatchObject({ ok: true });
    }
    await isolated.heal();
    await untilLogged(cluster, follower.name, 'applied snapshot');
    // A member's status does not include what came in a snapshot until another entry follows.
    expect(await leader.put('after', 'v')).toMatchObject({ ok: true });
    await agreement(clients);
    expect(await cluster.log(follower.name)).toContain('received and saved database snapshot');
    expect(await has(follower, 'k299')).toBe(true);
  });

  it('agrees after a cut that has lasted longer than streams wait for data', async () => {
    await using cluster = await startCluster({ etcd: real });
    const clients = await connectedTo(cluster);
    // This time is the point of the test: rafthttp is meant to give up a stream after 5 s without data, though 3.6.5 does not.
    await cluster.during(cluster.partition({ isolate: 'leader' }), () => passed(5_500));
    await agreement(clients);
  });

  it('recovers from resets', async () => {
    await using cluster = await startCluster({ etcd: real });
    const clients = await connectedTo(cluster);
    await cluster.during(cluster.partition({ isolate: 'leader' }, { mode: 'reset' }), async () => {
      const next = await cluster.newLeader({ within: '20s' });
      expect(await clientOf(next).put('k', 'v')).toMatchObject({ ok: true });
    });
    await agreement(clients);
  });

  it('takes the orders of clusterctl fault, and shows that they work', async () => {
    const installation = await install();
    onTestFinished(() => installation.remove());
    const cwd = scratchFolder();
    const args = ['start', '--members', '3', '--etcd', real];
    const run = new Run(installation, { cwd, args });
    const command = async (...words: string[]) => {
      const one = new Run(installation, { cwd, args: [...words, '--members', '3'] });
      const { code } = await one.ended;
      return `${code} ${one.stdout}${one.stderr}`;
    };
    try {
      await run.seen(/etcd1 \| .*ready to serve client requests/);
      expect(await command('wait', '--for=leader', '--timeout=20s')).toMatch(/^0 /);
      for (const words of [
        ['--isolate', 'leader'],
        ['--link', 'etcd1>etcd2'],
        ['--isolate', 'etcd3', '--mode', 'reset'],
      ]) {
        expect(await command('fault', 'partition', ...words)).toMatch(/^0 f\d: .* \(after \d+ ms\)/);
        expect(await command('fault', 'heal', '--all')).toMatch(/^0 f\d healed/);
      }
      expect(await command('fault', 'loss', '20%', '--messages', 'MsgApp')).toMatch(/^1 .*needs a bundled member/);
      expect(await command('wait', '--for=leader', '--timeout=20s')).toMatch(/^0 /);
    } finally {
      for (let more = run.child.exitCode === null; more; more = run.child.exitCode === null) {
        await run.endBy('SIGINT', 'SIGINT');
      }
    }
    expect(run.survivors()).toEqual([]);
  });

  it('is what clusterctl start makes of real members, for good, whatever runs on their data later', async () => {
    const installation = await install();
    onTestFinished(() => installation.remove());
    const cwd = scratchFolder();
    const start = (...args: string[]) => new Run(installation, { cwd, args: ['start', '--members', '3', ...args] });
    const refused = async (...args: string[]) => {
      const run = start(...args);
      expect((await run.ended).code).toBe(1);
      return run.stderr;
    };
    const lists: string[] = [];
    for (const etcd of [real, bundledEtcd, real]) {
      const run = start('--etcd', etcd);
      try {
        await run.seen(/etcd1 \| .*ready to serve client requests/);
        const state = JSON.parse(readFileSync(join(cwd, '.clusterctl/clusters.json'), 'utf8'));
        expect(state.etcd.peers).toEqual({ route: 'fabric', scheme: 'http' });
        const endpoint = `http://127.0.0.1:${state.etcd.members[0].clientPort}`;
        const list = await runProgram(etcdctl, ['--endpoints', endpoint, 'member', 'list']);
        lists.push(list.stdout.split('\n').sort().join('\n'));
      } finally {
        for (let more = run.child.exitCode === null; more; more = run.child.exitCode === null) {
          await run.endBy('SIGINT', 'SIGINT');
        }
      }
      expect(run.survivors()).toEqual([]);
    }
    expect(lists[0]?.match(/http:\/\/192\.0\.2\.[123]:\d+/g)?.length).toBe(3);
    expect(new Set(lists).size).toBe(1);
    expect(await refused('--etcd', real, '--fabric', 'off')).toContain('were created with the fabric');
  });
});
