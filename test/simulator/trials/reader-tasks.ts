/** Reads in situations in which a member could easily answer too early, too late, or something wrong. */

import { internalField } from '../../../src/etcd/proto/raft-internal.ts';
import { type Message, messageType } from '../../../src/etcd/proto/raftpb.ts';
import { encodeCompactionRequest } from '../../support/member/kv-requests.ts';
import { readAt } from '../clients/checked-read.ts';
import { MaintenanceClients } from '../clients/maintenance-clients.ts';
import type { Machine } from '../world/machine.ts';
import { link } from './links.ts';
import { momentMs, Operator, promptMs, type Task } from './operator.ts';
import { recover, recoveryMs } from './recovery.ts';

/** How often clients write and read while a member is behind. */
const rounds = 12;
const keys = 24;
const readers = 6;
/** How often everything is committed meanwhile, and the interval. What was deleted is gone only then. */
const commits = 10;
const commitMs = 8;

export class ReaderTasks extends Operator {
  all(): readonly Task[] {
    return [() => this.#readBehind(), () => this.#compactMeanwhile(), () => this.#readAtFormerLeader()];
  }

  /** Reads at a member that cannot save its log fast enough. It then applies at once what many reads have waited for. */
  async #readBehind(): Promise<void> {
    const { cluster } = this;
    const [leader, behind] = [cluster.leader(), this.pick(this.followers())];
    if (leader === null || behind === null) return;
    const slow = { syncMs: 60 };
    behind.slowDisks.add(slow);
    let waiting = 0;
    for (let left = rounds; left > 0; left--) {
      cluster.put(leader, 'behind', `${left}`);
      waiting++;
      behind.runMember((member) => member.linearizableRead(() => waiting--));
      await cluster.pass(this.random.below(6));
    }
    behind.slowDisks.delete(slow);
    await cluster.pass(promptMs);
    this.expect(waiting === 0, () => `${behind.name} has not answered ${waiting} reads, and has applied everything`);
  }

  /**
   * Replaces all keys and compacts while clients read them at a member that has just been started. Such a member has nothing in memory that a
   * compaction deletes.
   */
  async #compactMeanwhile(): Promise<void> {
    const { cluster } = this;
    const [leader, machine] = [cluster.leader(), this.pick(this.followers())];
    if (leader === null || machine === null) return;
    const clients = new MaintenanceClients(cluster, this.random);
    this.#writeAll(leader);
    await cluster.pass(momentMs);
    // The next compaction then has little to do. A hash commits everything to the database.
    this.#compact(leader, leader.member?.store.revision ?? 0);
    clients.ask(machine, 'hashDatabase');
    await cluster.pass(promptMs);
    cluster.kill(machine, false);
    cluster.start(machine);
    await recover(cluster);
    // From now on, the leader sends it new entries at once.
    cluster.put(leader, 'page', '');
    await cluster.pass(promptMs);
    for (let left = readers; left > 0; left--) clients.ask(machine, 'read');
    const revision = (leader.member?.store.revision ?? 0) + keys;
    this.#writeAll(leader);
    this.#compact(leader, revision);
    for (let left = commits; left > 0; left--) {
      clients.ask(machine, 'hashDatabase');
      await cluster.pass(commitMs);
    }
    await cluster.pass(promptMs);
  }

  #compact(machine: Machine, revision: number): void {
    const request = encodeCompactionRequest({ revision, physical: false });
    machine.runMember((member) => member.propose(internalField.compaction, request, () => undefined));
  }

  #writeAll(machine: Machine): void {
    for (let left = keys; left > 0; left--) this.cluster.put(machine, `page${left}`, `${this.random.below(100)}`);
  }

  /**
   * Reads at a leader that does not know yet that there is another one. An earlier question of another member reaches it once more, and so do
   * the answers that showed at that time that it led.
   */
  async #readAtFormerLeader(): Promise<void> {
    const { cluster } = this;
    const [former, near] = [cluster.leader(), this.pick(this.followers())];
    if (former === null || near === null) return;
    const repeated: Message[] = [];
    const sending = (_: Machine, message: Message): void => {
      const { type, to } = message;
      if (to === former.memberId && (type === messageType.readIndex || type === messageType.heartbeatResp))
        repeated.push(message);
    };
    cluster.sent.add(sending);
    readAt(cluster, near);
    await cluster.pass(momentMs);
    cluster.sent.delete(sending);
    former.pause();
    link(cluster, former, cluster.machines, false);
    await cluster.run(cluster.world.nowMs + recoveryMs, () => cluster.leader() !== former);
    const next = cluster.leader();
    if (next !== null) cluster.put(next, 'former', '');
    await cluster.pass(momentMs);
    former.resume();
    readAt(cluster, former);
    await cluster.pass(1);
    for (const message of repeated) former.runMember((member) => member.step(message));
    await cluster.pass(momentMs);
    link(cluster, former, cluster.machines, true);
    await recover(cluster);
  }
}
