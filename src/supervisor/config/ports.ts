/** Works out the ports that `clusterctl.yaml` gives an instance. Pure. */

import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import type { Spec } from '../plan.ts';
import { portMax } from '../plan.ts';
import { defaultHost } from '../ready/setting.ts';
import { mergeSettings } from './setting-table.ts';
import { type Config, ownSettings } from './settings.ts';

/** The distance between the named ports of an instance. The last one is always below the next entry's PORT. */
const namedPortStep = 10;

export interface Ports {
  /** The PORT that the settings give it, or else that of the spec. */
  readonly port: number | null;
  /** Its further ports, keyed by their names. */
  readonly ports: Readonly<Record<string, number>>;
}

export type Instance = Pick<Spec, 'name' | 'entry' | 'instance' | 'port'>;

/** An entry's port belongs to its first instance, and each further one adds 1. An instance's port is used as is. */
export function portsOf(config: Config, spec: Instance): Ports {
  const all = mergeSettings(config.defaults, ownSettings(config, spec));
  const own = config.processes.get(spec.name);
  const offset = spec.instance - 1;
  const port = own?.port ?? (all.port === null ? (portIn(all.env) ?? spec.port) : all.port + offset);
  const named = Object.entries(all.ports).flatMap(([name, fixed], at) => {
    if (fixed !== null) return [[name, own?.ports[name] === fixed ? fixed : fixed + offset] as const];
    return port === null ? [] : [[name, port + namedPortStep * (at + 1)] as const];
  });
  return { port, ports: Object.fromEntries(named) };
}

/** Returns the variables in which a process finds its own ports: PORT, and PORT_PEER for the name `peer`. */
export function ownPortVariables({ port, ports }: Ports): Readonly<Record<string, string>> {
  const named = Object.entries(ports).map(([name, number]) => [`PORT_${variablePart(name)}`, String(number)]);
  return { ...(port !== null && { PORT: String(port) }), ...Object.fromEntries(named) };
}

/** Returns a name as it appears in the name of a variable: `web.2` becomes `WEB_2`. */
export function variablePart(name: string): string {
  return name.toUpperCase().replace(/[^A-Z0-9]/g, '_');
}

/** Returns the PORT in an environment, or null if there is none or it is not a number. */
export function portIn(env: EnvironmentVariables): number | null {
  const text = env['PORT'] ?? '';
  return /^\d{1,5}$/.test(text) ? Number(text) : null;
}

/** Returns the ports that `port` and `ports` give an instance, keyed by their variables. */
export function declaredPorts(config: Config, spec: Instance): Readonly<Record<string, string>> {
  const { port, ports } = portsOf(config, spec);
  return ownPortVariables({ port: ownSettings(config, spec).port === null ? null : port, ports });
}

/**
 * Yields a sentence for each port of `port` and `ports` that these instances cannot have. With `isProvisional`, the
 * ports that follow from the base port will still move, and so cannot collide with a fixed one.
 */
export function* portProblems(config: Config, specs: readonly Instance[], isProvisional = false): Generator<string> {
  const owners = new Map<string, string>();
  const advice = 'give one of them another number, or another host';
  const isFixed = (spec: Instance, port: unknown) =>
    Object.values(ownPortVariables(portsOf(config, { ...spec, port: null }))).includes(String(port));
  const addressOf = (spec: Instance, port: unknown) =>
    `${ownSettings(config, spec).host ?? defaultHost}:${isProvisional && !isFixed(spec, port) ? '+' : ''}${port}`;
  for (const spec of specs) {
    const { ports } = portsOf(config, spec);
    const lacking = Object.keys(ownSettings(config, spec).ports).find((name) => !Object.hasOwn(ports, name));
    if (lacking !== undefined)
      yield `${spec.name}.ports: cannot derive a port, because PORT is not set: give ${lacking} a number`;
    for (const [variable, port] of Object.entries(declaredPorts(config, spec))) {
      const [owner, other] = [`${variable} of ${spec.name}`, owners.get(addressOf(spec, port))];
      if (Number(port) > portMax) yield `${owner} would be ${port}: choose a smaller port`;
      if (other !== undefined) yield `${other} and ${owner} would both be ${port}: ${advice}`;
      owners.set(addressOf(spec, port), owner);
    }
  }
  for (const spec of specs.filter((instance) => ownSettings(config, instance).port === null)) {
    const { port } = portsOf(config, spec);
    const other = owners.get(addressOf(spec, port));
    if (other !== undefined) yield `${other} and PORT of ${spec.name} would both be ${port}: ${advice}`;
  }
}
