/** Finds the other founders of a cluster for a member that has no data yet: in DNS, or at a v3 discovery service. */
import { lookup } from 'node:dns/promises';
import { goQuote } from '../../base/go/quote.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { discoverServers } from '../../etcd/client/srv.ts';
import type { EtcdConfig } from '../config/config.ts';
import type { Logger } from '../log/logger.ts';
import { meetFounders } from './service.ts';

/** Resolves to the settings with which the member would have been started without discovery. Errors have etcd's words. */
export async function discoverCluster(config: EtcdConfig, root: Logger): Promise<Result<EtcdConfig, string>> {
  const logger = root.at('discovery/discover.ts');
  const { srvDomain, token } = config.discovery;
  if (srvDomain !== '') {
    const found = await membersInDns(config, logger);
    if (!found.ok) return err(`error setting up initial cluster: ${found.error}`);
    // Whoever can forge the records could name any host with a public certificate. So without an authority of their own, peers need one for the domain.
    const serverName = config.tls.peer.trustedCaFile === '' ? srvDomain : null;
    return ok({ ...config, initialCluster: found.value, peerDialling: { ...config.peerDialling, serverName } });
  }
  if (config.initialClusterState === 'existing')
    return err('--discovery-token only founds a cluster: to join one that runs, list its members in --initial-cluster');
  logger.info('Bootstrapping cluster using v3 discovery.');
  const met = await meetFounders(config, logger.at('discovery/service.ts'));
  if (!met.ok) return err(`failed to join discovery cluster (${met.error})`);
  return ok({ ...config, initialCluster: met.value, initialClusterToken: token });
}

/** Resolves to a value for --initial-cluster. Records have no names, so the others get numbers until they have told theirs. */
async function membersInDns(
  { name, discovery, advertisePeerUrls }: EtcdConfig,
  logger: Logger,
): Promise<Result<string, string>> {
  const servers = await discoverServers('etcd-server', { domain: discovery.srvDomain, srvName: discovery.srvName });
  if (!servers.ok) return servers;
  const own = await Promise.all(
    advertisePeerUrls.map(async (url) => ({ url, addresses: await addressesOf(url.host) })),
  );
  const entries: string[] = [];
  let isListed = false;
  for (const { scheme, host, port, url } of servers.value) {
    // A founder that left out a name which does not resolve yet would found another cluster than the rest.
    const addresses = await addressesOf(host);
    const same = own.find(
      (one) => one.url.port === port && one.addresses.some((address) => addresses.includes(address)),
    );
    if (same !== undefined && same.url.scheme !== scheme) {
      const error = `bootstrap at ${url} from DNS has scheme mismatch with expected peer ${same.url.text}`;
      logger.warn('failed to resolve during SRV discovery', { error });
      continue;
    }
    isListed ||= same !== undefined;
    const other = name === `${entries.length}` ? `${name}'` : entries.length;
    entries.push(`${same === undefined ? other : name}=${url}`);
  }
  for (const node of entries) logger.info('got bootstrap from DNS for etcd-server', { node });
  return isListed ? ok(entries.join(',')) : err(`cannot find local etcd member ${goQuote(name)} in SRV records`);
}

/** A name that does not resolve is equal only to itself. */
async function addressesOf(host: string): Promise<readonly string[]> {
  const found = await lookup(host, { all: true }).catch(() => []);
  return [host, ...found.map(({ address }) => address)];
}
