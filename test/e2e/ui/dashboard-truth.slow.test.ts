/**
 * Draws sequences of faults, changes the membership, and compares the dashboard's statements with a real put, and with the terms and votes in the members' own logs.
 * `TRUTH_SEED=N` draws another sequence.
 */

import { join } from 'node:path';
import { execa } from 'execa';
import * as fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { campaignBehind } from '../../../src/supervisor/observe/campaigns.ts';
import { isMember, type Observation } from '../../../src/supervisor/observe/model.ts';
import { parseZapLine, type ZapLine } from '../../../src/supervisor/observe/zap.ts';
import { RecentPast } from '../../../src/ui/past.ts';
import { abilityOf } from '../../../src/ui/view-model/ability.ts';
import { headerLine } from '../../../src/ui/view-model/chrome.ts';
import { agreedMoment } from '../../../src/ui/view-model/moment.ts';
import { stepsOf } from '../../../src/ui/view-model/steps.ts';
import { TestClient } from '../../support/clients/client.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { until } from '../../support/until.ts';
import { detachedCluster } from './detached-cluster.ts';
import { heal, inject, joinRun, type Run } from './joined-run.ts';

const seed = Number(process.env['TRUTH_SEED'] ?? 1);
/** Each begins one episode, and one of `sequels` follows it. */
const faults = [
  'kill leader',
  'pause leader',
  'partition --isolate leader',
  'partition --isolate leader --messages MsgApp',
  'alarm leader --nospace',
];
const sequels = ['kill follower', 'pause follower', 'partition --isolate follower', 'delay 20ms'];
const sampleIntervalMs = 50;
const putTimeoutMs = 500;
/** Log lines, events and messages have their times from different clocks. */
const skewMs = 20;

type Logs = ReadonlyMap<string, readonly ZapLine[]>;

it(`says only what is true under the faults of seed ${seed}`, { timeout: 180_000 }, async () => {
  const [order = []] = await fc.sample(fc.shuffledSubarray(faults, { minLength: faults.length }), { seed, numRuns: 1 });
  const seconds = await fc.sample(fc.constantFrom(...sequels), { seed, numRuns: faults.length });
  const { start, clusterctl, controlFolder } = await detachedCluster(3);
  await start('--etcd-flags=--heartbeat-interval 40 --election-timeout 400');
  const run = await joinRun(controlFolder);
  const past = new RecentPast();
  const sampling = setInterval(() => past.add(run.observation()), sampleIntervalMs);
  onTestFinished(() => clearInterval(sampling));
  for (const [episode, first] of order.entries()) {
    if (first === 'kill leader') await failPreVotes(run);
    await inject(run, first);
    await expectTrueAbility(run);
    // The first fault may have left it no target.
    await run.fault(seconds[episode] ?? '');
    await expectTrueAbility(run);
    await heal(run);
  }
  const observation = run.observation();
  const logs = new Map<string, readonly ZapLine[]>();
  for (const { name } of observation.processes) {
    const { stdout } = await clusterctl('logs', name, '--grep', 'MsgVote|leader');
    logs.set(
      name,
      (stdout.match(/\{.*\}/g) ?? []).flatMap((line) => parseZapLine(line) ?? []),
    );
  }
  expectTrueElections(observation, logs);
  for (const { atMs } of stepsOf(observation)) expectTrueHeader(agreedMoment(past.observationAt(atMs)), logs);
  await changeMembership(run);
});

/** Adds a learner that never starts, and removes the followers with etcdctl, of which the supervisor is not told. */
async function changeMembership(run: Run): Promise<void> {
  const withRole = (role: string) =>
    run
      .observation()
      .processes.filter(isMember)
      .filter(({ state, member }) => state === 'running' && member.role === role);
  // etcd refuses a change for 5 s after a member has connected.
  const change = async (...words: readonly string[]) => {
    const etcdctl = join(import.meta.dirname, '../../../dist/shims/etcdctl');
    const flags = () => ['--endpoints', withRole('leader')[0]?.member.clientUrl ?? '', 'member', ...words];
    await until(async () => !(await execa(etcdctl, flags(), { reject: false })).failed, {
      what: words.join(' '),
      everyMs: 500,
    });
    await expectTrueAbility(run);
  };
  const [unused] = await freePorts(1);
  await change('add', 'learner', '--learner', `--peer-urls=http://127.0.0.1:${unused}`);
  const [first, second] = withRole('follower');
  await change('remove', first?.member.memberId ?? '');
  await inject(run, `pause ${second?.name}`);
  await expectTrueAbility(run);
  await inject(run, 'heal --all');
  await expectTrueAbility(run);
  const [last] = withRole('follower');
  await change('remove', last?.member.memberId ?? '');
  await until(() => abilityOf(run.observation())?.text === '1 of 1 connected: writes work');
}

/** Lets each follower campaign in vain for the next term. */
async function failPreVotes(run: Run): Promise<void> {
  const members = () => run.observation().processes.filter(isMember);
  for (const { name } of members().filter(({ member }) => member.role === 'follower')) {
    await inject(run, `partition --isolate ${name}`);
    await until(() => members().some((one) => one.name === name && one.member.role === 'pre-candidate'));
    await heal(run);
  }
}

/** A statement may lag behind the cluster, but a false one lasts as long as its fault. */
async function expectTrueAbility(run: Run): Promise<void> {
  const clients = run
    .observation()
    .processes.filter(isMember)
    .map(({ member }) => new TestClient(member.clientUrl));
  for (const client of clients) onTestFinished(() => client.close());
  const statement = () => abilityOf(run.observation())?.text ?? '';
  const agrees = async () => {
    const before = statement();
    // None of these faults keeps a quorum from electing a leader.
    if (before.startsWith('No leader')) return false;
    const puts = clients.map(async (client) => expect((await client.put('key', 'value', putTimeoutMs)).ok).toBe(true));
    const works = await Promise.any(puts).then(
      () => true,
      () => false,
    );
    return before === statement() && (works ? /writes work(?: at .+)?$/ : /writes (?:time out|fail)$/).test(before);
  };
  const active = () => run.observation().faults.map(({ command }) => command);
  await until(agrees, { what: () => `a put agrees with "${statement()}" under ${active().join('; ')}`, everyMs: 50 });
}

function linesOf(logs: Logs, name: string, pattern: string): readonly ZapLine[] {
  return (logs.get(name) ?? []).filter(({ msg }) => new RegExp(pattern).test(msg));
}

function expectTrueHeader(moment: Observation, logs: Logs): void {
  const header = headerLine('', moment, 'overview', 160)
    .map(({ text }) => text)
    .join('');
  const [, leader, term] = /★ (\S+) term (\d+)/.exec(header) ?? [];
  if (leader !== undefined) expect(linesOf(logs, leader, `became leader at term ${term}$`), header).toHaveLength(1);
}

function expectTrueElections(observation: Observation, logs: Logs): void {
  const { events, processes } = observation;
  const campaigns = events.flatMap(
    (event) => (event.type === 'leader-changed' && campaignBehind(event, observation)) || [],
  );
  expect(campaigns.length).toBeGreaterThanOrEqual(3);
  for (const { member, term, atMs, ballots } of campaigns) {
    const what = `the election of ${member} in term ${term}`;
    const id = processes.find(({ name }) => name === member)?.member?.memberId;
    for (const [voter, { type }] of ballots) {
      const votes = linesOf(logs, voter, `cast MsgVote for ${id} .* at term ${term}$`);
      if (type !== 'unanswered') expect(votes, `${voter} in ${what}`).toHaveLength(type === 'granted' ? 1 : 0);
    }
    const followedMs = linesOf(logs, member, `elected leader .* at term ${term - 1}$`).at(-1)?.ts ?? 0;
    const begun = events.findLast(
      (event) => event.type === 'election' && event.member === member && event.term === term,
    );
    expect(Math.min(atMs, begun?.atMs ?? atMs), `the start of ${what}`).toBeGreaterThan(followedMs - skewMs);
  }
}
