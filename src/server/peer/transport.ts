/**
 * The peer protocol (rafthttp). It carries Raft's messages between this member and all others, which may be real etcd members. Messages may
 * be lost, late, repeated or out of order, and Raft can handle that. What the transport promises is to report lost ones.
 */

import type { RequestListener } from 'node:http';
import type { Clock } from '../../base/ports.ts';
import type { HeldCounters } from '../../etcd/admin-protocol.ts';
import type { Message } from '../../etcd/proto/raftpb.ts';
import { type Shortcuts, shortcutsOf } from '../../etcd/recovery.ts';
import { formatId } from '../cluster/ids.ts';
import { parsePeerUrls } from '../cluster/peer-urls.ts';
import type { OutgoingSnapshot, PeerLinks } from '../member/peers.ts';
import type { TlsSource } from './agent.ts';
import type { Identity, PeerContext, RaftPort } from './context.ts';
import { FaultEnforcer } from './fault-enforcer.ts';
import { type FaultVerdict, noFaults, type PeerFaults } from './faults.ts';
import { answerNotFound } from './http-answers.ts';
import { IncomingMessages } from './incoming-messages.ts';
import { remotesMax, streamReadTimeoutMs, streamWriteTimeoutMs } from './limits.ts';
import type { StructuredLogger } from './logger.ts';
import { LossReports } from './loss-reports.ts';
import { noPeerMetrics, type PeerMetrics } from './metrics.ts';
import { messageTypeName, Peer } from './peer.ts';
import { newPeerHandler } from './peer-handler.ts';
import { PeerStatus } from './peer-status.ts';
import { Pipeline } from './pipeline.ts';
import { RepeatedWarnings } from './repeated-warnings.ts';
import { type Dialling, Requester } from './requester.ts';
import { noSnapshotReceiver, type SnapshotReceiver } from './snapshot-receiver.ts';
import { UrlPicker } from './url-picker.ts';

export interface PeerTransportOptions extends Identity {
  readonly raft: RaftPort;
  readonly clock: Clock;
  readonly logger: StructuredLogger;
  /** Returns the body of GET /version. */
  versionJson(): string;
  /** Returns the body of GET /members: a JSON array and a newline. */
  membersJson(): string;
  /** Without this, nothing is counted. */
  readonly metrics?: PeerMetrics;
  /** Without this, snapshots are refused with status 500. */
  readonly snapshots?: SnapshotReceiver;
  /** Handles the paths of the peer port that the transport does not. Without this, they are answered with 404. */
  readonly fallback?: RequestListener;
  /** Faults for messages on their way. Without this, there are none. */
  readonly faults?: PeerFaults;
  /** Called for each message to a peer, with what faults do to it. */
  readonly onSent?: (message: Message, verdict: FaultVerdict) => void;
  /** Returns the TLS options for peers with https URLs. */
  readonly tls?: TlsSource | undefined;
  readonly dialling?: Dialling;
  /** By default, all are on. */
  readonly shortcuts?: Shortcuts;
  /** --raft-read-timeout and --raft-write-timeout. The default is etcd's. */
  readonly timeouts?: PeerContext['timeouts'];
}

export class PeerTransport implements PeerLinks {
  /** Handles the requests of the peer port's HTTP server. */
  readonly handler: RequestListener;
  readonly #context: PeerContext;
  readonly #peers = new Map<bigint, Peer>();
  /** Senders that are not peers yet: new members that this one has not learned of. They are answered only by POST. */
  readonly #remotes = new Map<bigint, Pipeline>();
  readonly #incoming: IncomingMessages;
  readonly #enforcer: FaultEnforcer;
  readonly #losses: LossReports;
  readonly #leaving = new Set<Promise<void>>();
  readonly #onSent: PeerTransportOptions['onSent'];
  readonly #noticesCuts: boolean;
  #closed = false;

  constructor(options: PeerTransportOptions) {
    const { shortcuts = shortcutsOf('fast') } = options;
    this.#noticesCuts = shortcuts.noticesCuts;
    this.#onSent = options.onSent;
    const losses = new LossReports(options.raft);
    const warnings = new RepeatedWarnings(options.clock);
    const context: PeerContext = {
      localId: options.localId,
      clusterId: options.clusterId,
      serverVersion: options.serverVersion,
      minClusterVersion: options.minClusterVersion,
      localPeerUrls: () => options.localPeerUrls(),
      raft: options.raft,
      clock: options.clock,
      logger: options.logger,
      metrics: options.metrics ?? noPeerMetrics,
      requester: new Requester(options.clock, options.tls, options.dialling),
      timeouts: options.timeouts ?? { readMs: streamReadTimeoutMs, writeMs: streamWriteTimeoutMs },
      faults: options.faults ?? noFaults,
      receive: (message) => this.#incoming.receive(message),
      admit: (message) => this.#incoming.admit(message),
      admitAgain: (message) => this.#incoming.admitAgain(message),
      deliver: (message) => this.#incoming.deliver(message),
      lost: (id) => losses.add(id),
      mayWarn: (kind) => warnings.mayWarn(kind),
    };
    this.#context = context;
    this.#losses = losses;
    this.#enforcer = new FaultEnforcer(context, shortcuts, {
      streamTo: (id) => this.#peers.get(id)?.stream() ?? null,
      transmit: (message) => this.#transmit(message),
      process: (message) => this.#incoming.process(message),
    });
    this.#incoming = new IncomingMessages(context, this.#enforcer);
    this.handler = newPeerHandler({
      context,
      peer: (id) => this.#peers.get(id) ?? null,
      addRemote: (id, urls) => this.#addRemote(id, urls),
      snapshots: options.snapshots ?? noSnapshotReceiver,
      versionJson: () => options.versionJson(),
      membersJson: () => options.membersJson(),
      fallback: options.fallback ?? ((_, response) => answerNotFound(response)),
    });
  }

  /** Connects to another member. Has no effect if it is a peer already. `urls` are its peer URLs, at least one. */
  addPeer(id: bigint, urls: readonly string[]): void {
    if (this.#closed || this.#peers.has(id) || id === this.#context.localId) return;
    this.#peers.set(id, new Peer(this.#context, id, urls));
    this.#remotes.get(id)?.close();
    this.#remotes.delete(id);
    this.#context.logger.info('added remote peer', {
      'local-member-id': formatId(this.#context.localId),
      'remote-peer-id': formatId(id),
      'remote-peer-urls': urls,
    });
  }

  /** Closes the connections to a member that was removed. */
  removePeer(id: bigint): void {
    const { logger, localId } = this.#context;
    const fields = { 'local-member-id': formatId(localId), 'removed-remote-peer-id': formatId(id) };
    const peer = this.#peers.get(id);
    if (peer === undefined) {
      logger.warn('skipped removing already removed peer', fields);
      return;
    }
    this.#peers.delete(id);
    this.#enforcer.forget(id);
    const leaving = peer.close();
    this.#leaving.add(leaving);
    void leaving.finally(() => this.#leaving.delete(leaving));
    logger.info('removed remote peer', fields);
  }

  /** Replaces the URLs of a member. Existing streams are kept. */
  updatePeer(id: bigint, urls: readonly string[]): void {
    const peer = this.#peers.get(id);
    if (peer === undefined) return;
    peer.update(urls);
    this.#context.logger.info('updated remote peer', {
      'local-member-id': formatId(this.#context.localId),
      'updated-remote-peer-id': formatId(id),
      'updated-remote-peer-urls': urls,
    });
  }

  /** Returns the ids of all peers. */
  peerIds(): bigint[] {
    return [...this.#peers.keys()];
  }

  /**
   * Returns since when a peer has been reachable without interruption, in milliseconds of the monotonic clock, or null if it is not
   * reachable.
   */
  activeSince(id: bigint): number | null {
    const { faults } = this.#context;
    const isCut = this.#noticesCuts ? faults.isSevered(id) : faults.requestVerdict('outgoing', id) === 'reset';
    return isCut ? null : (this.#peers.get(id)?.activeSince() ?? null);
  }

  /** Returns whether messages get through to a peer: see PeerLinks. */
  reaches(id: bigint): boolean {
    return !this.#context.faults.isSevered(id) && (this.#peers.get(id)?.reaches() ?? false);
  }

  /** Returns what faults have held back on the link with a peer. */
  held(id: bigint): HeldCounters {
    return this.#enforcer.counters(id);
  }

  /** Returns how many milliseconds the last probe of a peer took, or null if it was not answered. */
  roundTripMs(id: bigint): number | null {
    return this.#peers.get(id)?.roundTripMs() ?? null;
  }

  /** Sends messages. Those to members that are removed or unknown are dropped. A MsgSnap must be sent with `sendSnapshot`. */
  send(messages: readonly Message[]): void {
    if (this.#closed) return;
    for (const message of messages) {
      if (message.to === 0n || this.#context.raft.isIdRemoved(message.to)) continue;
      const verdict = this.#context.faults.outgoing(message);
      this.#onSent?.(message, verdict);
      if (verdict === 'pass') this.#transmit(message);
      else this.#enforcer.hinderOutgoing(message, verdict);
    }
    // The caller may answer a client next, and the process may die right after that.
    for (const peer of this.#peers.values()) peer.flush();
  }

  #transmit(message: Message): void {
    const peer = this.#peers.get(message.to);
    if (peer !== undefined) {
      peer.send(message);
      return;
    }
    const remote = this.#remotes.get(message.to);
    if (remote === undefined) {
      this.#context.logger.debug('ignored message send request; unknown remote peer target', {
        type: messageTypeName(message.type),
        'unknown-target-peer-id': formatId(message.to),
      });
    } else if (!remote.send(message)) this.#context.metrics.sentFailure(formatId(message.to));
  }

  /** Sends a MsgSnap with its database to a peer. The outcome is reported to Raft (reportSnapshot); the promise never rejects. */
  async sendSnapshot(snapshot: OutgoingSnapshot): Promise<void> {
    const { message } = snapshot;
    const verdict = this.#context.faults.outgoing(message);
    this.#onSent?.(message, verdict);
    const passes = await this.#enforcer.passes(verdict, 'outgoing', message);
    const peer = this.#peers.get(message.to);
    if (peer !== undefined && passes) await peer.sendSnapshot(snapshot);
    else if (!this.#closed) {
      this.#context.lost(message.to);
      this.#context.raft.reportSnapshot(message.to, false);
    }
  }

  #addRemote(id: bigint, texts: readonly string[]): void {
    const context = this.#context;
    if (this.#closed || this.#peers.has(id) || this.#remotes.has(id) || this.#remotes.size >= remotesMax) return;
    if (id === context.localId || id === 0n || context.raft.isIdRemoved(id)) return;
    const urls = parsePeerUrls(texts);
    if (!urls.ok) return;
    this.#remotes.set(id, new Pipeline(context, id, new UrlPicker(urls.value), new PeerStatus(context, id)));
    context.logger.info('added new remote peer', {
      'local-member-id': formatId(context.localId),
      'remote-peer-id': formatId(id),
      'remote-peer-urls': urls.value,
    });
  }

  /** Ends all streams in order and cancels all timers. Resolves when every connection of the transport is closed. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#incoming.close();
    this.#losses.close();
    this.#enforcer.close();
    for (const remote of this.#remotes.values()) remote.close();
    const peers = [...this.#peers.values()].map((peer) => peer.close());
    this.#remotes.clear();
    this.#peers.clear();
    await Promise.all([...peers, ...this.#leaving]);
    this.#context.requester.close();
  }
}
