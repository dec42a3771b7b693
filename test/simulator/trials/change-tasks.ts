/** Asks for changes of the members and of the leader while something else changes, and checks that the answers are right and in time. */
import { rpcErrors } from '../../../src/etcd/grpc/status.ts';
import type { Machine } from '../world/machine.ts';
import { errorOf, momentMs, Operator, promptMs, steadyMs, type Task } from './operator.ts';
import { recover } from './recovery.ts';

/** The time limit of a request, without what it adds for elections. */
const requestBaseMs = 5_000;

export class ChangeTasks extends Operator {
  all(): readonly Task[] {
    return [
      () => this.#removeLeader(),
      () => this.#promoteInElection(),
      () => this.#changeWhileOneIsDown(),
      () => this.#nameTwoLeaders(),
    ];
  }

  /** Asks the leader for its own removal. It may not end before the answer has left it. */
  async #removeLeader(): Promise<void> {
    const leader = this.cluster.leader();
    if (leader === null) return;
    const { memberId } = leader;
    await this.change('remove itself', (asked) => asked.removeMember(memberId), leader);
    await this.cluster.pass(momentMs);
    this.expect(leader.isRunning, () => `${leader.name} is removed, and ends before its client is told`);
    await recover(this.cluster);
  }

  /** Ends the leader, and asks another member at once to promote a learner. That one has to wait for the next leader. */
  async #promoteInElection(): Promise<void> {
    const { cluster } = this;
    const learner = await this.#addLearner();
    const leader = cluster.leader();
    const asked = this.pick(this.followers());
    if (learner === null || leader === null || asked === null) return;
    cluster.kill(leader, false);
    const limitMs = requestBaseMs + 2 * this.electionMs;
    const endMs = cluster.world.nowMs + limitMs;
    const promoted = await this.answer(asked, (member) => member.promoteMember(learner.memberId), limitMs);
    // The next leader may not have heard of the learner yet.
    const isRight = promoted?.ok === true || promoted?.error === rpcErrors.learnerNotReady;
    this.expect(
      isRight || cluster.world.nowMs >= endMs,
      () => `${asked.name} does not wait for a leader to promote a learner: ${errorOf(promoted)}`,
    );
    cluster.start(leader);
    await recover(cluster);
  }

  async #addLearner(): Promise<Machine | null> {
    const { cluster } = this;
    const spare = cluster.spare();
    // There may be one learner at a time. A new member is told one address of each other one, and has to know all.
    const isReady = cluster.members().every(({ isLearner, peerUrls }) => !isLearner && peerUrls.length === 1);
    if (spare === null || !isReady) return null;
    const added = await this.answer(cluster.leader(), (member) => member.addMember([spare.url], true));
    this.expect(added?.ok === true, () => `no learner can be added: ${errorOf(added)}`);
    if (added?.ok !== true) return null;
    await cluster.join(spare, added.value.members);
    await recover(cluster);
    await cluster.pass(promptMs);
    return spare;
  }

  /** Asks a member with strict checks for changes while another one is down. It must refuse those that would cost the quorum. */
  async #changeWhileOneIsDown(): Promise<void> {
    const { cluster } = this;
    const [asked, down, other] = this.cluster.voters();
    const spare = cluster.spare();
    if (asked === undefined || down === undefined || other === undefined || spare === null) return;
    const { config } = asked;
    if (config === null || cluster.voters().length !== 3) return;
    cluster.kill(asked, false);
    asked.config = { ...config, strictReconfigCheck: true };
    cluster.start(asked);
    await recover(cluster);
    await cluster.pass(steadyMs);
    cluster.kill(down, false);
    await cluster.pass(promptMs);
    const added = await this.answer(asked, (member) => member.addMember([spare.url], false));
    this.expect(added?.ok === false, () => `${asked.name} adds a voter while ${down.name} is down`);
    const removed = await this.answer(asked, (member) => member.removeMember(other.memberId));
    this.expect(removed?.ok === false, () => `${asked.name} removes a voter while ${down.name} is down`);
    asked.config = config;
    cluster.start(down);
    await recover(cluster);
  }

  /** Two operators name different members to lead next. `moveLeader` checks that only the right one is told that this has happened. */
  async #nameTwoLeaders(): Promise<void> {
    const { cluster } = this;
    const leader = cluster.leader();
    if (leader === null) return;
    for (const next of this.followers()) cluster.moveLeader(leader, next);
    await cluster.pass(2 * this.electionMs);
    await recover(cluster);
  }
}
