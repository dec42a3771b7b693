/**
 * The traffic with the other members. Their requests may arrive before this member has started, and have to wait then. The peer port
 * therefore exists from the beginning, and the transport for Raft's messages joins it once there is a member.
 */
import type { Duplex } from 'node:stream';
import { nodeClock } from '../base/node-ports.ts';
import type { EtcdConfig } from './config/config.ts';
import { versionJson } from './gateway/http.ts';
import { type Listeners, serveListeners } from './listeners.ts';
import type { Logger } from './log/logger.ts';
import type { LocalMember } from './member/member.ts';
import { peerMetrics } from './metric-hooks.ts';
import type { TlsSource } from './peer/agent.ts';
import { EarlyRequests } from './peer/early-requests.ts';
import type { Invitations } from './peer/invitations.ts';
import { createPeerPort, type PeerPort } from './peer/peer-port.ts';
import { peerRoutes } from './peer/questions/routes.ts';
import { PeerTransport } from './peer/transport.ts';
import type { ServerContext } from './server-context.ts';
import type { MemberTls } from './tls/open.ts';

const minClusterVersion = '3.0.0';

export class PeerTraffic {
  readonly #logger: Logger;
  readonly #early: EarlyRequests;
  readonly #port: PeerPort;
  readonly #listeners: Listeners;
  #transport: PeerTransport | null = null;
  #closing: Promise<void> | null = null;

  /** A founder of a cluster cannot know yet who belongs to it: see EarlyRequests. */
  constructor(config: EtcdConfig, isFounder: boolean, logger: Logger, listeners: Listeners) {
    this.#listeners = listeners;
    this.#logger = logger.at('serve-peers.ts');
    this.#early = new EarlyRequests({ clock: nodeClock, isFounder });
    this.#port = createPeerPort({
      handler: this.#early.handler,
      headersTimeoutMs: Math.ceil(config.raftReadTimeoutMs),
    });
  }

  get invitations(): Invitations {
    return this.#early.invitations;
  }

  /** Accepts connections. Until `serve` is called, requests wait or are refused, whatever makes more sense for them. */
  accept(tls: MemberTls | null): void {
    const accept = (connection: Duplex) => this.#port.accept(connection);
    serveListeners(this.#listeners.peer, { side: 'peer', protocols: ['http/1.1'], accept }, tls);
  }

  /** Creates the transport of a starting member. `removed` is called when the cluster turns out to have removed the member. */
  connect(context: ServerContext, member: LocalMember, tls: TlsSource | undefined, removed: () => void): PeerTransport {
    const { config, logger, metrics, clock, admin } = context;
    const serverVersion = config.release.version;
    const transport = new PeerTransport({
      localId: member.memberId,
      clusterId: member.clusterId,
      serverVersion,
      minClusterVersion,
      localPeerUrls: () => config.advertisePeerUrls.map((url) => url.text),
      raft: {
        process: (message) => {
          admin?.messages.received(message);
          member.step(message);
        },
        isIdRemoved: (id) => member.membership.isRemoved(id),
        hasNeverRun: (id) => member.membership.member(id)?.clientUrls.length === 0,
        isAwaited: (entry) => member.isAwaited(entry),
        reportUnreachable: (id) => member.reportUnreachable(id),
        reportSnapshot: (id, success) => member.reportSnapshot(id, success),
        removedFromCluster: removed,
        peerProcessGone: (id) => member.peerProcessGone(id),
        peerConnected: () => member.peerConnected(),
      },
      clock,
      logger: logger.at('peer/transport.ts'),
      versionJson: () => versionJson(member, serverVersion),
      membersJson: () => member.membership.json(),
      metrics: peerMetrics(metrics.etcd),
      tls,
      dialling: config.peerDialling,
      shortcuts: config.shortcuts,
      timeouts: { readMs: config.raftReadTimeoutMs, writeMs: config.raftWriteTimeoutMs },
      fallback: peerRoutes(member),
      snapshots: { save: (message, database) => member.receiveSnapshot(message, database) },
      ...(admin !== null && { faults: admin.linkFaults, onSent: admin.messages.sent }),
    });
    admin?.attach(member, transport);
    this.#transport = transport;
    return transport;
  }

  /** Serves all requests from now on, starting with those that wait. Has no effect if the member never connected to its peers. */
  serve(): void {
    if (this.#transport === null) return;
    for (const { address } of this.#listeners.peer) this.#logger.info('serving peer traffic', { address });
    this.#early.serve(this.#transport.handler);
  }

  /** Closes all connections in both directions. Safe to call more than once. */
  close(): Promise<void> {
    this.#closing ??= this.#closeAll();
    return this.#closing;
  }

  async #closeAll(): Promise<void> {
    this.#early.close();
    // The port goes before the transport, so that the peers see their connections break instead of end.
    await this.#port.close();
    if (this.#transport === null) return;
    await this.#transport.close();
    for (const { address } of this.#listeners.peer) this.#logger.info('stopped serving peer traffic', { address });
  }
}
