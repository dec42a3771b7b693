/** Finds a server that already listens where a test would look for one of its members. Sends no request. */
import { answers } from '../../../../base/system/bind.ts';
import type { MemberEndpoint } from '../../../../etcd/member-endpoint.ts';
import { mayListen } from '../../../../supervisor/control/client.ts';
import { listenUrlsOf } from '../../../../supervisor/etcd/members.ts';
import { holderText } from '../../../../supervisor/ports/holder.ts';
import { busyUrls } from '../../../../supervisor/ports/preflight.ts';
import { type EtcdCall, etcdOptionOf } from '../../../etcd/process-endpoint.ts';

/** Resolves to an error for each port in use that the etcd takes from its flags, variables or config file. */
export async function busyListenPorts(call: EtcdCall): Promise<readonly string[]> {
  return busyUrls(listenUrlsOf(call.command, call.env, await etcdOptionOf(call)));
}

/** Resolves to an error if a server listens at the `HOST:PORT` of a proxy. The test's etcdctl would take it for that proxy. */
export async function busyProxyPort(address: string): Promise<readonly string[]> {
  const [, host = '', port = ''] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  if (!(await answers(host === '' ? '127.0.0.1' : host, Number(port)))) return [];
  return [
    `port ${port} of --listen-addr is in use${holderText(Number(port))}: stop that process, or choose another port`,
  ];
}

/** Resolves to an error if the endpoint accepts a connection, and otherwise to null. */
export async function liveEndpointProblem({ url, socket }: MemberEndpoint): Promise<string | null> {
  const problem = (holder: string): string =>
    `its endpoint ${url} is already in use${holder}, and the test would take that server for its member: ` +
    'stop the server, or choose another port. To use an etcd outside the run, declare it under services, ' +
    'or give chaos run --endpoints';
  if (socket !== null) return (await mayListen(socket)) ? problem('') : null;
  if (!URL.canParse(url)) return null;

  const { hostname, port: written, protocol } = new URL(url);
  const port = Number(written || (protocol === 'https:' ? 443 : 80));
  return (await answers(hostname.replace(/^\[|\]$/g, ''), port)) ? problem(holderText(port)) : null;
}
