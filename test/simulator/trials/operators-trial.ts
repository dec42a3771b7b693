/**
 * Does what operators do with a healthy cluster, and checks the answers: they hand over the leadership under load, and add, start, promote,
 * move and remove members. They ask any member, and sometimes too early.
 */
import type { Random } from '../../../src/base/ports.ts';
import { rpcErrors } from '../../../src/etcd/grpc/status.ts';
import type { MemberRecord } from '../../../src/server/cluster/member.ts';
import type { Some } from '../choices.ts';
import { readAt } from '../clients/checked-read.ts';
import type { Cluster } from '../cluster.ts';
import { oneOf } from '../one-of.ts';
import type { Machine } from '../world/machine.ts';
import { ChangeTasks } from './change-tasks.ts';
import { MistakeTasks } from './mistake-tasks.ts';
import { errorOf, momentMs, Operator, promptMs, steadyMs, type Task } from './operator.ts';
import { OutageTasks } from './outage-tasks.ts';
import { ReaderTasks } from './reader-tasks.ts';
import { recover, recoveryMs } from './recovery.ts';

const handovers = 3;
/** The writes that are under way during a handover. */
const writes = 15;
/** With some settings, a member that has missed this many writes needs a snapshot. */
const writesToMiss = 35;
/** How often clients write at the leader and read elsewhere, and the interval in milliseconds. */
const rounds = 25;
const roundMs = 4;
/** The longest time that a message takes meanwhile. */
const slowestMs = 20;

export async function tryOperators(cluster: Cluster, random: Random, electionMs: number): Promise<void> {
  await new OperatorsTrial(cluster, random, electionMs).run();
}

/** Does one more thing, while something else changes. */
export async function tryOperatorsAgain(cluster: Cluster, random: Random, electionMs: number): Promise<void> {
  const tasks = [
    ...new ChangeTasks(cluster, random, electionMs).all(),
    ...new ReaderTasks(cluster, random, electionMs).all(),
  ];
  await cluster.pass(steadyMs);
  if (cluster.checks.violation === null && cluster.voters().length > 2) await oneOf(tasks, random)?.();
}

class OperatorsTrial extends Operator {
  async run(): Promise<void> {
    const tasks: Some<Task> = [
      () => this.#handOver(),
      () => this.#grow(),
      () => this.#dependOnNewVoter(),
      () => this.#followNewcomer(),
      () => this.#growFromOne(),
      ...new OutageTasks(this.cluster, this.random, this.electionMs).all(),
      ...new MistakeTasks(this.cluster, this.random, this.electionMs).all(),
      () => this.#readEverywhere(),
    ];
    const { checks } = this.cluster;
    const task = tasks[this.random.below(tasks.length)] ?? tasks[0];
    await this.cluster.pass(steadyMs);
    if (checks.violation === null && this.cluster.voters().length > 2) await task();
    await this.#restartAll();
  }

  /** Starts all members again, one after the other, as for an upgrade. Each must know everything that has happened. */
  async #restartAll(): Promise<void> {
    const cluster = this.cluster;
    for (const machine of cluster.memberMachines()) {
      if (cluster.checks.violation !== null) return;
      cluster.kill(machine, false);
      cluster.start(machine);
      await recover(cluster);
    }
  }

  /** Moves the leadership several times while clients write. Sometimes another operator has just asked for somebody else. */
  async #handOver(): Promise<void> {
    const cluster = this.cluster;
    for (let left = handovers; left > 0 && cluster.checks.violation === null; left--) {
      const leader = cluster.leader();
      const next = this.pick(this.followers());
      if (leader === null || next === null) return;
      for (let count = writes; count > 0; count--) cluster.put(leader, `handover${count}`, next.name);
      await this.cluster.pass(this.random.below(3));
      const rival = this.pick(this.followers().filter((machine) => machine !== next));
      const isRivalled = rival !== null && this.random.below(2) === 0;
      if (isRivalled) cluster.moveLeader(leader, rival);
      const moved = await this.answer(leader, (member) => member.moveLeader(next.memberId), this.electionMs);
      // Both may have been told to take over, and one of them is faster.
      const isRight = moved?.ok === true || (isRivalled && cluster.leader() === rival);
      this.expect(isRight, () => `${leader.name} cannot hand over to ${next.name}: ${errorOf(moved)}`);
      await recover(cluster);
    }
  }

  /** Adds a learner, promotes it, moves one of the members, and removes the new one in the end. */
  async #grow(): Promise<void> {
    const learner = await this.#addLearner();
    if (learner === null) return;
    const removesEarly = this.random.below(3) === 0;
    if (!removesEarly) {
      await this.change('promote a learner', (asked) => asked.promoteMember(learner.memberId));
      await this.#move();
      await this.cluster.pass(steadyMs);
    }
    await this.change('remove a member', (asked) => asked.removeMember(learner.memberId));
    await recover(this.cluster);
  }

  /** Adds a learner and starts it. Returns it when it has the log, or null if there can be no other one. */
  async #addLearner(): Promise<Machine | null> {
    const cluster = this.cluster;
    const spare = cluster.spare();
    // There may be one learner at a time.
    const hasLearner = cluster.members().some(({ isLearner }) => isLearner);
    if (spare === null || hasLearner) return null;
    const added = await this.answer(this.anyone(), (member) => member.addMember([spare.url], true));
    this.expect(added?.ok === true, () => `no learner can be added: ${errorOf(added)}`);
    if (added?.ok !== true) return null;
    const { member, members } = added.value;
    // The next member that is asked may not have heard of the learner yet.
    await this.cluster.pass(momentMs);
    const early = await this.answer(this.anyone(), (asked) => asked.promoteMember(member.id));
    this.expect(
      early?.ok === false && early.error === rpcErrors.learnerNotReady,
      () => `${spare.name} has not run yet, and is promoted: ${errorOf(early)}`,
    );
    await this.#refuseNonsense(member);
    await cluster.join(spare, members);
    await recover(cluster);
    // The leader has yet to hear that the learner is ready.
    await this.cluster.pass(promptMs);
    return spare;
  }

  /** Asks for what no member may do with a learner: let it lead, or give its address to another one. */
  async #refuseNonsense(learner: MemberRecord): Promise<void> {
    const leader = this.cluster.leader();
    const moved = await this.answer(leader, (member) => member.moveLeader(learner.id));
    this.expect(moved?.ok === false, () => 'a learner can be asked to lead');
    const added = await this.answer(leader, (member) => member.addMember(learner.peerUrls, true));
    this.expect(added?.ok === false, () => 'two members can have the same address');
  }

  /** Promotes a learner that does not hear of it, and then ends the leader. The last of the old voters needs the vote of the new one. */
  async #dependOnNewVoter(): Promise<void> {
    const cluster = this.cluster;
    const learner = await this.#addLearner();
    const leader = cluster.leader();
    const leaving = this.pick(this.followers());
    if (learner === null || leader === null || leaving === null || this.cluster.voters().length !== 3) return;
    await this.cluster.pass(steadyMs);
    await this.change('remove a member', (asked) => asked.removeMember(leaving.memberId));
    await this.cluster.pass(steadyMs);
    if (cluster.leader() !== leader) return;
    cluster.network.cut(leader.number, learner.number);
    const promoted = await this.answer(leader, (asked) => asked.promoteMember(learner.memberId));
    this.expect(promoted?.ok === true, () => `${leader.name} cannot promote a learner: ${errorOf(promoted)}`);
    await this.cluster.pass(momentMs);
    cluster.kill(leader, true);
    cluster.network.restore(leader.number, learner.number);
    await this.#elect('two of three voters');
    cluster.start(leader);
    await recover(cluster);
  }

  /** Hands over to a new member while one is away that has never heard of it, and has to follow it when it comes back. */
  async #followNewcomer(): Promise<void> {
    const cluster = this.cluster;
    const [leader, away, spare] = [cluster.leader(), this.pick(this.followers()), cluster.spare()];
    const hasLearner = cluster.members().some(({ isLearner }) => isLearner);
    if (leader === null || away === null || spare === null || hasLearner) return;
    const added = await this.answer(leader, (member) => {
      const answer = member.addMember([spare.url], true);
      cluster.kill(away, false);
      return answer;
    });
    this.expect(added?.ok === true, () => `no learner can be added: ${errorOf(added)}`);
    if (added?.ok !== true) return;
    await cluster.join(spare, added.value.members);
    await this.cluster.pass(steadyMs);
    await this.change('promote a learner', (asked) => asked.promoteMember(spare.memberId), leader);
    // A member that does not know yet that it is a voter cannot take over.
    await this.cluster.pass(momentMs);
    const moved = await this.answer(leader, (member) => member.moveLeader(spare.memberId), this.electionMs);
    this.expect(moved?.ok === true, () => `${leader.name} cannot hand over to ${spare.name}: ${errorOf(moved)}`);
    cluster.start(away);
    await recover(cluster);
  }

  /** Removes all members but one, and adds one that may start only after the first has given up the lead. */
  async #growFromOne(): Promise<void> {
    const cluster = this.cluster;
    const spare = cluster.spare();
    if (spare === null) return;
    for (let leaving = this.followers()[0]; leaving !== undefined; leaving = this.followers()[0]) {
      const { memberId } = leaving;
      await this.change('remove a member', (asked) => asked.removeMember(memberId), cluster.leader());
      await recover(cluster);
      await this.cluster.pass(steadyMs);
      if (cluster.checks.violation !== null) return;
    }
    const added = await this.answer(cluster.leader(), (member) => member.addMember([spare.url], false));
    this.expect(added?.ok === true, () => `the only member cannot add another one: ${errorOf(added)}`);
    if (added?.ok !== true) return;
    await this.cluster.pass(this.random.below(3 * this.electionMs));
    await cluster.join(spare, added.value.members);
    await this.#elect('both members');
    await recover(cluster);
  }

  /** Waits for a leader. */
  async #elect(who: string): Promise<void> {
    const cluster = this.cluster;
    await cluster.run(cluster.world.nowMs + recoveryMs, () => cluster.leader() !== null);
    this.expect(cluster.leader() !== null, () => `${who} run, and elect no leader`);
  }

  /** Gives a member another address in addition to its own, twice, as after a time-out. One member learns of it later. */
  async #move(): Promise<void> {
    const cluster = this.cluster;
    const leader = cluster.leader();
    const moving = this.anyone();
    const away = this.pick(this.followers().filter((machine) => machine !== moving));
    if (moving === null || leader === null || away === null) return;
    cluster.kill(away, false);
    const urls = [moving.url, `${moving.url}0`];
    for (let left = 2; left > 0; left--) {
      await this.change('change an address', (asked) => asked.updateMember(moving.memberId, urls));
      await this.cluster.pass(momentMs);
    }
    for (let left = writesToMiss; left > 0; left--) cluster.put(leader, 'moved', '');
    await this.cluster.pass(promptMs);
    cluster.start(away);
    await recover(cluster);
  }

  /** Reads at all members while clients write, and while one of them lags behind. Everything is quiet after that. */
  async #readEverywhere(): Promise<void> {
    const cluster = this.cluster;
    const voters = this.cluster.voters();
    const slow = { syncMs: 30, sparesLog: true };
    // Then a later round of reads may be confirmed first.
    cluster.network.quality = { ...cluster.network.quality, latencyMaxMs: slowestMs, reorders: true };
    const behind = this.pick(this.followers());
    behind?.slowDisks.add(slow);
    for (let left = rounds; left > 0; left--) {
      const leader = cluster.leader();
      if (leader !== null) cluster.put(leader, `read${left % 3}`, '');
      const reader = this.pick(voters);
      if (reader !== null) readAt(cluster, reader);
      await this.cluster.pass(this.random.below(roundMs));
    }
    await this.cluster.pass(promptMs);
    behind?.slowDisks.delete(slow);
    cluster.heal();
  }
}
