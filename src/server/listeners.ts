/**
 * The addresses that a member listens on. As in etcd, they are claimed first: a port in use is the most common mistake, and it is reported
 * before anything is written. One address may serve both plain and TLS connections; their first byte tells them apart.
 */
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { invariant } from '../base/assert.ts';
import { err, ok, type Result } from '../base/result.ts';
import { ClaimedPort } from './claimed-port.ts';
import type { EtcdConfig } from './config/config.ts';
import { canReusePort } from './config/support.ts';
import { type EtcdUrl, isSecure } from './config/urls.ts';
import { clientConnectionsMax, descriptorLimit, peerConnectionsMax } from './descriptors.ts';
import type { Logger } from './log/logger.ts';
import type { MemberTls } from './tls/open.ts';

export interface Listener {
  readonly address: string;
  readonly plain: boolean;
  readonly secure: boolean;
  readonly port: ClaimedPort;
}

export interface Listeners {
  readonly peer: readonly Listener[];
  readonly client: readonly Listener[];
  readonly clientHttp: readonly Listener[];
  readonly metrics: readonly Listener[];
}

/** Listens on all addresses. `opened` gets each port at once, so that the caller can close it. Errors have Go's wording. */
export async function claimListeners(
  config: EtcdConfig,
  logger: Logger,
  opened: (port: ClaimedPort) => void,
): Promise<Result<Listeners, string>> {
  const claim = async (
    urls: readonly EtcdUrl[],
    connectionsMax = Number.POSITIVE_INFINITY,
  ): Promise<Result<readonly Listener[], string>> => {
    const listeners: Listener[] = [];
    for (const address of new Set(urls.map((url) => url.address))) {
      const served = urls.filter((url) => url.address === address);
      const [url] = served;
      if (url === undefined) continue;
      const port = await ClaimedPort.claim(url, { connectionsMax, reusePort: config.socketReusePort && canReusePort });
      if (!port.ok) return port;
      opened(port.value);
      const secure = served.some(isSecure);
      listeners.push({ address, secure, plain: !served.every(isSecure), port: port.value });
    }
    return ok(listeners);
  };
  if (config.socketReuseAddress || config.socketReusePort)
    logger.info('configuring socket options', {
      'reuse-address': config.socketReuseAddress,
      'reuse-port': config.socketReusePort,
    });
  logger.info('configuring peer listeners', { 'listen-peer-urls': config.listenPeerUrls.map(({ text }) => text) });
  const peer = await claim(
    config.listenPeerUrls,
    Math.ceil(peerConnectionsMax / Math.max(1, config.listenPeerUrls.length)),
  );
  if (!peer.ok) return peer;
  // With port 0, each listener gets a port of its own.
  const shared = config.listenClientHttpUrls.find(
    ({ address }) => !address.endsWith(':0') && config.listenClientUrls.some((url) => url.address === address),
  );
  if (shared !== undefined)
    return err(`cannot bind both --listen-client-urls and --listen-client-http-urls on the same url ${shared.text}`);
  logger.info('configuring client listeners', {
    'listen-client-urls': config.listenClientUrls.map(({ text }) => text),
  });
  const connectionsMax = clientConnectionsMax(
    descriptorLimit(),
    config.listenClientUrls.length + config.listenClientHttpUrls.length,
  );
  if (!connectionsMax.ok) return connectionsMax;
  const client = await claim(config.listenClientUrls, connectionsMax.value);
  if (!client.ok) return client;
  const clientHttp = await claim(config.listenClientHttpUrls, connectionsMax.value);
  if (!clientHttp.ok) return clientHttp;
  const metrics = await claim(config.listenMetricsUrls);
  if (!metrics.ok) return metrics;
  return ok({ peer: peer.value, client: client.value, clientHttp: clientHttp.value, metrics: metrics.value });
}

/** The first byte of a TLS handshake record; no method of HTTP begins with it. */
const handshakeRecord = 0x16;

/** How long a client may take to send its first byte, on an address that serves both plain and TLS connections. */
const firstByteTimeoutMs = 120_000;

/** The server that gets the connections of one kind of listener. */
export interface Acceptor {
  readonly side: 'client' | 'peer';
  /** The protocols to offer over TLS, most preferred first. */
  readonly protocols: readonly string[];
  /** Becomes the owner of the connection. */
  accept(connection: Duplex): void;
}

/**
 * Starts to pass the listeners' connections to their server. gRPC clients offer only "h2"; a client that also offers HTTP/1.1 is answered
 * in HTTP/1.1.
 */
export function serveListeners(
  listeners: readonly Listener[],
  acceptor: Acceptor,
  tls: Pick<MemberTls, 'gate'> | null,
): void {
  const accept = (socket: Duplex) => acceptor.accept(socket);
  const gate = tls?.gate(acceptor.side, acceptor.protocols, accept) ?? null;
  for (const { address, port, plain, secure } of listeners) {
    if (!secure) {
      port.serve(accept);
      continue;
    }
    invariant(gate !== null, `there is a certificate for ${address}: openMemberTls has checked it`);
    if (!plain) port.serve((socket) => gate.accept(socket));
    else port.serve((socket) => sniff(socket, accept, (secured) => gate.accept(secured)));
  }
}

function sniff(socket: Socket, plain: (socket: Socket) => void, secure: (socket: Socket) => void): void {
  const fail = () => socket.destroy();
  socket.once('error', fail);
  socket.once('end', fail);
  socket.setTimeout(firstByteTimeoutMs, fail);
  socket.once('data', (chunk: Buffer) => {
    socket.setTimeout(0);
    socket.off('timeout', fail);
    socket.off('error', fail);
    socket.off('end', fail);
    socket.pause();
    socket.unshift(chunk);
    if (chunk[0] === handshakeRecord) {
      // TLS itself takes the bytes that were read from the socket, as long as the socket is not flowing.
      secure(socket);
      return;
    }
    plain(socket);
    socket.resume();
  });
}
