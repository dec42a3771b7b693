/** What operators see of maintenance, apart from its answers: log lines with their fields, metrics that change, and error codes. */
import { join } from 'node:path';
import type { Member } from 'clusterctl';
import { describe, expect, it } from 'vitest';
import { untilLogged } from '../support/clusters/clusters.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { freePorts } from '../support/machine/ports.ts';
import { bundledEtcd, TestMember } from '../support/member/member.ts';
import { realProgram, run } from '../support/real-etcd/real-etcd.ts';
import { until } from '../support/until.ts';

const etcd = realProgram('etcd') ?? '';
const etcdctl = realProgram('etcdctl') ?? '';
const skipped = etcd === '' || etcdctl === '' ? ' (skipped: needs REAL_ETCD_DIR with etcd and etcdctl)' : '';

/** Metrics that alerts and dashboards use to watch the database and snapshots. */
const movedMetrics = [
  'etcd_server_apply_duration_seconds_count{op="Put",success="true",version="v3"}',
  'etcd_server_apply_duration_seconds_count{op="Compaction",success="true",version="v3"}',
  'etcd_server_apply_duration_seconds_count{op="ClusterMemberAttrSet",success="true",version="v3"}',
  'etcd_disk_backend_commit_duration_seconds_count',
  'etcd_disk_backend_defrag_duration_seconds_count',
  'etcd_disk_backend_snapshot_duration_seconds_count',
  'etcd_mvcc_hash_rev_duration_seconds_count',
  'etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count',
  'etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds_count',
  'etcd_debugging_mvcc_db_compaction_last',
  'etcd_debugging_mvcc_db_compaction_keys_total',
  'etcd_debugging_snap_save_total_duration_seconds_count',
  'etcd_snap_fsync_duration_seconds_count',
];

/** Log lines whose fields must be the same as etcd's. */
const lines = [
  'enabled backend quota with default value',
  'starting defragment',
  'defragmenting',
  'finished defragmenting directory',
  'finished defragment',
  'finished scheduled compaction',
  'storing new hash',
  'triggering snapshot',
  'saved snapshot to disk',
  'recovered/added member from store',
  'set cluster version from store',
  'restored last compact revision',
  'kvstore restored',
];

const transferLines = [
  'sending merged snapshot',
  'sending database snapshot',
  'sent database snapshot',
  'saved database snapshot to disk',
  'received and saved database snapshot',
  'applying snapshot',
  'applied incoming Raft snapshot',
  'applySnapshot: opened snapshot backend',
  'restored mvcc store',
  'applied snapshot',
];

/** Returns the field names of each of those lines in a log, in their order. */
function fieldsOf(log: string, lines: readonly string[]): Record<string, string> {
  const found: Record<string, string> = {};
  for (const line of log.split('\n').filter((text) => text.startsWith('{'))) {
    const { level, msg, ts, caller, ...fields } = JSON.parse(line) as Record<string, unknown>;
    if (lines.includes(String(msg))) found[String(msg)] = `${String(level)}: ${Object.keys(fields).join(' ')}`;
  }
  return found;
}

async function metricsOf(member: Pick<Member, 'endpoint'>): Promise<Record<string, number>> {
  const text = await (await fetch(`${member.endpoint}/metrics`)).text();
  const pairs = text.split('\n').map((line) => line.split(' '));
  return Object.fromEntries(pairs.map(([name = '', value = '']) => [name, Number(value)]));
}

async function maintained(binary: string): Promise<{ readonly log: string; readonly metrics: Record<string, number> }> {
  await using member = await TestMember.create({ binary, flags: ['--snapshot-count=20'] });
  await member.start().ready;
  const ctl = async (...args: string[]) => {
    const ran = await run(etcdctl, [`--endpoints=${member.endpoint}`, ...args]);
    expect(ran.code, `${args.join(' ')}: ${ran.stderr}`).toBe(0);
  };
  for (let i = 0; i < 30; i++) await ctl('put', `key${i % 3}`, `${i}`);
  await member.waitForLog('saved snapshot to disk');
  await ctl('compact', '20', '--physical');
  await ctl('endpoint', 'hashkv');
  await ctl('snapshot', 'save', join(member.folder, 'saved.db'));
  await ctl('defrag');
  const metrics = await metricsOf(member);
  // The cluster version is in the database only after it has been decided.
  await member.waitForLog('set initial cluster version');
  await member.kill('SIGTERM');
  await member.start().ready;
  return { log: member.log, metrics };
}

/** Lets a follower return to a leader whose log no longer reaches back to it. Returns what both log, and how they count the databases. */
async function fallenBehind(etcd: string) {
  const flags = { 'snapshot-count': 10, 'snapshot-catchup-entries': 5 };
  await using cluster = await startCluster({ members: 3, etcd, flags });
  const { members } = cluster;
  const stopped = await cluster.stop('follower');
  const [follower = ''] = stopped.targets;
  const running = members.filter(({ name }) => name !== follower);
  const endpoints = `--endpoints=${running.map(({ endpoint }) => endpoint)}`;
  for (let i = 0; i < 40; i++)
    expect(await run(etcdctl, [endpoints, 'put', `key${i}`, 'v'])).toMatchObject({ code: 0 });
  await stopped.heal();
  await untilLogged(cluster, follower, '"applied snapshot"');
  // The leader learns of it after the follower.
  const transfers = async () => {
    const metrics = (await Promise.all(members.map(metricsOf))).flatMap(Object.entries<number>);
    const counts = metrics.filter(([name]) =>
      /^etcd_network_snapshot_(send|receive)_(success|failures|inflights_total|total_duration_seconds_count)\b/.test(
        name,
      ),
    );
    return counts.some(([name]) => name.includes('send_success')) && counts;
  };
  const counts = await until(transfers, { everyMs: 50 });
  const logs = await Promise.all(members.map(({ name }) => cluster.log(name)));
  return {
    fields: fieldsOf(logs.join(''), transferLines),
    counts: Object.fromEntries(counts.map(([name, value]) => [name.replace(/"[0-9a-f]+"/, 'id'), value])),
  };
}

describe.skipIf(skipped !== '')(`maintenance of bundled members${skipped}`, () => {
  it('is logged, and moves the metrics, as that of real ones', async () => {
    const [ours, real] = await Promise.all([maintained(bundledEtcd), maintained(etcd)]);
    expect(fieldsOf(ours.log, lines)).toEqual(fieldsOf(real.log, lines));
    expect(Object.keys(fieldsOf(ours.log, lines)).sort()).toEqual([...lines].sort());
    for (const name of movedMetrics) {
      expect(real.metrics[name], name).toBeGreaterThan(0);
      expect(ours.metrics[name], name).toBeGreaterThan(0);
    }
  });

  it('is logged and measured alike where a follower gets a database', async () => {
    const [ours, real] = await Promise.all([fallenBehind('bundled'), fallenBehind(etcd)]);
    expect(ours.fields).toEqual(real.fields);
    expect(Object.keys(ours.fields).sort()).toEqual([...transferLines].sort());
    expect(ours.counts).toEqual(real.counts);
    expect(Object.keys(ours.counts)).toHaveLength(6);
  });

  it('tells a member that was removed what to do with its directory', async () => {
    // Without a supervisor, because etcd 3.6.5 panics if a Status request meets its removal.
    const saysOf = async (binary: string): Promise<string> => {
      const ports = await freePorts(6);
      const founders = [0, 1, 2].map((at) => ({ name: `infra${at + 1}`, ports: ports.slice(2 * at, 2 * at + 2) }));
      const cluster = founders.map(({ name, ports: [, peer] }) => `${name}=http://127.0.0.1:${peer}`);
      const flags = [`--initial-cluster=${cluster}`, '--strict-reconfig-check=false'];
      const create = (at: number) => TestMember.create({ ...founders[at], binary, flags, discovers: true });
      await using removed = await create(0);
      await using second = await create(1);
      await using third = await create(2);
      await Promise.all([removed, second, third].map((member) => member.start().ready));
      const exited = new Promise((resolve) => removed.process?.once('close', resolve));
      const endpoints = `--endpoints=${second.endpoint},${third.endpoint}`;
      const { stdout } = await run(etcdctl, [endpoints, 'member', 'list']);
      const [id = ''] = /^.*(?=, started, infra1,)/m.exec(stdout) ?? [];
      expect(await run(etcdctl, [endpoints, 'member', 'remove', id])).toMatchObject({ code: 0 });
      expect(await exited, removed.log).toBe(0);
      const told = removed.log.split('\n').filter((line) => line.includes('"level":"warn","ts"'));
      return told
        .map((line) => String((JSON.parse(line) as { msg: unknown }).msg))
        .filter((text) => text === 'server error' || text.startsWith('data-dir'))
        .join(', ');
    };
    const [ours, real] = await Promise.all([saysOf(bundledEtcd), saysOf(etcd)]);
    expect(real).toBe('server error, data-dir used by this member must be removed');
    expect(ours).toBe(real);
  });

  it('refuses to remove the only member with the code that etcd gives', async () => {
    const refusal = async (program: string): Promise<string> => {
      await using cluster = await startCluster({ members: 1, etcd: program });
      const ask = (...args: string[]) => run(etcdctl, [`--endpoints=${cluster.endpoints}`, ...args]);
      const id = (await ask('member', 'list')).stdout.split(',')[0] ?? '';
      return /code = .* desc = [^"]*/.exec((await ask('member', 'remove', id)).stderr)?.[0] ?? '';
    };
    const real = await refusal(etcd);
    expect(real).toContain('not enough started members');
    expect(await refusal('bundled')).toBe(real);
  });
});
