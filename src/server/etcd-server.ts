/**
 * The member as a server. `open` lists the steps of a start, and beside each what undoes it. A stop, or a start that fails halfway, undoes
 * them in the opposite order.
 */

import { microtask, nodeClock, nodeRandom } from '../base/node-ports.ts';
import { err, ok, type Result } from '../base/result.ts';
import { adminSocketVariable } from '../etcd/admin-protocol.ts';
import type { Admin } from './admin/admin.ts';
import type { TokenProvider } from './auth/token-provider.ts';
import { formatId } from './cluster/ids.ts';
import type { EtcdConfig } from './config/config.ts';
import { addressFields } from './config/describe.ts';
import { gateEnabled, gateStates } from './config/feature-gates.ts';
import { diskOf, hasLog, lockData, openData, openDatabase } from './data-directory.ts';
import { unfounded } from './gateway/health.ts';
import { claimListeners, type Listeners } from './listeners.ts';
import type { Logger } from './log/logger.ts';
import { openTokens } from './login/open.ts';
import { LocalMember } from './member/member.ts';
import type { Peers } from './member/peers.ts';
import type { MemberPorts } from './member/ports.ts';
import { measureMember, memberMetrics } from './metric-hooks.ts';
import { createMetrics } from './metrics/scrape.ts';
import { networkPeers } from './peer/network-peers.ts';
import { type ServedClients, serveClients, serveMetrics } from './serve-clients.ts';
import { PeerTraffic } from './serve-peers.ts';
import type { HostProcess, ServerContext } from './server-context.ts';
import { needsTls, openTls } from './tls/on-demand.ts';
import type { MemberTls } from './tls/open.ts';

export interface EtcdServer {
  /** Resolves when clients are served, or when the server stops before that. */
  readonly ready: Promise<void>;
  /** Resolves with the reason if the member ends by itself. Never resolves if it is stopped. */
  readonly ended: Promise<EndReason>;
  /** Finishes requests in progress, hands over leadership, and closes the data directory. Safe to call more than once. */
  stop(): Promise<void>;
  /** Stops Raft at once, and closes everything. It is for a member that cannot just exit, because it shares its process. */
  abort(): Promise<void>;
}

export type EndReason =
  /** The cluster removed this member for good. */
  | { readonly type: 'removed' }
  /** The disk failed, so the member can no longer keep any promise. */
  | { readonly type: 'failed'; readonly error: Error };

/** Collects what undoes the steps of the start. */
class Opened {
  readonly #closers: (() => Promise<void>)[] = [];

  add(close: () => Promise<void>): void {
    this.#closers.push(close);
  }

  /** Closes everything, even if something cannot be closed. Rejects with the first error. */
  async close(): Promise<void> {
    const errors: unknown[] = [];
    for (const close of this.#closers.splice(0).reverse()) await close().catch((error) => errors.push(error));
    if (errors.length > 0) throw errors[0];
  }
}

const ownProcess: HostProcess = {
  environment: process.env,
  printError: (text) => void process.stderr.write(text),
};

/**
 * Starts a member, and resolves when it takes part in its cluster. Clients are served once the member has published itself. If the start
 * fails, everything that it opened is closed again, and the error is a text for the log in etcd's words.
 */
export async function startEtcdServer(
  config: EtcdConfig,
  logger: Logger,
  hostProcess = ownProcess,
): Promise<Result<EtcdServer, string>> {
  const opened = new Opened();
  try {
    const server = await open(config, logger.at('etcd-server.ts'), hostProcess, opened);
    if (!server.ok) await opened.close();
    return server;
  } catch (error) {
    await opened.close();
    return err(error instanceof Error ? error.message : String(error));
  }
}

async function open(
  given: EtcdConfig,
  logger: Logger,
  hostProcess: HostProcess,
  opened: Opened,
): Promise<Result<EtcdServer, string>> {
  const claimed = await claim(given, logger, opened);
  if (!claimed.ok) return claimed;
  const { listeners, traffic, tls } = claimed.value;
  const discovered = await withDiscoveredPeers(given, logger);
  if (!discovered.ok) return discovered;
  const config = discovered.value;

  const { release } = config;
  const metrics = createMetrics({ release, mode: config.metrics, features: gateStates(config.featureGates, release) });
  const admin = await openAdmin(config, logger, hostProcess);
  if (admin !== null) opened.add(() => admin.close());
  const clock = admin?.clock ?? nodeClock;
  const context: ServerContext = { hostProcess, config, logger, metrics, clock, admin };

  let end: (reason: EndReason) => void = () => {};
  const ended = new Promise<EndReason>((done) => {
    end = done;
  });
  // Monitoring can see that the process is alive before there is a quorum, or even a member.
  let monitored = unfounded;
  let isMonitored = false;
  const monitor = (): void => {
    if (!isMonitored) opened.add(serveMetrics(context, () => monitored, listeners, tls));
    isMonitored = true;
  };
  const toPeers = tls?.toPeers;
  const removed = () => end({ type: 'removed' });
  const peers = networkPeers({
    clock,
    logger,
    tls: toPeers,
    dialling: config.peerDialling,
    faults: admin?.linkFaults,
    invitations: traffic.invitations,
    waits: (errors) => {
      logger.warn('waiting for other founders of the cluster', { errors });
      monitor();
    },
    aborted: hostProcess.aborted,
    connect: () => traffic.connect(context, member, toPeers, removed),
  });
  opened.add(async () => peers.close());

  const data = await openData(context, peers);
  if (!data.ok) return data;
  opened.add(() => data.value.wal.close());
  opened.add(() => data.value.state.backend.close());

  const tokens = await openTokens(config, clock, logger.at('login/open.ts'));
  if (!tokens.ok) return tokens;
  const member = new LocalMember(config, data.value, memberPorts(context, peers, tokens.value, end));
  opened.add(async () => {
    member.stop();
    // The peers' requests read and change the state.
    await traffic.close();
    await member.closeState();
  });
  measureMember(metrics.registry, metrics.etcd, member);
  if (data.value.restarted && gateEnabled(config.featureGates, 'InitialCorruptCheck')) {
    const checked = await member.checkCorruption();
    if (!checked.ok) {
      logger.error('checkInitialHashKV failed', { error: checked.error });
      return checked;
    }
  }
  hostProcess.aborted?.throwIfAborted();
  await member.start();
  traffic.serve();
  logger.info('now serving peer/client/metrics', {
    'local-member-id': formatId(member.memberId),
    ...addressFields(config),
  });

  monitored = member;
  monitor();

  let stopping: Promise<void> | null = null;
  /** Null until clients are served, which never happens after a stop. */
  let clients: ServedClients | null = null;
  const serving = member.publish().then(() => {
    if (stopping === null) clients = serveClients(context, member, listeners, tls);
  });
  const close = async (): Promise<void> => {
    try {
      member.stop();
      await serving;
      await clients?.close();
    } finally {
      await opened.close();
    }
  };
  const stop = async (): Promise<void> => {
    logger.info('closing etcd server', { name: config.name, 'data-dir': config.dataDir });
    // As in etcd, requests are answered while Raft runs. They would wait for the next leader during a transfer.
    await clients?.drain();
    await member.transferLeadership();
    await close();
    logger.info('closed etcd server', { name: config.name, 'data-dir': config.dataDir });
  };
  return ok({
    ready: serving,
    ended: ended.then((reason) => {
      if (reason.type === 'failed') clients?.abandon();
      return reason;
    }),
    stop: () => {
      stopping ??= stop();
      return stopping;
    },
    abort: () => {
      // A stop that is under way has nothing to wait for after this.
      if (stopping !== null) member.stop();
      stopping ??= close();
      return stopping;
    },
  });
}

interface Claimed {
  readonly listeners: Listeners;
  readonly traffic: PeerTraffic;
  /** Null if the member needs no TLS. */
  readonly tls: MemberTls | null;
}

/** Takes what only one process can have: the addresses and the data directory. Also begins to answer peers. */
async function claim(config: EtcdConfig, logger: Logger, opened: Opened): Promise<Result<Claimed, string>> {
  const isFounder = config.initialClusterState === 'new' && !(await hasLog(config));
  const listeners = await claimListeners(config, logger, (port) => opened.add(() => port.close()));
  if (!listeners.ok) return listeners;
  const traffic = new PeerTraffic(config, isFounder, logger, listeners.value);
  opened.add(() => traffic.close());
  // Other founders wait for an answer. Without TLS they get it before this member has its lock, which takes a process of its own.
  const isPlain = !needsTls(config);
  if (isPlain) traffic.accept(null);
  const lock = await lockData(config);
  if (!lock.ok) return lock;
  opened.add(lock.value);
  const tls = isPlain ? ok(null) : await openTls(config, logger);
  if (!tls.ok) return tls;
  if (!isPlain) traffic.accept(tls.value);
  return ok({ listeners: listeners.value, traffic, tls: tls.value });
}

/** Resolves to the settings with the other founders, if discovery has to find them. Otherwise its code is not even loaded. */
async function withDiscoveredPeers(config: EtcdConfig, logger: Logger): Promise<Result<EtcdConfig, string>> {
  const { srvDomain, token } = config.discovery;
  if (srvDomain === '' && token === '') return ok(config);
  if (!(await hasLog(config))) return (await import('./discovery/discover.ts')).discoverCluster(config, logger);
  if (token !== '') logger.warn('discovery token is ignored since cluster already initialized; valid logs are found');
  return ok(config);
}

/** Returns null unless the environment names an admin socket. Without one, the code for it is not even loaded. */
async function openAdmin(config: EtcdConfig, logger: Logger, { environment }: HostProcess): Promise<Admin | null> {
  const path = environment[adminSocketVariable] ?? '';
  if (path === '') return null;
  const { Admin } = await import('./admin/admin.ts');
  const log = logger.at('admin/admin.ts');
  return Admin.open({
    path,
    name: config.name,
    isUnsynced: config.unsafeNoFsync,
    clock: nodeClock,
    random: nodeRandom,
    logger: log,
  });
}

function memberPorts(
  context: ServerContext,
  peers: Peers,
  tokens: TokenProvider | null,
  end: (reason: EndReason) => void,
): MemberPorts {
  const { logger, metrics, clock, admin } = context;
  return {
    clock,
    random: nodeRandom,
    logger: logger.at('member/member.ts'),
    metrics: memberMetrics(metrics.etcd),
    schedule: (callback) => {
      setImmediate(callback);
    },
    soon: microtask,
    peers,
    failed: (error) => end({ type: 'failed', error }),
    removed: () => end({ type: 'removed' }),
    disk: diskOf(context),
    openDatabase: (path) => openDatabase(context, path),
    ...(tokens !== null && { signedTokens: tokens }),
    ...(admin !== null && { raftChanged: admin.raftChanged }),
  };
}
