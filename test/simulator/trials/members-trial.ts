/**
 * Changes the members of a healthy cluster until only one is left. Another one joins, is promoted, and may be the last. Leaders fall in the
 * middle of a change, so that the next one finds it in its log, while clients already ask for others.
 */
import type { Random } from '../../../src/base/ports.ts';
import { internalField } from '../../../src/etcd/proto/raft-internal.ts';
import type { LocalMember } from '../../../src/server/member/member.ts';
import { encodeDeleteRangeRequest } from '../../support/member/kv-requests.ts';
import { readAt } from '../clients/checked-read.ts';
import type { Cluster } from '../cluster.ts';
import { carryOut } from '../faults/faults.ts';
import { oneOf } from '../one-of.ts';
import type { Machine } from '../world/machine.ts';
import { recover, recoveryMs } from './recovery.ts';

/**
 * The pause before each change, in addition to two election time-outs. After it, no earlier request is under way, and members have been
 * connected for as long as strict checks demand.
 */
const restMs = 5_500;
/** How often members are removed. Strict checks may refuse some. */
const removalsMax = 6;
/** The time between two looks of clients at a leader that is being removed, and how long they go on. */
const pollMs = 50;
const looks = 30;
/** How often, and at what interval, a new leader is asked for another change. */
const updates = 8;
const updateMs = 4;
const keys = 8;
const allKeys = Buffer.from([0]);
const falls = ['kill', 'losePower', 'isolate'] as const;

type Change = (member: LocalMember) => Promise<unknown>;

export async function tryMembers(cluster: Cluster, random: Random, electionMs: number): Promise<void> {
  await new MembersTrial(cluster, random, electionMs).run();
}

class MembersTrial {
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #electionMs: number;

  constructor(cluster: Cluster, random: Random, electionMs: number) {
    this.#cluster = cluster;
    this.#random = random;
    this.#electionMs = electionMs;
  }

  async run(): Promise<void> {
    const cluster = this.#cluster;
    await this.#rest();
    await this.#join();
    await this.#rest();
    const learner = this.#voters(true)[0];
    if (learner !== undefined) await this.#change((member) => member.promoteMember(learner.memberId));
    await this.#rest();
    // The address is taken, so every member has to refuse this.
    const taken = oneOf(cluster.memberMachines(), this.#random);
    if (taken !== undefined) await this.#change((member) => member.addMember([taken.url], false));
    for (let left = removalsMax; left > 0 && cluster.checks.violation === null; left--) {
      await this.#rest();
      const voters = this.#voters();
      const leaving = oneOf(voters, this.#random);
      if (leaving === undefined || voters.length < 2) return;
      // If the leader of two is removed and falls, the other one never learns that it is alone.
      if (voters.length > 2) await this.#change((member) => member.removeMember(leaving.memberId));
      else if (!(await this.#leaveOne(voters, leaving))) return;
    }
  }

  /** Lets a learner join. The leader may fall while it sends its database. */
  async #join(): Promise<void> {
    const cluster = this.#cluster;
    const spare = cluster.spare();
    if (spare === null) return;
    const slow = { syncMs: 50 + this.#random.below(300) };
    spare.slowDisks.add(slow);
    if (this.#random.below(3) > 0)
      cluster.onSnapshot.set(spare, () => cluster.world.after(this.#random.below(1_000), () => this.#fallNow()));
    void cluster.addMember(true);
    await this.#cluster.pass(2 * this.#electionMs);
    spare.slowDisks.delete(slow);
    await recover(this.#cluster);
  }

  #fallNow(): void {
    const by = falls[this.#random.below(falls.length)] ?? 'kill';
    const forMs = 200 + this.#random.below(2 * this.#electionMs);
    if (by === 'isolate') carryOut(this.#cluster, { type: 'isolate', target: 'leader', ways: 'both', forMs });
    else
      carryOut(this.#cluster, {
        type: 'kill',
        target: 'leader',
        power: by === 'losePower',
        steps: 0,
        again: null,
        forMs,
      });
  }

  /**
   * Asks the leader for a change, after an entry that takes long to apply. The leader falls as soon as it has sent the change, or hands over
   * soon after. The others are then asked for another one at once, and the next leader while it applies what it has found in its log.
   */
  async #change(change: Change): Promise<void> {
    const cluster = this.#cluster;
    const leader = cluster.leader();
    if (leader === null) return;
    this.#emptyStore(leader);
    await this.#cluster.pass(1);
    const falls = this.#random.below(3) > 0;
    const forMs = 200 + this.#random.below(2 * this.#electionMs);
    if (falls) carryOut(cluster, { type: 'fallWhen', moment: 'append', by: 'kill', forMs });
    const isAnswered = this.#ask(leader, change);
    await this.#cluster.pass(1 + this.#random.below(20));
    // The next leader may know that the change is committed before it has applied it.
    const next = falls ? null : cluster.target('follower');
    if (next !== null) cluster.moveLeader(leader, next);
    for (const machine of cluster.memberMachines()) this.#update(machine);
    const hasSuccessor = (): boolean => cluster.leader() !== null && cluster.leader() !== leader;
    await cluster.run(cluster.world.nowMs + recoveryMs, () => isAnswered() || hasSuccessor());
    for (let left = falls ? updates : 0; left > 0; left--) {
      const successor = cluster.leader();
      if (successor !== null) this.#update(successor);
      await this.#cluster.pass(updateMs);
    }
    await recover(this.#cluster);
  }

  /** Changes nothing, but is a change of the members like any other. */
  #update(machine: Machine): void {
    this.#ask(machine, (member) => member.updateMember(machine.memberId, [machine.url]));
  }

  /** Writes some keys, and deletes all. */
  #emptyStore(machine: Machine): void {
    for (let left = keys; left > 0; left--) this.#cluster.put(machine, `members${left}`, '');
    const request = encodeDeleteRangeRequest({ key: allKeys, rangeEnd: allKeys, prevKv: false });
    machine.runMember((member) => member.propose(internalField.deleteRange, request, () => undefined));
  }

  /** Removes one of the last two voters, while clients write at both and read at both. Returns false if that is refused. */
  async #leaveOne(both: readonly Machine[], leaving: Machine): Promise<boolean> {
    const cluster = this.#cluster;
    const leader = cluster.leader();
    const mayLeave = cluster.network.quality.lossPerMille === 0 || leaving !== leader;
    if (leader === null || !mayLeave) return false;
    this.#ask(leader, (member) => member.removeMember(leaving.memberId));
    for (let left = looks; left > 0; left--) {
      for (const machine of both) {
        cluster.put(machine, 'members', `${left}`);
        readAt(cluster, machine);
      }
      await this.#cluster.pass(pollMs);
    }
    await recover(this.#cluster);
    return this.#voters().length === 1;
  }

  /** Returns a function that tells whether there was an answer. */
  #ask(machine: Machine, change: Change): () => boolean {
    let isAnswered = false;
    machine.runMember((member) => {
      void change(member).then(() => {
        isAnswered = true;
      });
    });
    return () => isAnswered;
  }

  /** Returns the machines of the voters, or of the learners. */
  #voters(areLearners = false): readonly Machine[] {
    const members = this.#cluster.members();
    const wanted = members.filter(({ isLearner }) => isLearner === areLearners).map(({ id }) => id);
    return this.#cluster.machines.filter(({ memberId }) => wanted.includes(memberId));
  }

  #rest(): Promise<void> {
    return this.#cluster.pass(restMs + 2 * this.#electionMs);
  }
}
