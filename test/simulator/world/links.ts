/** The links of a simulated member to the others, which carry Raft's messages and snapshots over the simulated network. */
import { type Entry, type Message, messageType } from '../../../src/etcd/proto/raftpb.ts';
import type { LocalMember } from '../../../src/server/member/member.ts';
import type { OutgoingSnapshot, PeerLinks } from '../../../src/server/member/peers.ts';
import type { Machine } from './machine.ts';
import type { Network } from './network.ts';
import type { Ask } from './questions.ts';
import type { World } from './world.ts';

/** The size of the pieces in which databases are sent. */
const chunkBytes = 4096;
/** How long members wait for the end of a database transfer. */
const snapshotTimeoutMs = 5_000;
/** The time before a database is sent. */
const connectMs = 100;

const noResponses: readonly Message[] = [];

export interface PeerNetwork {
  readonly world: World;
  readonly network: Network;
  readonly machines: readonly Machine[];
  /** Returns the machine on which a member runs, or ran last. */
  machineOf(id: bigint): Machine | null;
  /** Called when a machine begins to receive a snapshot. */
  receiving(machine: Machine): void;
  /** `sending` is called for each message when it is sent, `received` when a member has processed it. */
  sending(message: Message): void;
  received(message: Message): void;
}

/** Messages that travel together. */
interface Pack {
  readonly to: bigint;
  readonly messages: Message[];
}

export class SimLinks implements PeerLinks {
  readonly #local: Machine;
  readonly #net: PeerNetwork;
  readonly #ask: Ask;
  readonly #ids = new Set<bigint>();
  /** The packs that are about to leave, oldest first. There is at most one for each receiver. */
  readonly #packs: Pack[] = [];

  constructor(local: Machine, net: PeerNetwork, ask: Ask) {
    this.#local = local;
    this.#net = net;
    this.#ask = ask;
  }

  addPeer(id: bigint): void {
    this.#ids.add(id);
  }

  removePeer(id: bigint): void {
    this.#ids.delete(id);
  }

  /** Does nothing, because messages find their machines by ids. */
  updatePeer(): void {}

  peerIds(): readonly bigint[] {
    return [...this.#ids];
  }

  activeSince(id: bigint): number | null {
    const peer = this.#net.machineOf(id);
    if (peer === null || peer.member === null || peer.isPaused) return null;
    // Members close their connections to one that they have removed.
    if (peer.member.membership.isRemoved(this.#local.memberId)) return null;
    return this.#net.network.connectedSince(this.#local.number, peer.number);
  }

  reaches(id: bigint): boolean {
    return this.activeSince(id) !== null;
  }

  send(messages: readonly Message[]): void {
    for (const message of messages) {
      this.#net.sending(message);
      if (message.type === messageType.app && this.#local.losesAppends) continue;
      if (message.type === messageType.app && this.#net.network.bandwidth !== null) this.#queue(copyOf(message));
      else this.#pack(copyOf(message));
    }
  }

  #queue(append: Message): void {
    const local = this.#local;
    const { network, world, machineOf } = this.#net;
    const { member } = local;
    const peer = machineOf(append.to);
    const send = (): void => {
      if (local.member === member) this.#pack(append);
    };
    if (peer === null || !network.queueAppend(local.number, peer.number, entryBytes(append), send))
      world.soon(() => local.runMember((sender) => sender.reportUnreachable(append.to)));
  }

  #pack(message: Message): void {
    const { to } = message;
    for (const pack of this.#packs) {
      if (pack.to !== to) continue;
      pack.messages.push(message);
      return;
    }
    const pack = { to, messages: [message] };
    if (this.#net.network.quality.packs) {
      this.#packs.push(pack);
      this.#net.world.soon(this.#sendOldest);
    } else this.#sendPack(pack);
  }

  readonly #sendOldest = (): void => {
    const pack = this.#packs.shift();
    if (pack !== undefined) this.#sendPack(pack);
  };

  #sendPack({ to, messages }: Pack): void {
    const local = this.#local;
    const net = this.#net;
    const peer = net.machineOf(to);
    let isRepeated = false;
    const deliver = (): void => {
      // A connection never delivers a request twice, because it would then be carried out twice.
      const arriving = isRepeated ? messages.filter(({ type }) => type !== messageType.prop) : messages;
      isRepeated = true;
      for (const message of arriving) peer?.run(() => this.#receive(peer.member, message));
    };
    const isSent = peer !== null && net.network.send(local.number, peer.number, deliver);
    if (!isSent) net.world.soon(() => local.runMember((member) => member.reportUnreachable(to)));
  }

  #receive(member: LocalMember | null, message: Message): void {
    if (member === null || message.type === messageType.snap || member.membership.isRemoved(message.from)) return;
    member.step(message);
    this.#net.received(message);
  }

  async sendSnapshot({ message, database }: OutgoingSnapshot): Promise<void> {
    const local = this.#local;
    const net = this.#net;
    net.sending(message);
    // The database is read when the receiver is ready. Commits continue meanwhile.
    await new Promise<void>((done) => net.world.after(connectMs, () => local.run(done)));
    const chunks: Uint8Array[] = [];
    for await (const chunk of database) chunks.push(Uint8Array.from(chunk));
    const peer = net.machineOf(message.to);
    const take = async (member: LocalMember): Promise<true> => {
      if (peer !== null) net.receiving(peer);
      await member.receiveSnapshot(message, pieces(Buffer.concat(chunks)));
      try {
        member.step(message);
      } catch (error) {
        // Thrown from here, it would only count as a failed transfer.
        net.world.soon(() => {
          if (peer?.member === member) throw error;
        });
      }
      return true;
    };
    let taking: Promise<true> | null = null;
    // A connection delivers a database once. Otherwise one copy could be installed, and the other one reported as failed.
    const isTaken = await this.#ask(peer, snapshotTimeoutMs, (member) => {
      taking ??= take(member);
      return taking;
    });
    local.runMember((member) => member.reportSnapshot(message.to, isTaken === true));
  }
}

/**
 * Returns a message as it arrives: a copy that shares no bytes with the original, because machines share nothing, and without responses,
 * which never cross the network. Encoding and decoding it would give the same, and take longer.
 */
function copyOf(message: Message): Message {
  return {
    type: message.type,
    to: message.to,
    from: message.from,
    term: message.term,
    logTerm: message.logTerm,
    index: message.index,
    entries: message.entries.length === 0 ? message.entries : message.entries.map(copyOfEntry),
    commit: message.commit,
    vote: message.vote,
    snapshot: message.snapshot,
    reject: message.reject,
    rejectHint: message.rejectHint,
    context: copyOfBytes(message.context),
    responses: noResponses,
  };
}

export function entryBytes({ entries }: Message): number {
  return entries.reduce((sum, { data }) => sum + (data?.length ?? 0), 0);
}

function copyOfEntry({ type, term, index, data }: Entry): Entry {
  return { type, term, index, data: copyOfBytes(data) };
}

function copyOfBytes(bytes: Uint8Array | null): Uint8Array | null {
  return bytes === null ? null : Buffer.from(bytes);
}

async function* pieces(database: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < database.length; at += chunkBytes) yield database.subarray(at, at + chunkBytes);
}
