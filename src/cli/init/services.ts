/** Finds the local servers that a project uses but does not run. Only names and ports are returned. Pure. */

import * as z from 'zod';
import { maybe, readForeignFile, text } from '../../base/files/foreign-file.ts';
import { interpolated } from '../../run/isolation/files/frameworks/compose.ts';
import { isLocalhost, parseConnectionString, schemeOf } from '../../supervisor/services/connection-string.ts';
import {
  type Protocol,
  protocolOfScheme,
  protocolsOfVariable,
  storeOfProgram,
  stores,
} from '../../supervisor/services/protocols.ts';
import { EntryNames, type StackProcess } from './stack.ts';

type Variables = Readonly<Record<string, string>>;

export interface LocalService {
  readonly name: string;
  readonly port: number;
  /** The variables that hold its address. There may be none. */
  readonly variables: readonly string[];
}

export interface PublishedPorts {
  /** The names of Compose services, keyed by a TCP port that they publish. */
  readonly names: ReadonlyMap<number, string>;
  readonly notes: readonly string[];
}

/** The stores whose services have a usual name. */
const servers = stores.filter(({ role }) => role !== undefined);

interface LocalAddress {
  readonly port: number;
  readonly server: Protocol | undefined;
}

/**
 * Returns one service for each port, under a name that no process has. `configuredUrls` come from the application's
 * configuration; a variable with a URL for the same kind of server is assumed to override them.
 */
export function localServices(
  env: Variables,
  published: PublishedPorts['names'],
  processes: readonly StackProcess[],
  configuredUrls: readonly string[] = [],
): readonly LocalService[] {
  const isRun = (server: Protocol) =>
    processes.some(({ command }) => storeOfProgram(command)?.programs === server.programs);
  const found = new Map([...published].map(([port, name]) => [port, { name, variables: [] as string[] }]));
  for (const variable of Object.keys(env)) {
    const address = addressIn(variable, env);
    if (address === null) continue;
    const { port, server } = address;
    const isDependency = server === undefined ? protocolsOfVariable(variable).length > 0 : !isRun(server);
    if (!isDependency && !published.has(port)) continue;
    const name =
      server?.role ??
      variable
        .replace(/_?(?:UR[LI]|PORT|ENDPOINT)$/i, '')
        .replace(/_+$/, '')
        .toLowerCase();
    const service = found.get(port) ?? { name, variables: [] };
    service.variables.push(variable);
    found.set(port, service);
  }
  // The application uses the server that its variable names, and not Compose's server of that kind.
  for (const [port, name] of published) {
    const kind = servers.find((server) => server.port === port || isNamedAfter(name, server));
    const [otherPort, other] =
      [...found].find(
        ([at, { variables }]) => !published.has(at) && variables.some((one) => isAbout(one, env, name, kind)),
      ) ?? [];
    if (otherPort === undefined || other === undefined || found.get(port)?.variables.length !== 0) continue;
    found.delete(port);
    found.set(otherPort, { ...other, name });
  }
  for (const url of configuredUrls) {
    const { port, server } = localAddress(url) ?? {};
    if (port === undefined || server === undefined || found.has(port) || isRun(server)) continue;
    const isOverridden = Object.values(env).some((value) => serverOfUrl(value) === server);
    if (!isOverridden) found.set(port, { name: server.role ?? server.schemes[0], variables: [] });
  }
  const names = new EntryNames();
  for (const { name } of processes) names.take(name);
  return [...found].map(([port, { name, variables }]) => ({
    name: names.take(name.replace(/^[^A-Za-z]+/, '').slice(0, 35)),
    port,
    variables,
  }));
}

/** Whether the variable names a server like the Compose service `name`: by its URL, or else by a word of its own name. */
function isAbout(variable: string, env: Variables, name: string, kind: Protocol | undefined): boolean {
  const server = addressIn(variable, env)?.server;
  if (server !== undefined && kind !== undefined) return server === kind;
  const words = variable.toLowerCase().split('_');
  return words.some((word) => word === name || word === kind?.role || (kind && isNamedAfter(word, kind)));
}

function isNamedAfter(name: string, { schemes }: Protocol): boolean {
  return schemes.some((scheme) => name.startsWith(scheme));
}

function serverOfUrl(value: string): Protocol | undefined {
  const protocol = protocolOfScheme(schemeOf(value) ?? '');
  return servers.find((server) => server === protocol);
}

/** Accepts a connection string, or a port such as DB_PORT, unless DB_HOST names another machine. */
function addressIn(variable: string, env: Variables): LocalAddress | null {
  const value = env[variable] ?? '';
  if (!value.includes(':') && !/.PORT$|_port$/.test(variable)) return null;
  const host = env[variable.replace(/PORT$/, 'HOST').replace(/port$/, 'host')];
  const address = localAddress(value, host || 'localhost');
  // An empty host switches a service off, but database drivers take it for this machine.
  return host === '' && address?.server === undefined ? null : address;
}

function localAddress(value: string, defaultHost?: string): LocalAddress | null {
  const parsed = parseConnectionString(value, defaultHost);
  const [address] = parsed.ok ? parsed.value.addresses : [];
  if (address === undefined || !isLocalhost(address.host)) return null;
  const server = serverOfUrl(value) ?? servers.find(({ port }) => port === address.port);
  return { port: address.port, server };
}

const portSchema = z.union([z.string(), z.object({ published: text, target: text, protocol: text })]);
const serviceSchema = z.object({
  build: z.unknown().optional(),
  image: text,
  ports: maybe(z.array(portSchema)),
});
const composeSchema = z.object({ services: z.record(z.string(), maybe(serviceSchema)) });

/** Matches the images of language runtimes, which run mounted source code. */
const runtimeImage = /(?:^|\/)(?:node|bun|deno|python|ruby|php|golang|rust|elixir)(?:[:@]|$)/;

/**
 * Reads a Compose file. A service is taken for the application, and left out, if it runs from source or if its image has
 * one of the `projectNames`.
 */
export function publishedPorts(
  file: string,
  content: string,
  env: Variables,
  projectNames: readonly string[],
): PublishedPorts {
  const names = new Map<number, string>();
  const read = readForeignFile(file, content, composeSchema);
  if (!read.ok) return { names, notes: [`${file}: cannot read its services: declare them in clusterctl.yaml`] };
  const skipped: string[] = [];
  for (const [name, { build, image = '', ports = [] } = {}] of Object.entries(read.value.data.services)) {
    const isApplication =
      build !== undefined ||
      runtimeImage.test(image) ||
      projectNames.some((own) => lastNameIn(own) === lastNameIn(image));
    const fixed = isApplication ? [] : ports.flatMap((mapping) => hostPort(mapping, env) ?? []);
    if (fixed.length === 0) skipped.push(name);
    for (const [index, port] of fixed.entries()) names.set(port, index === 0 ? name : `${name}-${port}`);
  }
  const notes = [`${file}: its services are not started: run docker compose up, or add that as an entry`];
  if (skipped.length > 0)
    notes.push(`${file}: not declared, because they are the application or have no fixed port: ${skipped.join(', ')}`);
  return { names, notes };
}

/** Returns `shop` for the image `ghcr.io/acme/shop:1.2`, the package `@acme/shop`, or the module `github.com/acme/shop/v2`. */
function lastNameIn(path: string): string {
  const untagged = path.replace(/\$\{[^}]*\}/g, '').replace(/(?:@\w+:\w+|:[^/]*|\/v\d+)$/, '');
  return untagged.replace(/.*\//, '').toLowerCase().replaceAll('_', '-');
}

function hostPort(mapping: z.output<typeof portSchema>, env: Variables): number | null {
  const short =
    typeof mapping === 'string' ? mapping : `${mapping.published}:${mapping.target}/${mapping.protocol ?? 'tcp'}`;
  const expanded = interpolated(short, env);
  const [, port] = /^(?:(?:127\.0\.0\.1|0\.0\.0\.0|\[::1?\]):)?([1-9]\d{0,4}):\d+(?:\/tcp)?$/.exec(expanded) ?? [];
  return port === undefined ? null : Number(port);
}
