import { expect, it } from 'vitest';
import { err, ok, type Result } from '../../../../src/base/result.ts';
import { CampaignLog } from '../../../../src/chaos/runner/clusters/no-leader.ts';
import { rivalsCheck } from '../../../../src/chaos/runner/clusters/rivals-check.ts';
import { inconclusive } from '../../../../src/chaos/runner/judge.ts';
import { judgeUnledStart } from '../../../../src/chaos/runner/startup/unled-start.ts';
import { isMember, type Observation } from '../../../../src/supervisor/observe/model.ts';
import { FakeCluster } from '../clusters/fake-cluster.ts';

const refused = err('status 503');

it.each<[string, number, Result<string, string> | null, string]>([
  ['a b', 1, refused, 'failed: no leader, although a and b campaigned and exchanged traffic'],
  ['a', 1, refused, 'inconclusive: no leader; no majority was seen to campaign'],
  ['a b', 0, refused, 'inconclusive: no leader; a and b campaigned, but no traffic'],
  ['a b', 1, ok('b'), 'inconclusive: no leader; b has acknowledged a write'],
  ['a b', 1, null, 'inconclusive: no leader; a and b campaigned; add a workload'],
])(
  'a start without a leader, with the candidates %s, %i messages and the write %j',
  async (candidates, sent, written, verdict) => {
    const cluster = new FakeCluster();
    const log = new CampaignLog();
    for (const name of candidates.split(' ')) cluster.set(name, { role: 'candidate' });
    log.note(cluster.run.observer.observation().processes.filter(isMember));
    const { outcome, detail } = await judgeUnledStart(
      inconclusive('start', 'no leader'),
      log,
      sent > 0 ? 'exchanged traffic' : null,
      { tryWrites: async () => written },
    );
    expect(`${outcome}: ${detail}`).toContain(verdict);
  },
);

it.each([
  [3, null],
  [9, 'a, b and c campaigned'],
])('terms that rise from 0 to %i show campaigns: %s', (last, evidence) => {
  const cluster = new FakeCluster();
  const log = new CampaignLog();
  for (const term of [0, last]) {
    for (const name of ['a', 'b', 'c']) cluster.set(name, { term });
    log.note(cluster.run.observer.observation().processes.filter(isMember));
  }
  expect(log.evidence).toBe(evidence);
});

it.each([
  ['failed', [{ code: 'two-leaders', detail: expect.stringContaining('a and b both claim to lead') }]],
  ['inconclusive', []],
] as const)('two leaders are named as the cause of a recovery that is %s', async (outcome, expected) => {
  const observation = { clusters: [{ name: 'kv', leader: 'a', rivals: ['a', 'b'] }] } as unknown as Observation;
  const check = rivalsCheck({ observer: { ...new FakeCluster().run.observer, observation: () => observation } });
  const reports = [{ kind: 'recovery', outcome, code: 'not-recovered', detail: '' }] as const;
  expect(await check.judge?.({ reports, hasFailed: true })).toMatchObject(expected);
});
