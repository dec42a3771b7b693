/** `etcd gateway`: joins each connection of a client to one member. It reads nothing, so TLS and HTTP pass through as well. */
import type { Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { nodeClock, nodeRandom } from '../../base/node-ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { parseEndpoint } from '../../etcd/client/endpoint.ts';
import { openSocket, textOf } from '../../etcd/client/socket.ts';
import { tlsSettingsOf } from '../../etcd/client/tls-flags.ts';
import { ClaimedPort } from '../claimed-port.ts';
import type { Logger } from '../log/logger.ts';
import { type ProxiedMember, proxyAddresses } from './addresses.ts';
import { Balancer } from './balancer.ts';
import type { GatewayFlags } from './commands.ts';

/** A member that has not accepted a connection after this time counts as down. */
const dialTimeoutMs = 5_000;

/** Resolves when the gateway listens. It serves until the process ends. */
export async function startGateway(flags: GatewayFlags, root: Logger): Promise<Result<void, string>> {
  const logger = root.at('proxy/gateway.ts');
  const cacert = flags['trusted-ca-file'];
  const readable = tlsSettingsOf({ cert: '', key: '', cacert, serverName: '', isPlain: true, isVerified: true });
  if (!readable.ok) return readable;
  const addresses = await proxyAddresses(flags, logger);
  if (!addresses.ok) return addresses;
  const { listenUrl, members } = addresses.value;
  const port = await ClaimedPort.claim(listenUrl);
  if (!port.ok) return port;
  const balancer = new Balancer(members, nodeRandom);
  const interval = flags['retry-delay'];

  /** Resolves to a connection to a member, or to null if none can be reached. */
  const reach = async (): Promise<Socket | null> => {
    const tried = new Set<ProxiedMember>();
    for (;;) {
      const member = balancer.choose(tried, nodeClock.monotonicMs());
      if (member === null) return null;
      tried.add(member);
      const address = hostOf(member);
      const dialled = await dial(member);
      if (dialled.ok) {
        if (balancer.takeBack(member)) logger.info('activated', { address });
        return dialled.value;
      }
      balancer.leaveOut(member, nodeClock.monotonicMs() + interval.ms);
      logger.warn('deactivated endpoint', { address, interval, error: dialled.error });
    }
  };
  port.value.serve((client) => void join(client, reach()));
  logger.info('ready to proxy client requests', { endpoints: members.map(hostOf) });
  return ok(undefined);
}

function hostOf({ url }: ProxiedMember): string {
  return url.replace(/^https?:\/\//, '');
}

function dial({ url }: ProxiedMember): Promise<Result<Socket, string>> {
  const socket = openSocket({ address: parseEndpoint(url).address, tls: null }, 'h2');
  return new Promise((resolve) => {
    socket.setTimeout(dialTimeoutMs, () => socket.destroy(new Error('i/o timeout')));
    socket.on('error', (error) => resolve(err(textOf(error))));
    socket.once('connect', () => resolve(ok(socket.setTimeout(0).setNoDelay().setKeepAlive(true, 30_000))));
  });
}

/** Passes bytes both ways. When one side has gone, the other gets what is still on its way, and is closed. */
async function join(client: Socket, reaching: Promise<Socket | null>): Promise<void> {
  client.on('error', () => {}); // `close` follows
  const sentEarly = client.pipe(new PassThrough());
  const member = await reaching;
  if (member === null || client.destroyed) {
    member?.destroy();
    client.destroy();
    return;
  }
  sentEarly.pipe(member).pipe(client);
  client.once('close', () => member.destroySoon());
  member.once('close', () => client.destroySoon());
}
