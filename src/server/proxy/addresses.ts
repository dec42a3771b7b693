/** Where a proxy listens, and which members it passes its clients on to. */
import { lookup } from 'node:dns/promises';
import { goQuote } from '../../base/go/quote.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { parseEndpoint } from '../../etcd/client/endpoint.ts';
import type { SocketAddress } from '../../etcd/client/socket.ts';
import { discoverServers, type SrvServer } from '../../etcd/client/srv.ts';
import { type EtcdUrl, parseUrl } from '../config/urls.ts';
import type { Logger } from '../log/logger.ts';
import type { CommonFlags } from './commands.ts';

export type ProxiedMember = Pick<SrvServer, 'url' | 'priority' | 'weight'>;

export interface ProxyAddresses {
  readonly listenUrl: EtcdUrl;
  /** At least one. */
  readonly members: readonly ProxiedMember[];
}

/** Checks the addresses in the flags, and asks DNS for the members if the flags say so. */
export async function proxyAddresses(flags: CommonFlags, logger: Logger): Promise<Result<ProxyAddresses, string>> {
  const listenAddr = flags['listen-addr'];
  const listenUrl = parseUrl(`http://${listenAddr.replace(/^:/, '0.0.0.0:')}`);
  if (!listenUrl.ok || !/:\d{1,5}$/.test(listenAddr) || listenUrl.value.port > 65_535)
    return err(`failed to validate listen address: ${listenAddr} (--listen-addr takes host:port)`);
  const found = flags['discovery-srv'] === '' ? ok([]) : await discoveredMembers(flags, logger);
  if (!found.ok) return found;
  const members =
    found.value.length > 0 ? found.value : flags.endpoints.map((url) => ({ url: url.trim(), priority: 0, weight: 0 }));
  if (members.length === 0) return err('no endpoints found');
  for (const { url } of members) {
    const { address } = parseEndpoint(url);
    if ('fault' in address) return err(`error parsing endpoint ${goQuote(url)}: ${address.fault}`);
    if (await leadsTo(address, listenUrl.value))
      return err(`SRV or endpoint (${url}) should not resolve to the proxy's listen addr (${listenAddr})`);
  }
  return ok({ listenUrl: listenUrl.value, members });
}

async function discoveredMembers(flags: CommonFlags, logger: Logger): Promise<Result<readonly SrvServer[], string>> {
  const domain = flags['discovery-srv'];
  const found = await discoverServers('etcd-client', { domain, srvName: flags['discovery-srv-name'] });
  if (!found.ok) return found;
  const fields = (servers: readonly SrvServer[]) => ({
    'srv-server': domain,
    endpoints: servers.map(({ url }) => url),
  });
  logger.info('discovered cluster from SRV', fields(found.value));
  const used = found.value.filter(({ scheme }) => scheme === 'https' || flags['insecure-discovery']);
  if (used.length < found.value.length) {
    const error = 'endpoints without TLS need --insecure-discovery';
    logger.warn('failed to validate discovered endpoints', { ...fields(used), error });
  }
  return ok(used);
}

/** Returns whether a connection to the address would come back to the proxy itself, without end. */
async function leadsTo(address: SocketAddress, listenUrl: EtcdUrl): Promise<boolean> {
  if (!('host' in address) || address.port !== listenUrl.port) return false;
  const resolved = async (host: string) =>
    (await lookup(host, { all: true }).catch(() => [])).map((one) => one.address);
  const isEverywhere = listenUrl.host === '0.0.0.0' || listenUrl.host === '::';
  const own = await resolved(isEverywhere ? 'localhost' : listenUrl.host);
  return (await resolved(address.host)).some((one) => own.includes(one));
}
