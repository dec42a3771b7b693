/** Replaces the addresses of development's servers in variables and commands with those that a test has in their place. Pure. */
import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { assignmentsIn } from '../../base/shown-url.ts';
import { isOurs } from '../env-file/template.ts';
import type { Address } from '../participant.ts';
import { isSameAddress, parseConnectionString } from './connection-string.ts';
import { dependencyVariable } from './protocols.ts';
import { redirectedVariables, type ServiceVariables } from './service.ts';

export interface Move {
  readonly from: Address;
  readonly to: Address;
}

/** A dependency whose host and port are in variables of their own, as in DB_HOST and DB_PORT. One of the two may be missing. */
export interface SeparateAddress {
  readonly address: Address;
  readonly hostVariable: string | null;
  readonly portVariable: string | null;
}

/** The ports that clients use if they are given only a host. The first match counts. */
const defaultPorts: readonly (readonly [variable: RegExp, ports: readonly number[]])[] = [
  [/POSTGRES|(?:^|_)PG/, [5432]],
  [/MYSQL/, [3306]],
  [/REDIS/, [6379]],
  [/MONGO/, [27_017]],
  [/(?:^|_)(?:DB|DATABASE|SQL)/, [5432, 3306]],
];
const url = /\b[a-z][\w+.-]*:\/\/[^\s'"`<>|;]+/gi;

export function movedAddress(address: Address, moves: readonly Move[]): Address {
  return moves.find(({ from }) => isSameAddress(from, address))?.to ?? address;
}

/** Returns the variables whose values change. These include what only the env files of the `services` set. */
export function movedVariables(
  env: EnvironmentVariables,
  moves: readonly Move[],
  services: readonly ServiceVariables[] = [],
): Readonly<Record<string, string>> {
  if (moves.length === 0) return {};
  const map = (address: Address): Address => movedAddress(address, moves);
  const moved: Record<string, string> = {};
  for (const [name, value] of Object.entries(env)) {
    if (value === undefined || /^no_proxy$/i.test(name)) continue;
    // DISPLAY=:1 has no host.
    const whole = /^\w.*[:=]/.test(value) ? movedConnectionString(value, moves) : value;
    const changed = movedUrls(whole, moves);
    if (changed !== value) moved[name] = changed;
  }
  for (const { address, hostVariable, portVariable } of separateAddresses(env)) {
    const to = map(address);
    if (to === address || portVariable === null) continue;
    moved[portVariable] = String(to.port);
    if (hostVariable !== null) moved[hostVariable] = to.host;
  }
  return Object.assign(moved, ...services.map((service) => redirectedVariables(service, env, map)));
}

/** Changes URLs, and assignments such as `DB_PORT=5432`. */
export function movedCommand(command: string, moves: readonly Move[]): string {
  const assigned = assignmentsIn(command);
  return Object.entries(movedVariables(assigned, moves)).reduce(
    (text, [name, value]) =>
      ['', '"', "'"].reduce(
        (own, quote) => own.replaceAll(`${name}=${quote}${assigned[name]}`, () => `${name}=${quote}${value}`),
        text,
      ),
    movedUrls(command, moves),
  );
}

function movedUrls(text: string, moves: readonly Move[]): string {
  return text.includes('://') ? text.replace(url, (found) => movedConnectionString(found, moves)) : text;
}

export function separateAddresses(env: EnvironmentVariables): readonly SeparateAddress[] {
  const names = Object.keys(env).filter((name) => dependencyVariable.test(name) && !isOurs(name));
  const prefixes = new Set(names.flatMap((name) => /^(.*)(?:HOST|HOSTNAME|SERVER|PORT)$/.exec(name)?.[1] ?? []));
  return [...prefixes].flatMap((prefix): SeparateAddress | readonly SeparateAddress[] => {
    const hostVariable = ['HOST', 'HOSTNAME', 'SERVER'].map((word) => prefix + word).find((name) => env[name]) ?? null;
    const host = hostVariable === null ? 'localhost' : (env[hostVariable] ?? '').toLowerCase();
    if (!/^(?:[\w.-]+|::1)$/.test(host)) return [];
    const port = env[`${prefix}PORT`] ?? '';
    if (/^[1-9]\d{0,4}$/.test(port) && Number(port) < 65_536)
      return { address: { host, port: Number(port) }, hostVariable, portVariable: `${prefix}PORT` };
    // A port such as $CLUSTERCTL_PORT_DB is one of the run.
    const ports = hostVariable === null || port !== '' ? [] : defaultPorts.find(([name]) => name.test(prefix))?.[1];
    return (ports ?? []).map((usual) => ({ address: { host, port: usual }, hostVariable, portVariable: null }));
  });
}

function movedConnectionString(text: string, moves: readonly Move[]): string {
  const parsed = parseConnectionString(text);
  const isMoved = parsed.ok && parsed.value.addresses.some((address) => movedAddress(address, moves) !== address);
  return isMoved ? parsed.value.replace((address) => movedAddress(address, moves)) : text;
}
