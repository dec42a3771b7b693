/** Changes of the members and the leader that meet an election, in a simulated cluster. They wait for the next leader, as in etcd. */
import { beforeEach, expect, it } from 'vitest';
import { RevocableCaller } from '../../../../src/base/async/caller.ts';
import { err, ok, type Result } from '../../../../src/base/result.ts';
import { type RpcError, rpcErrors } from '../../../../src/etcd/grpc/status.ts';
import type { LocalMember } from '../../../../src/server/member/member.ts';
import { Cluster } from '../../../simulator/cluster.ts';
import { scenarioOf } from '../../../simulator/scenario.ts';
import type { Machine } from '../../../simulator/world/machine.ts';

/** The time limit of requests about keys, and of promotions that are passed on. */
const requestMs = 7_000;

let cluster: Cluster;
let leader: Machine;
let followers: readonly Machine[];

beforeEach(async () => {
  cluster = await Cluster.found({ ...scenarioOf(1), flags: ['--strict-reconfig-check=false'] });
  cluster.heal();
  await until(() => cluster.leader() !== null && cluster.voters().length === 3);
  leader = required(cluster.leader());
  followers = cluster.voters().filter((machine) => machine !== leader);
});

function required<T>(value: T | null | undefined): T {
  if (value === null || value === undefined) throw new Error('it is missing');
  return value;
}

/** Lets the cluster run until something has happened, in its own time. */
async function until(hasHappened: () => boolean, withinMs = 20_000): Promise<void> {
  await cluster.run(cluster.world.nowMs + withinMs, hasHappened);
  expect(cluster.checks.violation).toBeNull();
  expect(hasHappened()).toBe(true);
}

/** Asks a member. Returns its answer, or null until there is one. */
function ask<T>(machine: Machine | undefined, question: (member: LocalMember) => Promise<Result<T, RpcError>>) {
  const answers: Result<T, RpcError>[] = [];
  required(machine).runMember((member) => void question(member).then((answer) => answers.push(answer)));
  return (): Result<T, RpcError> | null => answers[0] ?? null;
}

/** Adds a learner and starts it. Returns it when it has the whole log. */
async function addLearner(): Promise<Machine> {
  const learner = required(cluster.spare());
  void cluster.addMember(true);
  await until(() => learner.member !== null && learner.member.appliedIndex() === leader.member?.appliedIndex());
  await cluster.pass(1_000);
  return learner;
}

it.each([
  ['still believes in the dead one', 0],
  ['knows none', 2_500],
])('a follower that %s promotes a learner when there is a leader', async (_belief, afterMs) => {
  const { memberId } = await addLearner();
  const [asked, other] = followers;
  // Nobody is told that a machine has lost power.
  cluster.kill(leader, true);
  if (afterMs > 0) cluster.kill(required(other), true);
  await cluster.pass(afterMs);
  expect(asked?.member?.leaderId() === 0n).toBe(afterMs > 0);
  const answer = ask(asked, (member) => member.promoteMember(memberId, new RevocableCaller()));
  await cluster.pass(100);
  expect(answer()).toBeNull();
  if (afterMs > 0) cluster.start(required(other));
  await until(() => answer() !== null, requestMs);
  expect(answer()?.ok).toBe(true);
  expect(cluster.members().find(({ id }) => id === memberId)?.isLearner).toBe(false);
});

it('a promotion fails after the time limit of a request if there is no leader', async () => {
  const [asked, other] = followers;
  for (const machine of [leader, required(other)]) cluster.kill(machine, true);
  await until(() => asked?.member?.leaderId() === 0n);
  const answer = ask(asked, (member) => member.promoteMember(1n, new RevocableCaller()));
  await cluster.pass(requestMs - 10);
  expect(answer()).toBeNull();
  await cluster.pass(20);
  expect(answer()).toEqual(err(rpcErrors.noLeader));
});

it('a promotion that its client has given up is not made by the next leader', async () => {
  const { memberId } = await addLearner();
  cluster.kill(leader, true);
  const client = new RevocableCaller();
  const answer = ask(followers[0], (member) => member.promoteMember(memberId, client));
  await cluster.pass(100);
  client.giveUp();
  await until(() => answer() !== null && cluster.leader() !== null);
  await cluster.pass(requestMs);
  expect(answer()?.ok).toBe(false);
  expect(cluster.members().find(({ id }) => id === memberId)?.isLearner).toBe(true);
});

it('a client hears that the lead has moved, even if the election takes longer than a time-out', async () => {
  const next = required(followers[0]);
  // A slow disk would also hold up what a new cluster writes at first.
  await cluster.pass(500);
  // After two seconds, the candidate would have given up this election.
  next.slowDisks.add({ syncMs: 1_100 });
  const answer = ask(leader, (member) => member.moveLeader(next.memberId, new RevocableCaller()));
  await until(() => cluster.leader() === next);
  await until(() => answer() !== null, 1_000);
  expect(answer()).toEqual(ok(undefined));
});

it('a member is added after ten seconds without a quorum, if its client still waits', async () => {
  for (const machine of followers) cluster.kill(machine, false);
  await until(() => leader.member?.leaderId() === 0n);
  const peerUrls = [required(cluster.spare()).url];
  const answer = ask(leader, (member) => member.addMember(peerUrls, true, new RevocableCaller()));
  await cluster.pass(10_000);
  expect(answer()).toBeNull();
  for (const machine of followers) cluster.start(machine);
  await until(() => answer() !== null);
  expect(answer()?.ok).toBe(true);
});

it('a member is added after a handover that has failed', async () => {
  const next = required(followers[0]);
  next.pause();
  void ask(leader, (member) => member.moveLeader(next.memberId, new RevocableCaller()));
  await cluster.pass(1);
  const answer = ask(leader, (member) =>
    member.addMember([required(cluster.spare()).url], true, new RevocableCaller()),
  );
  await until(() => answer() !== null);
  expect(answer()?.ok).toBe(true);
  expect(cluster.leader()).toBe(leader);
});
