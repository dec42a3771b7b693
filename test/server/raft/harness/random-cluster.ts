/**
 * A cluster under random faults. Messages are lost, repeated, delayed and reordered, links are cut, nodes crash at any point of their work,
 * the membership changes, and logs are compacted. A seed alone decides what happens.
 */

import { seededRandom } from '../../../../src/base/algorithms/prng.ts';
import type { Random } from '../../../../src/base/ports.ts';
import { confChangeType, emptyConfState, type Message, messageType } from '../../../../src/etcd/proto/raftpb.ts';
import type { ClusterNode, NodeMaker } from './cluster-node.ts';
import { SafetyChecker } from './safety-checker.ts';

/** At most this many messages are in flight. Beyond that, the oldest ones are lost. */
const inFlightMax = 300;

export class RandomCluster {
  readonly #random: Random;
  readonly #checker: SafetyChecker;
  readonly #nodes: ReadonlyMap<bigint, ClusterNode>;
  #inFlight: Message[] = [];
  /** Messages that arrive much later, if at all. */
  readonly #strays: Message[] = [];
  /** The pairs `from-to` between which no message passes. */
  readonly #cut = new Set<string>();
  /** The leader of the newest term that had one, or 0n if that no longer leads. */
  #leader = { id: 0n, term: 0 };
  #proposals = 0;

  /** The kinds of nodes take turns, beginning with a random one. */
  constructor(seed: number, kinds: readonly NodeMaker[]) {
    const random = seededRandom(seed);
    this.#random = random;
    const ids = Array.from({ length: 3 + random.below(3) }, (_, position) => BigInt(position + 1));
    // The other nodes wait to be added.
    const founding = { ...emptyConfState, voters: ids.slice(0, this.#pick([3, 3, 5])) };
    const settings = {
      random,
      electionTicks: 10,
      preVote: !this.#chance(3),
      maxSizePerMsg: this.#pick([1, 60, 1000]),
      maxInflightMsgs: 1 + random.below(6),
      maxInflightBytes: 40,
    };
    const first = random.below(kinds.length);
    this.#checker = new SafetyChecker(founding);
    this.#nodes = new Map(
      ids.flatMap((id, at) => {
        const make = kinds[(first + at) % kinds.length];
        return make === undefined
          ? []
          : [[id, make({ ...settings, id }, founding.voters.includes(id) ? founding : null)]];
      }),
    );
  }

  get counts(): Readonly<SafetyChecker['counts']> {
    return this.#checker.counts;
  }

  /** Does random things. Throws as soon as one of Raft's promises is broken. */
  run(steps: number): void {
    for (let step = 0; step < steps; step++) this.#act(this.#anyId());
  }

  /** Ends all faults. Returns whether all members then apply a new entry, and a read is answered, within a bounded time. */
  recovers(): boolean {
    this.#cut.clear();
    const checker = this.#checker;
    for (let round = 0; round < 40; round++) {
      const marker = `recovered ${round}`;
      const { reads } = checker.counts;
      const member = this.#node(this.#pick(checker.members.voters));
      member.propose(Buffer.from(marker));
      member.readIndex(checker.beginRead());
      for (let tick = 0; tick < 10; tick++) this.#runFor(1);
      const { voters, learners } = checker.members;
      if (checker.counts.reads > reads && [...voters, ...learners].every((id) => checker.hasApplied(id, marker)))
        return true;
    }
    return false;
  }

  #act(id: bigint): void {
    const node = this.#node(id);
    const action = this.#random.below(1000);
    if (action < 420) this.#deliverOne();
    else if (action < 780) this.#work(id, false);
    else if (action < 870) node.tick();
    else if (action < 920) node.propose(Buffer.from(`p${this.#proposals++}`));
    else if (action < 945) node.readIndex(this.#checker.beginRead());
    else if (action < 957) node.compact(this.#random.below(3));
    else if (action < 962) this.#crash(id);
    else if (action < 968) this.#changeLinks(id);
    else if (action < 974) node.transferLeader(this.#anyId());
    else if (action < 979) node.reportUnreachable(this.#anyId());
    else if (action < 982) node.forgetLeader();
    else if (action < 988)
      this.#inFlight.unshift(...this.#strays.splice(this.#random.below(this.#strays.length + 1), 1));
    else if (action < 992) this.#runFor(1 + this.#random.below(4));
    else this.#changeMembership(node, this.#anyId());
  }

  /** Lets some ticks pass in which all nodes keep up with their work, and only cut links lose messages. */
  #runFor(ticks: number): void {
    // A leader that was removed takes no proposals, until its process ends.
    if (this.#leader.id !== 0n && !this.#checker.members.voters.includes(this.#leader.id)) this.#crash(this.#leader.id);
    for (let tick = 0; tick < ticks; tick++) {
      for (const node of this.#nodes.values()) node.tick();
      for (let exchange = 0; exchange < 6; exchange++) {
        for (const id of this.#nodes.keys()) this.#work(id, true);
        for (const message of this.#inFlight.splice(0)) this.#deliver(message);
      }
    }
  }

  #work(id: bigint, isThorough: boolean): void {
    const work = this.#node(id).work(isThorough);
    this.#checker.worked(id, work);
    if (work.leads && work.term >= this.#leader.term) this.#leader = { id, term: work.term };
    else if (id === this.#leader.id) this.#leader.id = 0n;
    this.#inFlight.push(...work.messages);
    for (const message of this.#inFlight.splice(0, Math.max(0, this.#inFlight.length - inFlightMax)))
      this.#lose(message);
  }

  #crash(id: bigint): void {
    this.#node(id).crash();
    this.#checker.crashed(id);
  }

  #deliverOne(): void {
    // Most messages arrive in order, because the nodes would otherwise never agree on anything.
    const [message] = this.#inFlight.splice(this.#chance(4) ? this.#random.below(this.#inFlight.length + 1) : 0, 1);
    if (message === undefined) return;
    const fate = this.#random.below(20);
    if (fate === 0) this.#lose(message);
    else this.#deliver(message);
    if (fate === 1) this.#inFlight.push(message);
    else if (fate === 2) this.#strays.push(message);
  }

  #deliver(message: Message): void {
    const { type, from, to } = message;
    if (this.#cut.has(`${from}-${to}`)) {
      this.#lose(message);
      return;
    }
    this.#node(to).receive(message);
    if (type === messageType.snap) this.#node(from).reportSnapshot(to, true);
  }

  #lose({ type, from, to }: Message): void {
    if (type === messageType.snap) this.#node(from).reportSnapshot(to, false);
    else if (this.#chance(3)) this.#node(from).reportUnreachable(to);
  }

  /** Heals all links, cuts one direction of one, or isolates a node: as often as not, the leader. */
  #changeLinks(id: bigint): void {
    const isolated = this.#chance(2) ? this.#leader.id : id;
    const kind = this.#random.below(4);
    if (kind < 2) this.#cut.clear();
    else if (kind === 2) this.#cut.add(`${id}-${this.#anyId()}`);
    else for (const other of this.#nodes.keys()) this.#cut.add(`${isolated}-${other}`).add(`${other}-${isolated}`);
  }

  /** Proposes any change, but two voters stay: with fewer, a single crash could stop everything for good. */
  #changeMembership(at: ClusterNode, id: bigint): void {
    const { addNode, addLearnerNode, removeNode, updateNode } = confChangeType;
    const type = id <= 2n ? updateNode : this.#pick([addNode, addNode, addLearnerNode, removeNode]);
    at.proposeConfChange({ id: 0n, type, nodeId: this.#chance(8) ? 0n : id, context: null });
  }

  #node(id: bigint): ClusterNode {
    const node = this.#nodes.get(id);
    if (node === undefined) throw new Error(`there is no node ${id}`);
    return node;
  }

  #anyId(): bigint {
    return BigInt(1 + this.#random.below(this.#nodes.size));
  }

  #pick<Value>(values: readonly Value[]): Value {
    const value = values[this.#random.below(values.length)];
    if (value === undefined) throw new Error('there is nothing to choose from');
    return value;
  }

  #chance(oneIn: number): boolean {
    return this.#random.below(oneIn) === 0;
  }
}
