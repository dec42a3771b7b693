/** Finds the endpoints of a cluster in DNS, for --discovery-srv. */
import { resolveSrv } from 'node:dns/promises';
import { errnoCode } from '../../../base/go/errno.ts';

/** Asks DNS for the SRV records of a service. */
type Resolve = typeof resolveSrv;

/** Resolves to the endpoints that the SRV records of a domain name. `suffix` distinguishes clusters of the same domain. */
export async function discoveredEndpoints(
  domain: string,
  suffix: string,
  resolve: Resolve = resolveSrv,
): Promise<readonly string[]> {
  const end = suffix === '' ? '' : `-${suffix}`;
  const answers = await Promise.allSettled([
    lookUp('https', `_etcd-client-ssl${end}._tcp.${domain}`, resolve),
    lookUp('http', `_etcd-client${end}._tcp.${domain}`, resolve),
  ]);
  const found = answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []));
  const errors = answers.flatMap((answer) => (answer.status === 'rejected' ? [String(answer.reason.message)] : []));
  if (errors.length === answers.length) throw new Error(`dns lookup errors: ${errors.join(' and ')}`);
  return found;
}

async function lookUp(scheme: string, service: string, resolve: Resolve): Promise<readonly string[]> {
  const records = await resolve(service).catch((error: unknown) => {
    const code = errnoCode(error);
    throw new Error(`lookup ${service}: ${code === 'ENOTFOUND' || code === 'ENODATA' ? 'no such host' : code}`);
  });
  return records.sort((a, b) => a.priority - b.priority).map(({ name, port }) => `${scheme}://${name}:${port}`);
}
