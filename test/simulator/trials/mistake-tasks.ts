/** Does what operators do by mistake, and checks that they are told so. Also removes a member that has just been started again. */
import type { Result } from '../../../src/base/result.ts';
import { type RpcError, rpcErrors } from '../../../src/etcd/grpc/status.ts';
import type { LocalMember } from '../../../src/server/member/member.ts';
import { errorOf, momentMs, Operator, steadyMs, type Task } from './operator.ts';
import { recover } from './recovery.ts';

/** The ids of members come from their URLs and from the time in seconds. */
const idMs = 1_000;
/** How long the start of a member takes until its name is in the log. */
const startMs = 100;
/** How long a removed member may go on, and somewhat more. */
const lastMs = 4_000;
const nobody = 1n;

type Ask = (member: LocalMember) => Promise<Result<unknown, RpcError>>;

export class MistakeTasks extends Operator {
  all(): readonly Task[] {
    return [() => this.#askForNonsense(), () => this.#removeRestarted()];
  }

  async #askForNonsense(): Promise<void> {
    const voter = this.anyone();
    const spare = this.cluster.spare();
    if (voter === null || spare === null || this.cluster.members().some(({ isLearner }) => isLearner)) return;
    const { memberId, url } = voter;
    await this.#refuse('add a learner at a taken address', rpcErrors.peerUrlExists, (asked) =>
      asked.addMember([url], true),
    );
    await this.#refuse('remove nobody', rpcErrors.memberNotFound, (asked) => asked.removeMember(nobody));
    await this.#refuse('promote a voter', rpcErrors.memberNotLearner, (asked) => asked.promoteMember(memberId));
    // Whoever has added a member too early removes it, and adds it again later.
    let addedMs = Number.NEGATIVE_INFINITY;
    for (let left = 2; left > 0; left--) {
      const machine = this.anyone();
      const wallMs = this.cluster.world.nowMs + (machine?.wallAheadMs ?? 0);
      // On a clock that is behind that of the first, it may still be the second that gives the new member the id of the removed one.
      if (Math.abs(wallMs - addedMs) < idMs) return;
      addedMs = wallMs;
      const added = await this.answer(machine, (asked) => asked.addMember([spare.url], true));
      this.expect(added?.ok === true, () => `no learner can be added: ${errorOf(added)}`);
      if (added?.ok !== true) return;
      const { id } = added.value.member;
      await this.cluster.pass(idMs);
      const leader = this.cluster.leader();
      await this.#refuse(
        'hand over to a learner',
        rpcErrors.badLeaderTransferee,
        (asked) => asked.moveLeader(id),
        leader,
      );
      await this.change('remove a learner that never started', (asked) => asked.removeMember(id));
      await this.cluster.pass(idMs);
    }
  }

  async #refuse(what: string, error: RpcError, ask: Ask, machine = this.anyone()): Promise<void> {
    const answer = await this.answer(machine, ask);
    this.expect(
      answer?.ok === false && answer.error === error,
      () => `${machine?.name ?? 'a member'} is asked to ${what}: ${errorOf(answer)}`,
    );
    await this.cluster.pass(momentMs);
  }

  /** Removes a member while it publishes its name after a start. Then it is started once more, and must leave again. */
  async #removeRestarted(): Promise<void> {
    const { cluster } = this;
    const leaving = this.pick(this.followers());
    const leader = cluster.leader();
    if (leaving === null || leader === null) return;
    const { memberId } = leaving;
    cluster.kill(leaving, false);
    cluster.start(leaving);
    await cluster.pass(this.random.below(startMs));
    const removed = await this.answer(leader, (asked) => asked.removeMember(memberId));
    // Strict checks want it to be connected for some time.
    if (removed?.ok !== true) {
      await cluster.pass(steadyMs);
      await this.change('remove a member', (asked) => asked.removeMember(memberId));
    }
    // It may have heard of that, and still answer.
    await cluster.pass(this.random.below(momentMs));
    cluster.kill(leaving, this.random.below(2) === 0);
    cluster.start(leaving);
    await cluster.pass(lastMs);
    await recover(cluster);
  }
}
