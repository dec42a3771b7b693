/**
 * Does what operators do while members are down: they ask for changes that must be refused or must wait, and replace a member that will not
 * come back.
 */
import { RevocableCaller } from '../../../src/base/async/caller.ts';
import { errorOf, Operator, promptMs, steadyMs, type Task } from './operator.ts';
import { recover, recoveryMs } from './recovery.ts';

/** The time limit of a request, without what it adds for elections. */
const requestBaseMs = 5_000;

export class OutageTasks extends Operator {
  all(): readonly Task[] {
    return [
      () => this.#changeWithoutLeader(),
      () => this.#addWhileOneIsDown(),
      () => this.#replaceDead(),
      () => this.#askInVain(),
    ];
  }

  /** Asks for a member while there is no leader. Whoever has given up must not get the member later. */
  async #changeWithoutLeader(): Promise<void> {
    const cluster = this.cluster;
    const [asked, ...others] = this.cluster.voters();
    const spare = cluster.spare();
    if (asked === undefined || spare === null) return;
    for (const other of others) cluster.kill(other, false);
    await this.cluster.pass(2 * this.electionMs);
    const operator = new RevocableCaller();
    const added = await this.answer(asked, (member) => member.addMember([spare.url], true, operator), recoveryMs);
    asked.run(() => operator.giveUp());
    for (const other of others) cluster.start(other);
    // Whoever was alone may have campaigned often, and then deposes the first leader.
    await this.cluster.pass(2 * this.electionMs);
    await recover(cluster);
    await this.cluster.pass(promptMs);
    const isThere = cluster.members().some(({ peerUrls }) => peerUrls.includes(spare.url));
    this.expect(added?.ok !== true && !isThere, () => 'a change is made after its operator has given up');
  }

  /** Asks for another voter while one is down. Strict checks refuse that, because two of four would be no quorum. */
  async #addWhileOneIsDown(): Promise<void> {
    const cluster = this.cluster;
    const leader = cluster.leader();
    const down = this.pick(this.followers());
    const spare = cluster.spare();
    if (leader?.config?.strictReconfigCheck !== true || down === null || spare === null) return;
    cluster.kill(down, false);
    await this.cluster.pass(promptMs);
    const added = await this.answer(leader, (member) => member.addMember([spare.url], false));
    this.expect(added?.ok === false, () => `${leader.name} adds a voter while ${down.name} is down`);
    cluster.start(down);
    await recover(cluster);
  }

  /** Removes a member whose machine is gone for good, and adds a new one at the same address. */
  async #replaceDead(): Promise<void> {
    const { cluster } = this;
    const dead = this.pick(this.followers());
    if (dead === null || this.cluster.voters().length !== 3) return;
    const { memberId } = dead;
    cluster.replaceDisk(dead);
    await cluster.pass(steadyMs);
    await this.change('remove a member that is down', (asked) => asked.removeMember(memberId));
    await cluster.pass(steadyMs);
    const added = await this.answer(this.anyone(), (asked) => asked.addMember([dead.url], false));
    this.expect(added?.ok === true, () => `a dead member cannot be replaced: ${errorOf(added)}`);
    if (added?.ok !== true) return;
    this.expect(added.value.member.id !== memberId, () => 'a new member has the id of the one that it replaces');
    await cluster.join(dead, added.value.members);
    await recover(cluster);
  }

  /** Asks a member that hears nobody. Clients must be told within the time limit of a request, and not only when the others are back. */
  async #askInVain(): Promise<void> {
    const { cluster } = this;
    const [alone, ...others] = this.cluster.voters();
    if (alone === undefined) return;
    for (const other of others) cluster.kill(other, false);
    const limitMs = requestBaseMs + 2 * this.electionMs + promptMs;
    const read = await this.answer(
      alone,
      (member) => new Promise((done) => member.linearizableRead((error) => done(error ?? 'no error'))),
      limitMs,
    );
    this.expect(read !== null && read !== 'no error', () => `a read without a quorum ends with ${read ?? 'no answer'}`);
    for (const other of others) cluster.start(other);
    // Whoever was alone may have campaigned often, and then deposes the first leader.
    await cluster.pass(2 * this.electionMs);
    await recover(cluster);
  }
}
