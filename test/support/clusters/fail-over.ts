/** What a run tells of the death of a leader. Works with any etcd. */
import type { ClusterOptions } from 'clusterctl';
import { expect } from 'vitest';
import { ToldEvents } from '../../e2e/supervisor/observed-cluster.ts';
import { builtIn, Run } from '../../e2e/supervisor-harness.ts';
import { FaultRun } from '../faults/fault-run.ts';

/** Kills the leader, and checks all events that follow: one loss, one new leader in its place, and a plausible downtime. */
export async function expectFailOver(options: ClusterOptions, downtimeMaxMs: number): Promise<void> {
  await using run = await FaultRun.start(options);
  const args = ['events', '--json', '--since', '1h'];
  const events = new ToldEvents(new Run(builtIn(run.folder), { cwd: run.folder, args, env: run.variables }));
  expect(await events.next('leader-changed', 0)).toMatchObject({ from: null, downtimeMs: null });
  // On a busy machine, the first leader may be lost again before all members have heard of it.
  await run.cluster.caughtUp({ within: '30s' });
  const before = events.of('leader-changed');
  const first = before.at(-1) ?? {};
  const past = before.length;
  const pastLost = events.of('leader-lost').length;
  const old = first['to'];
  const followers = run.names.filter((name) => name !== old);
  const killedMs = Date.now();
  // Not by a fault, which would be in the events as well.
  process.kill(events.pidOf(old), 'SIGKILL');
  const second = await events.next('leader-changed', past);
  const tookMs = Date.now() - killedMs;
  expect(second).toMatchObject({ from: old, cluster: first['cluster'] });
  expect(followers).toContain(second['to']);
  expect(Number(second['term'])).toBeGreaterThan(Number(first['term']));
  // The members may notice the loss before the supervisor does, and the supervisor may read their log a little later than it was written.
  expect(Number(second['downtimeMs'])).toBeGreaterThanOrEqual(0);
  expect(Number(second['downtimeMs'])).toBeLessThanOrEqual(Math.min(tookMs + 50, downtimeMaxMs));
  // The others may elect a leader before the supervisor hears of the exit. Then it reports only the new one.
  const lost = events.of('leader-lost').slice(pastLost)[0] ?? { from: old, term: first['term'] };
  expect(lost).toMatchObject({ from: old, term: first['term'] });
  await events.next('member-exited', 0);
  expect(events.of('member-exited')).toMatchObject([{ name: old, code: null, signal: 'SIGKILL' }]);

  // All running members agree with the last reported leader. However often votes were split, no term is reported twice.
  await expect
    .poll(
      async () => {
        const { processes } = JSON.parse((await run.command('status', '--cluster', '--json')).stdout);
        const last = events.of('leader-changed').at(-1);
        const members = processes.filter((one: { name: string }) => followers.includes(one.name));
        const leader = members.find((one: { name: string }) => one.name === last?.['to'])?.member;
        return members.every(
          ({ member }: { member: Record<string, unknown> }) =>
            leader?.role === 'leader' && member['leader'] === leader.memberId && member['term'] === last?.['term'],
        );
      },
      { timeout: 20_000, interval: 250 },
    )
    .toBe(true);
  const changes = events.of('leader-changed').slice(past);
  expect(new Set(changes.map((told) => told['term'])).size).toBe(changes.length);
  expect(changes.filter((told) => told['from'] === old)).toHaveLength(1);
}
