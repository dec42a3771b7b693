/** Finds the local addresses at which a ready check expects its own process to listen. Pure. */

import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { expand } from '../../base/shell/expand.ts';
import type { Address } from '../participant.ts';
import type { ProcessSpec } from '../process/spec.ts';
import { isEventCheck } from './check.ts';

export type CheckedSpec = Pick<ProcessSpec, 'ready' | 'command' | 'env' | 'readyEnv' | 'host' | 'port' | 'ports'>;

const loopbackHosts = ['127.0.0.1', '::1'];

/** Hosts are IP addresses. The ports of an etcd are left out, because it does not start while they are in use. */
export function checkedAddresses(spec: CheckedSpec): readonly Address[] {
  const { ready, command } = spec;
  const onLoopback = (port: number) => ownAddresses(spec, port);
  if (isEventCheck(ready) || ready.type === 'etcd') return [];
  const env = { ...spec.env, ...spec.readyEnv };
  const own = assignedPorts(spec);
  // A check may go through another process of the run, such as a reverse proxy.
  const isOfOtherProcess = (port: number) =>
    !own.includes(port) &&
    Object.entries(env).some(([name, value]) => name.startsWith('CLUSTERCTL_PORT_') && value === String(port));
  if (ready.type === 'port') return isOfOtherProcess(ready.port) ? [] : onLoopback(ready.port);
  if (ready.type === 'http') {
    const urls = ready.otherUrl === undefined ? [ready.url] : [ready.url, ready.otherUrl];
    return urls.flatMap(localAddressesOf).filter(({ port }) => !isOfOtherProcess(port));
  }
  const inCheck = portsIn(ready.command, env);
  const inCommand = portsIn(command, env);
  const shared = inCheck.filter((port) => inCommand.includes(port) && !isOfOtherProcess(port));
  const used = own.filter((port) => inCheck.includes(port) || inCommand.includes(port));
  // A client such as `worker --db 5432` may wait for its server with `pg_isready -p 5432`.
  const served = shared.filter((port) => new RegExp(`(?:^|\\s)(?:-p|-*port)[ =]?${port}\\b`, 'i').test(command));
  return [...new Set([...used, ...served])].flatMap(onLoopback);
}

/** Returns the local addresses of the server that a process stands for: those of its ready check, its setting `port` and its etcd. */
export function serverAddresses(
  spec: CheckedSpec & Pick<ProcessSpec, 'isPortDeclared' | 'endpoint'>,
): readonly Address[] {
  const { port, isPortDeclared, endpoint } = spec;
  return [
    ...checkedAddresses(spec),
    ...(isPortDeclared && port !== null ? ownAddresses(spec, port) : []),
    ...(endpoint === null ? [] : localAddressesOf(endpoint.url)),
  ];
}

function ownAddresses(spec: Pick<ProcessSpec, 'host'>, port: number): readonly Address[] {
  return (spec.host === undefined ? loopbackHosts : [spec.host]).map((host) => ({ host, port }));
}

/** Returns PORT and the named ports. */
export function assignedPorts({ port, ports = {} }: Pick<ProcessSpec, 'port' | 'ports'>): readonly number[] {
  return [...(port === null ? [] : [port]), ...Object.values(ports)];
}

/** Returns the numbers in a shell command that could be unprivileged ports, including those in its variables. */
export function portsIn(command: string, env: EnvironmentVariables): readonly number[] {
  return (
    expand(command, (name) => env[name])
      .match(/(?<!\d)\d{4,5}\b/g)
      ?.map(Number) ?? []
  );
}

/** Returns the loopback addresses that a URL stands for. Empty if it names another host. */
export function localAddressesOf(url: string): readonly Address[] {
  if (!URL.canParse(url)) return [];
  const parsed = new URL(url);
  const port = Number(parsed.port || (parsed.protocol === 'https:' ? 443 : 80));
  const name = parsed.hostname.replace(/^\[|\]$/g, '');
  if (/(?:^|\.)localhost$|^0\.0\.0\.0$/.test(name)) return loopbackHosts.map((host) => ({ host, port }));
  return /^127\.[\d.]+$|^::1$/.test(name) ? [{ host: name, port }] : [];
}
