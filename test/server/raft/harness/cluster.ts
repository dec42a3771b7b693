/** A cluster in which nothing happens by chance: the test says who campaigns, and which messages get lost. */
import { seededRandom } from '../../../../src/base/algorithms/prng.ts';
import {
  type ConfChangeType,
  emptyConfState,
  type Message,
  type MessageType,
  messageType,
  newMessage,
} from '../../../../src/etcd/proto/raftpb.ts';
import type { Raft } from '../../../../src/server/raft/raft.ts';
import type { NodeSettings } from './cluster-node.ts';
import { OwnNode } from './own-node.ts';
import { SafetyChecker } from './safety-checker.ts';

export const electionTicks = 10;

/** The nodes are numbered from 1. Each founder's log begins after entry 1 of term 1. */
export class Cluster {
  /** All messages that were sent, lost ones included. Tests may empty it. */
  readonly sent: Message[] = [];
  /** The answers to reads, as `CONTEXT at INDEX`. */
  readonly reads: string[] = [];
  /** Returns whether a message gets lost. */
  loses: (message: Message) => boolean = () => false;
  readonly #nodes: readonly OwnNode[];
  readonly #checker: SafetyChecker;

  /** The nodes after the `voters` have yet to be added. */
  constructor(voters: number, { spare = 0, ...settings }: Partial<NodeSettings> & { spare?: number } = {}) {
    const ids = Array.from({ length: voters + spare }, (_, at) => BigInt(at + 1));
    const founding = { ...emptyConfState, voters: ids.slice(0, voters) };
    const limits = { maxSizePerMsg: 1000, maxInflightMsgs: 8, maxInflightBytes: 8000 };
    const usual = { ...limits, electionTicks, preVote: true, random: seededRandom(1) };
    this.#nodes = ids.map((id) => new OwnNode({ ...usual, ...settings, id }, id <= voters ? founding : null));
    this.#checker = new SafetyChecker(founding);
  }

  /** Returns a cluster that node 1 leads in term 2. Its first entry, number 2, is applied everywhere. */
  static led(...settings: ConstructorParameters<typeof Cluster>): Cluster {
    const cluster = new Cluster(...settings);
    cluster.campaign(1);
    cluster.sent.length = 0;
    return cluster;
  }

  node(id: number | bigint): OwnNode {
    const node = this.#nodes[Number(id) - 1];
    if (node === undefined) throw new Error(`there is no node ${id}`);
    return node;
  }

  raft(id: number): Raft {
    return this.node(id).raft;
  }

  /** Returns something of each node. */
  each<Value>(pick: (raft: Raft) => Value): Value[] {
    return this.#nodes.map(({ raft }) => pick(raft));
  }

  /** Returns the role and term of each node. */
  get roles(): string[] {
    return this.each(({ role, term }) => `${role} ${term}`);
  }

  sentOf(type: MessageType, to?: number): Message[] {
    return this.sent.filter((message) => message.type === type && (to === undefined || message.to === BigInt(to)));
  }

  /** Loses all messages between these nodes and the others. Without any, nothing is lost. */
  isolate(...ids: readonly number[]): void {
    this.loses = ({ from, to }) => ids.includes(Number(from)) !== ids.includes(Number(to));
  }

  /** Lets all nodes work and talk until nothing is left to do. */
  settle(): void {
    for (let quiet = 0, round = 0; quiet < 3; round++) {
      if (round === 1_000) throw new Error('the nodes never stop talking');
      quiet++;
      for (const [at, node] of this.#nodes.entries()) {
        const work = node.work(true);
        this.#checker.worked(BigInt(at + 1), { ...work, reads: [] });
        if (work.messages.length + work.applied.length > 0) quiet = 0;
        this.reads.push(...work.reads.map(({ context, index }) => `${Buffer.from(context ?? [])} at ${index}`));
        this.sent.push(...work.messages);
        for (const message of work.messages) if (!this.loses(message)) this.node(message.to).receive(message);
      }
    }
  }

  /** Advances the time of one node only. */
  tick(id: number, ticks = 1): void {
    for (let tick = 0; tick < ticks; tick++) {
      this.node(id).tick();
      this.settle();
    }
  }

  campaign(id: number): void {
    this.raft(id).campaign();
    this.settle();
  }

  /** Lets a node campaign after all others have given up their leader. */
  elect(id: number): void {
    for (const node of this.#nodes) node.forgetLeader();
    this.campaign(id);
  }

  /** Proposes so many entries, one after the other. */
  propose(id: number, count = 1): void {
    for (let left = count; left > 0; left--) {
      this.node(id).propose(Buffer.from(`from ${id}`));
      this.settle();
    }
  }

  change(at: number, type: ConfChangeType, id: number): void {
    this.node(at).proposeConfChange({ id: 0n, type, nodeId: BigInt(id), context: null });
    this.settle();
  }

  read(id: number, context: string): void {
    this.node(id).readIndex(Buffer.from(context));
    this.settle();
  }

  /** Delivers a message that no node has sent. */
  forge(type: keyof typeof messageType, from: number, to: number, rest: Partial<Message>): void {
    this.node(to).receive(newMessage(messageType[type], BigInt(from), BigInt(to), rest));
    this.settle();
  }

  crash(id: number): void {
    this.node(id).crash();
    this.#checker.crashed(BigInt(id));
  }
}
