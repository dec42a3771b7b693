/** Finds the members of a cluster in the SRV records of a domain, for --discovery-srv. */
import { resolveSrv } from 'node:dns/promises';
import { errnoCode } from '../../base/go/errno.ts';
import { err, ok, type Result } from '../../base/result.ts';

/** The records of a domain. `srvName` distinguishes its clusters, and may be empty. */
export interface SrvQuestion {
  readonly domain: string;
  readonly srvName: string;
}

export interface SrvServer {
  readonly scheme: 'http' | 'https';
  readonly host: string;
  readonly port: number;
  readonly url: string;
  /** Servers with a higher number are used only if those with a lower one are down. */
  readonly priority: number;
  /** The share of connections among the servers of one priority. */
  readonly weight: number;
}

/** Resolves to the servers for clients, or for peers; those with TLS come first. It fails only if neither kind has records. */
export async function discoverServers(
  service: 'etcd-client' | 'etcd-server',
  { domain, srvName }: SrvQuestion,
  resolve = resolveSrv,
): Promise<Result<readonly SrvServer[], string>> {
  const end = `${srvName === '' ? '' : `-${srvName}`}._tcp.${domain}`;
  const answers = await Promise.all([
    lookUp('https', `_${service}-ssl${end}`, resolve),
    lookUp('http', `_${service}${end}`, resolve),
  ]);
  const errors = answers.flatMap((answer) => (answer.ok ? [] : [answer.error]));
  if (errors.length === answers.length) return err(`dns lookup errors: ${errors.join(' and ')}`);
  return ok(answers.flatMap((answer) => (answer.ok ? answer.value : [])));
}

async function lookUp(
  scheme: SrvServer['scheme'],
  name: string,
  resolve: typeof resolveSrv,
): Promise<Result<readonly SrvServer[], string>> {
  try {
    const records = (await resolve(name)).sort((a, b) => a.priority - b.priority);
    return ok(
      records.map(({ name: host, ...rest }) => ({ ...rest, scheme, host, url: `${scheme}://${host}:${rest.port}` })),
    );
  } catch (error) {
    const code = errnoCode(error);
    return err(`lookup ${name}: ${code === 'ENOTFOUND' || code === 'ENODATA' ? 'no such host' : code}`);
  }
}
