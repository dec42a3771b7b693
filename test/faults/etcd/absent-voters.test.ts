import { expect, it } from 'vitest';
import { err, ok } from '../../../src/base/result.ts';
import { type MemberEndpoint, plainEndpoint } from '../../../src/etcd/member-endpoint.ts';
import { awaitOtherVoters } from '../../../src/faults/etcd/absent-voters.ts';
import { type FaultTools, success } from '../../../src/faults/model/tools.ts';
import { clusterHintOf } from '../../../src/supervisor/etcd/members.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { stepsOf } from '../kinds/steps-of.ts';

const { signal } = new AbortController();
const names = ['a', 'b', 'c', 'd', 'e'];
const defaults = { version: '3.6.5', command: 'etcd', state: 'stopped', listedAs: 'voter' };

/** Five members. `state` and `listedAs` are about e. Killing a member throws. */
function clusterWith(changes: Partial<typeof defaults>) {
  const cluster = { ...defaults, ...changes };
  const members = names
    .filter((name) => name !== 'e' || cluster.listedAs !== 'nothing')
    .map((name) => ({ name, peerUrls: [name], isLearner: name === 'e' && cluster.listedAs === 'learner' }));
  const handleOf = (name: string) => ({
    name,
    state: name === 'e' && cluster.state === 'stopped' ? 'stopped' : 'running',
    paused: name === 'e' && cluster.state === 'paused',
    endpoint: plainEndpoint(name),
    generated: { dataDir: `/nonexistent/${name}`, peerUrl: name },
    cluster: () => clusterHintOf(cluster.command, {}),
  });
  const tools = {
    processes: { all: () => names.map(handleOf), kill: () => Promise.reject(new Error('killed')) },
    connect: async ([endpoint]: readonly MemberEndpoint[]) => ({
      call: async (_: string, { linearizable = false }) =>
        linearizable && endpoint?.url === 'e' && cluster.state === 'cut off'
          ? err({ message: 'timeout' })
          : ok({ members, version: cluster.version }),
      close() {},
    }),
  };
  return { cluster, tools: tools as unknown as FaultTools, clock: new ManualClock() };
}

it.each([
  [{}, 'e is down, and etcd 3.6.5 takes no new member'],
  [{ version: '3.6.10', state: 'paused' }, 'e is paused'],
  [{ version: '3.5.29', state: 'cut off' }, 'e does not reach a leader'],
  [{ version: '3.4.40', command: 'etcd --strict-reconfig-check --name x' }, 'e is down'],
])('refuses after 30 s with %j: %s', async (changes, text) => {
  const { tools, clock } = clusterWith(changes);
  const startMs = clock.monotonicMs();
  expect(await clock.run(awaitOtherVoters('a', tools, signal, clock))).toEqual(err(expect.stringContaining(text)));
  expect(clock.monotonicMs() - startMs).toBe(30_000);
});

it.each([
  { state: 'running' },
  { version: '3.5.30' },
  { version: '3.6.11' },
  { version: '3.7.4' },
  { command: 'etcd --strict-reconfig-check=false' },
  { command: 'ETCD_STRICT_RECONFIG_CHECK=0 etcd' },
  { listedAs: 'learner' },
  { listedAs: 'nothing' },
])('does not wait with %j', async (changes) => {
  const { tools, clock } = clusterWith(changes);
  expect(await clock.run(awaitOtherVoters('a', tools, signal, clock))).toEqual(success);
});

it('succeeds if the voter is back after 20 s', async () => {
  const { cluster, tools, clock } = clusterWith({});
  clock.after(20_000, () => {
    cluster.state = 'running';
  });
  expect(await clock.run(awaitOtherVoters('a', tools, signal, clock))).toEqual(success);
});

it.each([
  ['a', false, 'nothing was removed: e is down'],
  ['a', true, 'killed'],
  ['e', false, 'killed'],
])('replace %s while e is down (--force: %s) ends with "%s"', async (target, isForced, text) => {
  const steps = stepsOf({ type: 'replace', target, isForced, isLearnerFirst: false }, clusterWith({}).tools);
  expect(await steps.begin(AbortSignal.abort())).toEqual(err(expect.stringContaining(text)));
});
