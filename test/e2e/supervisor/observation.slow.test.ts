/** What a run reports about its cluster, through the built programs and with bundled members. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { expectFailOver } from '../../support/clusters/fail-over.ts';
import { builtIn, Run } from '../supervisor-harness.ts';
import { ObservedCluster } from './observed-cluster.ts';

function start(): ObservedCluster {
  const cluster = new ObservedCluster();
  onTestFinished(() => cluster.close());
  return cluster;
}

describe('a run of bundled members', () => {
  it('tells that its leader was killed, and who leads next', async () => {
    await expectFailOver({}, 20_000);
  });

  it('tells commands the same as its output', async () => {
    const cluster = start();
    await cluster.events.next('leader-changed', 0);
    await cluster.command('wait', '--for=ready', '--timeout', '20s');
    const { to, term } = cluster.events.of('leader-changed').at(-1) ?? {};
    const table = (await cluster.command('status', '--cluster')).trimEnd().split('\n');
    expect(table[0]?.split(/\s{2,}/).slice(0, 6)).toEqual(['NAME', 'ROLE', 'TERM', 'LEADER', 'RAFT', 'APPLIED']);
    const rows = table.slice(1).map((line) => line.split(/\s{2,}/));
    expect(rows.map((row) => row[0])).toEqual(['etcd1', 'etcd2', 'etcd3']);
    expect(rows.find((row) => row[0] === to)?.slice(1, 4)).toEqual(['leader', String(term), to]);

    const timeline = JSON.parse(await cluster.command('timeline', '--json'));
    expect(timeline.leaders[0]).toMatchObject({ downtimeMs: null });
    expect(timeline.leaders.at(-1)).toMatchObject({ leader: to, term, toMs: null });
    expect(await cluster.command('timeline')).toMatch(
      new RegExp(`${to} leads in term ${term}\n[^]*\nLEADER +TERM +FROM`),
    );

    const args = ['events', '--json', '--since', '1h', '--state-dir', timeline.source];
    const followed = new Run(cluster.place, { cwd: '/', args });
    onTestFinished(async () => void (await followed.endBy('SIGINT')));
    await followed.seen(/leader-changed/);
    process.kill(cluster.events.pidOf(to), 'SIGKILL');
    await followed.seen(/member-exited.*\n/);
    await cluster.events.next('member-exited', 0);
    const whole = followed.stdout.toString().split('\n').slice(0, -1);
    const heard = whole.map((line) => JSON.parse(line)).slice(0, cluster.events.all.length);
    const told = cluster.events.all.slice(0, heard.length).map(({ monotonicMs: _, ...rest }) => rest);
    expect(heard).toEqual(told);
  });

  it('names the lost quorum as the reason why a member answers no reads', async () => {
    const cluster = start();
    await cluster.events.next('leader-changed', 0);
    await cluster.command('wait', '--for=ready', '--timeout', '20s');
    // The version is asked for separately, and nobody else tells it later.
    await expect.poll(() => cluster.command('status', '--cluster'), { timeout: 20_000 }).toMatch(/^etcd1 .* 3\.6\.5 /m);
    for (const name of ['etcd2', 'etcd3']) await cluster.command('run', 'stop', name);
    await cluster.events.next('leader-lost', 0);
    // A read that began before the leader was lost may still be waiting.
    await expect
      .poll(() => cluster.command('status', '--cluster'), { timeout: 20_000 })
      .toMatch(/^etcd1 .* 3\.6\.5 [\s\S]*^etcd1 answers no reads at http:\S+: it does not know a leader$/m);
  });
});

describe('a run without an etcd', () => {
  it('says that there is no cluster to tell of', async () => {
    const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-none-'));
    const built = builtIn(cwd);
    writeFileSync(join(cwd, 'Procfile'), 'web: echo up; exec sleep 60\n');
    const run = new Run(built, { cwd, args: ['start', '--tui=false'] });
    onTestFinished(async () => {
      await run.endBy('SIGINT');
      built.remove();
    });
    await run.seen(/web \| up/);
    const asked = new Run(built, { cwd, args: ['status', '--cluster'] });
    expect((await asked.ended).code).toBe(1);
    expect(asked.stderr).toMatch(/^clusterctl: this run has no cluster/);
  });
});
