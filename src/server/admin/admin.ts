/**
 * What a supervisor can do to this member beyond etcd's own interfaces, if CLUSTERCTL_ADMIN_SOCKET names a socket: see its state
 * immediately, transfer leadership, and inject faults into its links and its disk. Without the variable none of this is even loaded.
 */

import { existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { unreachable } from '../../base/assert.ts';
import type { Clock, Disk, Random } from '../../base/ports.ts';
import { ok, type Result } from '../../base/result.ts';
import {
  type AdminAnswer,
  type AdminDiskRule,
  type AdminRequest,
  type AdminStatus,
  adminOrdersSuffix,
  voterIds,
} from '../../etcd/admin-protocol.ts';
import { alarmNames } from '../../etcd/alarms.ts';
import { formatId, parseId } from '../cluster/ids.ts';
import type { Logger } from '../log/logger.ts';
import type { LocalMember } from '../member/member.ts';
import type { PeerTransport } from '../peer/transport.ts';
import { DiskFaults } from '../storage/disk-faults.ts';
import type { WalOptions } from '../storage/wal/options.ts';
import { AdminServer } from './admin-server.ts';
import { FaultyClock } from './faulty-clock.ts';
import { LinkFaults, parsePeers, probeMessage } from './link-faults.ts';
import { logTerms } from './log-terms.ts';
import { MessageFeed } from './message-feed.ts';
import { parseAdminOrders } from './request.ts';
import { SyncLatency } from './sync-latency.ts';

/** How often the member looks whether its socket is still there. */
const pollMs = 1_000;

export interface AdminOptions {
  /** The path of the socket. */
  readonly path: string;
  /** The name of the member. */
  readonly name: string;
  /** --unsafe-no-fsync */
  readonly isUnsynced: boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** The member, once it exists. */
interface Subject {
  readonly member: LocalMember;
  readonly transport: PeerTransport;
}

export class Admin {
  /** Faults for the transport. */
  readonly linkFaults: LinkFaults;
  /** Faults for everything that writes and syncs. */
  readonly diskFaults = new DiskFaults();
  /** The clock of the member. */
  readonly clock: FaultyClock;
  /** Hears of the messages between members. */
  readonly messages = new MessageFeed({
    hasSubscribers: () => this.#server?.hasSubscribers === true,
    tell: (push) => this.#server?.tell(push),
  });
  readonly #options: AdminOptions;
  readonly #latency: SyncLatency;
  #server: AdminServer | null = null;
  #reconciling: NodeJS.Timeout | undefined;
  #listening: Promise<void> | null = null;
  #subject: Subject | null = null;

  private constructor(options: AdminOptions) {
    this.#options = options;
    this.linkFaults = new LinkFaults(options.random);
    this.clock = new FaultyClock(options.clock);
    this.#latency = new SyncLatency(options.clock);
  }

  /** Listens, now and whenever the socket is gone. If the member cannot listen at first, it logs why and continues. */
  static async open(options: AdminOptions): Promise<Admin> {
    const admin = new Admin(options);
    const { path, logger } = options;
    await admin.#listen().catch((error: unknown) => {
      logger.warn('cannot listen on the admin socket', { path, error: String(error) });
    });
    admin.#reconciling = setInterval(() => admin.#reconcile(), pollMs).unref();
    return admin;
  }

  /** Listens, then carries out the orders in the file beside the socket. This sequence ensures that no order is missed that arrives meanwhile. */
  async #listen(): Promise<void> {
    await this.#server?.close();
    this.#server = null;
    this.#server = await AdminServer.listen(this.#options.path, {
      answer: (request) => this.#answer(request),
      status: (withLog) => this.#status(withLog),
    });
    this.#executeOrders();
  }

  /** The system deletes the socket with its folder when the user logs out. The supervisor makes the folder again. */
  #reconcile(): void {
    const { path } = this.#options;
    if (existsSync(path) || !existsSync(dirname(path))) return;
    this.#listening ??= this.#listen()
      .catch(() => {}) // the next poll tries again
      .finally(() => {
        this.#listening = null;
      });
  }

  #executeOrders(): void {
    const { path, logger } = this.#options;
    let text: string;
    try {
      text = readFileSync(path + adminOrdersSuffix, 'utf8');
    } catch {
      return; // the usual case: there are no orders
    }
    const orders = parseAdminOrders(text);
    const links = orders.ok ? this.linkFaults.setRules(orders.value.links) : orders;
    const disk = orders.ok ? this.#setDisk(orders.value.disk) : orders;
    const clock = orders.ok ? this.clock.set(orders.value.clock ?? null) : orders;
    for (const done of [links, disk, clock])
      if (!done.ok) logger.warn('ignored admin orders', { path, error: done.error });
  }

  /** Returns the same disk, with the faults that are ordered for it. */
  disk(disk: Disk): Disk {
    return this.diskFaults.wrap(disk);
  }

  /** Returns the same hooks, which now also report the durations of syncs to the admin socket. */
  walHooks(hooks: WalOptions): WalOptions {
    return {
      ...hooks,
      onSync: (durationMs) => {
        this.#latency.add(durationMs);
        hooks.onSync?.(durationMs);
      },
    };
  }

  /** Attaches the member. From now on its status can be reported. */
  attach(member: LocalMember, transport: PeerTransport): void {
    this.#subject = { member, transport };
    this.raftChanged();
  }

  /** Pushes the status to all watching clients. Called when the leader, the term or the role has changed. */
  readonly raftChanged = (): void => this.#server?.changed();

  async close(): Promise<void> {
    clearInterval(this.#reconciling);
    await this.#listening;
    await this.#server?.close();
  }

  async #answer(request: AdminRequest): Promise<AdminAnswer> {
    const { id } = request;
    if (request.op === 'status') {
      const status = this.#status(request.log === true);
      return status === null ? { id, ...notStarted } : { id, ok: true, status };
    }
    if (request.op === 'lose-power') {
      if (this.#options.isUnsynced) return { id, ok: false, error: nothingSynced };
      return { id, ok: true, lostBytes: await this.diskFaults.unsynced.losePower() };
    }
    const done = await this.#execute(request);
    return done.ok ? { id, ok: true } : { id, ok: false, error: done.error };
  }

  async #execute(request: Exclude<AdminRequest, { op: 'status' | 'lose-power' }>): Promise<Result<void, string>> {
    switch (request.op) {
      case 'set-links':
        return this.linkFaults.setRules(request.rules);
      case 'set-disk':
        return this.#setDisk(request.rule);
      case 'set-clock':
        return this.clock.set(request.rule);
      case 'move-leader':
        return this.#moveLeader(request.to);
      case 'messages':
        return ok(undefined); // the server itself knows who has asked
      case 'probe':
        return this.#probe(request.peers);
      default:
        return unreachable(request);
    }
  }

  #setDisk(rule: AdminDiskRule | null): Result<void, string> {
    if (rule === null) return this.diskFaults.set(null);
    const { syncDelayMs: delayMs, syncError: error, isFull = false } = rule;
    return this.diskFaults.set({ delayMs, error, isFull });
  }

  async #moveLeader(to: string): Promise<Result<void, string>> {
    const peer = parseId(to);
    if (peer === null) return { ok: false, error: `${to} is not a member id` };
    if (this.#subject === null) return notStarted;
    const moved = await this.#subject.member.moveLeader(peer);
    return moved.ok ? moved : { ok: false, error: `cannot hand leadership to ${to}: ${moved.error.message}` };
  }

  #probe(texts: readonly string[]): Result<void, string> {
    const peers = parsePeers(texts);
    if (!peers.ok) return peers;
    if (this.#subject === null) return notStarted;
    const { member, transport } = this.#subject;
    transport.send(peers.value.map((peer) => probeMessage(member.memberId, peer)));
    return ok(undefined);
  }

  #status(withLog: boolean): AdminStatus | null {
    if (this.#subject === null) return null;
    const { clock, name } = this.#options;
    const { member, transport } = this.#subject;
    const raft = member.raftView();
    const { role, term, leader, vote, refusal, firstIndex, lastIndex, committed } = raft;
    const size = member.databaseSize();
    return {
      name,
      atMs: clock.now(),
      memberId: formatId(member.memberId),
      clusterId: formatId(member.clusterId),
      role,
      isLearner: member.isLearner(),
      term,
      leader: formatId(leader),
      vote: formatId(vote),
      refusal: refusal && {
        candidate: formatId(refusal.candidate),
        isPreVote: refusal.isPreVote,
        reason: refusal.reason,
      },
      firstIndex,
      lastIndex,
      committed,
      applied: member.appliedIndex(),
      revision: member.store.revision,
      dbBytes: size.total,
      dbInUseBytes: size.inUse,
      election: member.electionTimer(),
      syncP99Ms: this.#latency.p99Ms(),
      syncsHit: this.diskFaults.hits,
      clockMs: this.clock.now(),
      alarms: [...new Set(member.alarms().map(({ alarm }) => alarmNames[alarm] ?? String(alarm)))],
      ...voterIds(
        member.members().map(({ id, isLearner, clientUrls }) => ({ id: formatId(id), isLearner, clientUrls })),
      ),
      ...(withLog && { log: logTerms(raft) }),
      links: transport.peerIds().map((peer) => ({
        peer: formatId(peer),
        active: transport.activeSince(peer) !== null && !this.linkFaults.isSevered(peer),
        rttMs: transport.roundTripMs(peer),
        ...this.linkFaults.counters(peer),
        ...transport.held(peer),
      })),
    };
  }
}

/** The simulation takes writes for safe once the member has asked for their sync, which would prove nothing here. */
const nothingSynced =
  'the member makes no syncs, so a power failure could lose all of its data: turn fsync on, or omit --lose-unsynced';

const notStarted = { ok: false, error: 'the member is starting: try again' } as const;
