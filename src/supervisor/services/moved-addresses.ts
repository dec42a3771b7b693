/** Replaces the addresses of development's servers in variables and commands with those that a test has in their place. Pure. */
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { assignmentsIn, withAssignments } from '../../base/text/shown-url.ts';
import { isOurs } from '../env-file/template.ts';
import type { Address } from '../participant.ts';
import { portMax } from '../plan.ts';
import { isOnlyScheme, isSameAddress, parseConnectionString } from './connection-string.ts';
import { redirectedVariables, type ServiceVariables } from './service.ts';

export interface Move {
  readonly from: Address;
  readonly to: Address;
}

/** The same for a unix socket, by its path as variables have it. */
export interface SocketMove {
  readonly from: string;
  readonly to: string;
}

/** An address whose host and port are in variables of their own, as in DB_HOST and DB_PORT. One of the two may be missing. */
export interface SeparateAddress {
  /** A name, an IP address, or the folder of PostgreSQL's socket. */
  readonly host: string;
  readonly port: number | null;
  readonly hostVariable: string | null;
  readonly portVariable: string | null;
}

const url = /\b[a-z][\w+.-]*:\/\/[^\s'"`<>|;]+/gi;
const hostSuffixes = ['HOST', 'HOSTNAME', 'SERVER', 'ADDRESS', 'ADDR'];

export function movedAddress(address: Address, moves: readonly Move[]): Address {
  return moves.find(({ from }) => isSameAddress(from, address))?.to ?? address;
}

/** Returns the variables whose values change, whatever they are called. These include what only the env files of the `services` set. */
export function movedVariables(
  env: EnvironmentVariables,
  moves: readonly Move[],
  services: readonly ServiceVariables[] = [],
  socketMoves: readonly SocketMove[] = [],
): Readonly<Record<string, string>> {
  if (moves.length + socketMoves.length === 0) return {};
  const map = (address: Address): Address => movedAddress(address, moves);
  const moved: Record<string, string> = {};
  for (const [name, value] of Object.entries(env)) {
    if (value === undefined || /^no_proxy$/i.test(name) || isOurs(name)) continue;
    // DISPLAY=:1 has no host.
    const whole = /^\w.*[:=]/.test(value) ? movedConnectionString(value, moves) : value;
    const changed = socketMoves.reduce(
      (text, { from, to }) => text.replaceAll(from, () => to),
      movedUrls(whole, moves),
    );
    if (changed !== value) moved[name] = changed;
  }
  for (const { host, port, hostVariable, portVariable } of separateAddresses(env)) {
    if (port === null || portVariable === null) continue;
    const address = { host: host.startsWith('/') ? 'localhost' : host, port };
    const to = map(address);
    if (to === address) continue;
    moved[portVariable] = String(to.port);
    if (hostVariable !== null) moved[hostVariable] = to.host;
  }
  return Object.assign(moved, ...services.map((service) => redirectedVariables(service, env, map)));
}

/** Returns the variables of `env` that complete a moved host and port to a URL, as REDIS_PREFIX=redis:// does for REDIS_PORT. */
export function schemesOf(moved: EnvironmentVariables, env: EnvironmentVariables): Readonly<Record<string, string>> {
  const prefixes = separateAddresses(moved).flatMap(({ portVariable }) => portVariable?.slice(0, -'PORT'.length) ?? []);
  return Object.fromEntries(
    Object.entries(env).flatMap(([name, value = '']) =>
      isOnlyScheme(value) && prefixes.some((prefix) => name.startsWith(prefix)) ? [[name, value]] : [],
    ),
  );
}

/** Changes URLs, and assignments such as `DB_PORT=5432`. */
export function movedCommand(command: string, moves: readonly Move[]): string {
  return withAssignments(movedUrls(command, moves), movedVariables(assignmentsIn(command), moves));
}

/** Returns the addresses of this machine or of others that a value holds: as a whole, or in URLs within it. */
export function addressesIn(value: string): readonly Address[] {
  return [...(/^\w.*[:=]/.test(value) ? [value] : []), ...(value.match(url) ?? [])].flatMap((text) => {
    const parsed = parseConnectionString(text);
    return parsed.ok ? parsed.value.addresses : [];
  });
}

function movedUrls(text: string, moves: readonly Move[]): string {
  return text.includes('://') ? text.replace(url, (found) => movedConnectionString(found, moves)) : text;
}

/** PORT and HOST without a prefix are left out, because they say where a process listens. */
export function separateAddresses(env: EnvironmentVariables): readonly SeparateAddress[] {
  const pattern = new RegExp(`^(.+?)(?:${hostSuffixes.join('|')}|PORT)$`, 'i');
  const prefixes = new Set(Object.keys(env).flatMap((name) => (isOurs(name) ? [] : (pattern.exec(name)?.[1] ?? []))));
  return [...prefixes].flatMap((prefix) => {
    const variableOf = (suffixes: readonly string[]): string | null =>
      suffixes.flatMap((suffix) => [prefix + suffix, prefix + suffix.toLowerCase()]).find((name) => env[name]) ?? null;
    const [hostVariable, portVariable] = [variableOf(hostSuffixes), variableOf(['PORT'])];
    const host = hostVariable === null ? 'localhost' : (env[hostVariable] ?? '');
    const port = portVariable === null ? null : Number(/^\d+$/.exec(env[portVariable] ?? '')?.[0] ?? 0);
    // A port such as $CLUSTERCTL_PORT_DB is one of the run.
    const isValid =
      /^(?:[\w.-]+|::1|\/.*)$/.test(host) && (port === null ? hostVariable !== null : port >= 1 && port <= portMax);
    return isValid ? { host: host.startsWith('/') ? host : host.toLowerCase(), port, hostVariable, portVariable } : [];
  });
}

function movedConnectionString(text: string, moves: readonly Move[]): string {
  const parsed = parseConnectionString(text);
  const isMoved = parsed.ok && parsed.value.addresses.some((address) => movedAddress(address, moves) !== address);
  return isMoved ? parsed.value.replace((address) => movedAddress(address, moves)) : text;
}
