/** The variables that tell a command of the user where one process is. Pure. */
import { variablePart } from '../config/ports.ts';
import { defaultHost } from '../ready/setting.ts';
import type { ProcessSpec } from './spec.ts';

/** Returns PREFIX, PREFIX_HOST, PREFIX_PORT, and PREFIX_PORT_NAME for each named port. The port of an etcd is that of its clients. */
export function addressVariables(
  prefix: string,
  { name, host, port, ports = {}, endpoint }: Pick<ProcessSpec, 'name' | 'host' | 'port' | 'ports' | 'endpoint'>,
): Readonly<Record<string, string>> {
  const [, main = port] = /:(\d+)\/?$/.exec(endpoint?.url ?? '') ?? [];
  const named = Object.entries(ports).map(([key, value]) => [`${prefix}_PORT_${variablePart(key)}`, String(value)]);
  return {
    [prefix]: name,
    [`${prefix}_HOST`]: host ?? defaultHost,
    ...(main !== null && { [`${prefix}_PORT`]: String(main) }),
    ...Object.fromEntries(named),
  };
}
