/**
 * Says which ports a check names, and why a test must not reach the development copy of one of its own entries. Pure.
 *
 * Example: `start` runs `web` on port 5000, and the test runs it on 7300. A probe of port 5000 passes while the test's
 * `web` is dead.
 */
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { expanded } from '../../../supervisor/etcd/endpoint.ts';
import type { ProcessSpec } from '../../../supervisor/process/spec.ts';
import type { Check } from '../../../supervisor/ready/check.ts';
import { localAddressesOf } from '../../../supervisor/ready/checked-addresses.ts';
import { isLocalhost } from '../../../supervisor/services/connection-string.ts';
import { portVariablesOf } from '../../addresses/variables.ts';

/** A port on which `start` runs the same entry as the test. */
export interface CopyPort {
  readonly port: number;
  /** The process id of that `start`. */
  readonly pid: number;
  /** The test's own process. */
  readonly spec: Pick<ProcessSpec, 'name' | 'entry' | 'endpoint' | 'port'>;
}

/** A number after a local host, or after a flag or variable for a port. Any other number may be a timeout, such as 5000. */
const portInCommand =
  /(?:(?:localhost|127(?:\.\d+){3}|0\.0\.0\.0|::1\]?|\btcp)[\s:/]+|(?:^|[\s"'=]):|\s-p\s*|port["']?[\s:=]*)["']?(\d{2,5})\b(?!\.\d)/gi;

/** Returns the ports of this machine that a check names. `env` expands the variables of a command. */
export function portsNamedBy(check: Check, env: EnvironmentVariables): readonly number[] {
  if (check.type === 'exec') return [...expanded(check.command, env).matchAll(portInCommand)].map(([, n]) => Number(n));
  if (check.type === 'port')
    return isLocalhost(check.host ?? 'localhost') || /^127\./.test(check.host ?? '') ? [check.port] : [];
  return localAddressesOf(check.url).map(({ port }) => port);
}

export function readyCheckRefusal({ port, pid, spec }: CopyPort): string {
  return [
    `${spec.entry}: its ready check names port ${port}, on which clusterctl start (process ${pid}) runs ${spec.entry}, so the development server would pass it`,
    '  Stop development first, or let both the command and its check use $PORT.',
  ].join('\n');
}

/** `caller` is a process, or a check of a scenario. `variables` are those of the caller that hold the address. */
export function reachedText(caller: string, copy: CopyPort, variables: readonly string[] = []): string {
  const source = variables.length === 0 ? '' : ` (${variables.join(', ')})`;
  return `${caller} reaches ${describe(copy, source)}: ${remedy(copy)}`;
}

/** For a process that has not been seen to connect. Short connections are missed. */
export function addressedText(caller: string, copy: CopyPort, variables: readonly string[]): string {
  return `${caller} may reach ${describe(copy, ` (${variables.join(', ')})`)}: ${remedy(copy)}`;
}

function describe({ port, pid, spec }: CopyPort, source: string): string {
  return `localhost:${port}${source}, which is ${spec.entry} of clusterctl start (process ${pid}), and not that of the test`;
}

function remedy({ spec }: CopyPort): string {
  const variable = spec.endpoint === null ? portVariablesOf(spec).at(-1) : 'CLUSTERCTL_ENDPOINTS';
  return `use $${variable}, stop development first, or declare the address as a service`;
}

/** `holder` says who runs the same command, as a clause. */
export function stopRefusal(entry: string, holder: string): string {
  return [
    `${entry}: its stop command may stop the development server, because ${holder}`,
    '  Stop development first, or pass $PORT or $CLUSTERCTL_STATE_DIR to the stop command, so that it ends only the server of its own run.',
  ].join('\n');
}
