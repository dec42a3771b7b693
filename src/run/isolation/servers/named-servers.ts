/** Finds the stores and mail servers that the files of a test name, on any machine. Contacts nothing. Pure. */
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { assignmentsIn } from '../../../base/text/shown-url.ts';
import { portsOf } from '../../../supervisor/config/ports.ts';
import type { Address } from '../../../supervisor/participant.ts';
import {
  formatAddress,
  isLocalhost,
  isOnlyScheme,
  parseConnectionString,
  postgresSocket,
  schemeOf,
} from '../../../supervisor/services/connection-string.ts';
import { addressesIn, separateAddresses } from '../../../supervisor/services/moved-addresses.ts';
import {
  isStore,
  mail,
  type Protocol,
  protocolOfScheme,
  protocolsOfVariable,
} from '../../../supervisor/services/protocols.ts';
import { hasAddress, resolveService, type Service, variablesWith } from '../../../supervisor/services/service.ts';
import type { RunPlan } from '../../project/plan.ts';
import { environmentsOf } from '../../project/process-settings.ts';

export interface OutsideServer {
  /** Null if only a unix socket is known, or if its URL cannot be read. */
  readonly address: Address | null;
  readonly sockets: readonly string[];
  readonly service: Service | null;
  /** Empty if no file names it. */
  readonly mentions: readonly Mention[];
}

/** A place that names a server. */
export interface Mention {
  /** Null for the key `address` of a service. */
  readonly variable: string | null;
  /** The whole value of the variable. */
  readonly value?: string | undefined;
  /** The connection string, which may hold a password. Null if the variable has only the host or the port. */
  readonly text: string | null;
  /** What the scheme or the name of the variable says. Absent for a name such as DB_PORT. */
  readonly protocol?: Protocol | undefined;
  /** Present if it has only the host, so that it cannot lead to another port. */
  readonly lacksPort?: true;
}

type Found = Pick<OutsideServer, 'address' | 'sockets'> & { readonly mention: Mention };

/** Returns the sets of variables in which the processes may find servers. Later sets may lack the variables of the first. */
export function searchedEnvironments(plan: RunPlan): readonly EnvironmentVariables[] {
  const all = [
    ...environmentsOf(plan),
    plan.options.application?.env ?? {},
    ...plan.planned.specs.map(({ command }) => assignmentsIn(command)),
  ];
  return all.filter((env, at) => at === 0 || Object.keys(env).some((name) => name !== 'PORT'));
}

/** Leaves out the ports of the run. */
export function namedServers(plan: RunPlan): readonly OutsideServer[] {
  const { environment, config, planned } = plan;
  const environments = searchedEnvironments(plan).map((own) => ({ ...environment, ...own }));
  const services = servicesOf(plan, environments);
  const servers = new Map<string, OutsideServer>();
  const add = (
    { address, sockets }: Omit<Found, 'mention'>,
    service: Service | null,
    added: readonly Mention[],
  ): void => {
    const key = keyOf({ address, sockets }) || `${service?.name} ${added[0]?.variable}`;
    const known = servers.get(key) ?? { address, sockets: [], service, mentions: [] };
    const isNew = (mention: Mention): boolean =>
      !known.mentions.some(({ variable, value }) => variable === mention.variable && value === mention.value);
    const mentions = [...known.mentions, ...added.filter(isNew)];
    servers.set(key, { ...known, sockets: [...new Set([...known.sockets, ...sockets])], mentions });
  };
  for (const env of environments)
    for (const found of mentionsIn(env)) {
      const isOf = (service: Service): boolean =>
        found.address === null
          ? service.sockets.some((path) => found.sockets.includes(path))
          : hasAddress(service, found.address);
      add(found, services.find(isOf) ?? null, [found.mention]);
    }
  for (const service of services.filter(({ addresses, sockets }) => addresses.length + sockets.length > 0))
    for (const address of service.addresses.length === 0 ? [null] : service.addresses)
      for (const env of environments)
        add({ address, sockets: service.sockets }, service, serviceMentions(service, address, env, plan));

  const ownPorts = planned.specs
    .map((spec) => portsOf(config, spec))
    .flatMap(({ port, ports }) => [port, ...Object.values(ports)]);
  return [...servers.values()].filter(
    ({ address }) => address === null || !(isLocalhost(address.host) && ownPorts.includes(address.port)),
  );
}

/** Returns every address and unix socket in these variables, whatever they are called. */
export function serversIn(env: EnvironmentVariables): readonly Pick<OutsideServer, 'address' | 'sockets'>[] {
  const separate = separateAddresses(env).flatMap(({ host, port }) =>
    port === null || host.startsWith('/') ? [] : { host, port },
  );
  const addresses = [...Object.values(env).flatMap((value = '') => addressesIn(value)), ...separate];
  return [...mentionsIn(env), ...addresses.map((address) => ({ address, sockets: [] }))];
}

/** Returns what the files say about the protocol of a server. A scheme says more than the name of a variable. */
export function namedProtocol({ mentions }: OutsideServer): Protocol | undefined {
  const ofUrls = mentions.filter(({ text }) => schemeOf(text ?? '') !== null);
  return [...ofUrls, ...mentions].find(({ protocol }) => protocol !== undefined)?.protocol;
}

export function variablesOf({ mentions }: OutsideServer): readonly string[] {
  return [...new Set(mentions.flatMap(({ variable }) => variable ?? []))];
}

/** Returns a text such as `db at localhost:5432 (DATABASE_URL)`. */
export function describeServer(server: OutsideServer): string {
  const place = [server.service?.name, keyOf(server)].filter(Boolean).join(' at ');
  const variables = variablesOf(server).join(', ');
  return place === '' || variables === '' ? place + variables : `${place} (${variables})`;
}

/** Returns the address, or else the path of the socket. Empty if neither is known. */
export function keyOf({ address, sockets }: Pick<OutsideServer, 'address' | 'sockets'>): string {
  if (address === null) return sockets[0] ?? '';
  return formatAddress(isLocalhost(address.host) ? { ...address, host: 'localhost' } : address);
}

/** A run without a Procfile has no services, but their logins and their consent count for its application too. */
function servicesOf(
  { services, config, planned, options }: RunPlan,
  environments: readonly EnvironmentVariables[],
): readonly Service[] {
  if (options.members === null && planned.entries.length > 0) return services;
  const resolved = config.services.map((setting) => resolveService(setting, environments, {}, []));
  return [...resolved.flatMap((service) => (service.ok ? service.value : [])), ...services];
}

function serviceMentions(
  service: Service,
  address: Address | null,
  env: EnvironmentVariables,
  { config }: RunPlan,
): readonly Mention[] {
  const values = { ...service.fileValues, ...env };
  const written = config.services.find(({ name }) => name === service.name)?.address ?? null;
  const names = [...service.env, ...(address === null ? [] : variablesWith(address, values))];
  const mention = (variable: string | null, value: string): Mention => {
    const protocol = protocolOfScheme(schemeOf(value) ?? '');
    const text = /[:=/]/.test(value) ? value : null;
    return { variable, value, text, protocol: isStore(protocol) || protocol === mail ? protocol : undefined };
  };
  return [
    ...(written === null ? [] : [mention(null, written)]),
    ...names.flatMap((variable) => (values[variable] ? mention(variable, values[variable]) : [])),
  ];
}

/** A value counts if it is the URL or the connection string of a store, or an address in a variable that the table of stores lists. */
function mentionsIn(env: EnvironmentVariables): readonly Found[] {
  const whole = Object.entries(env).flatMap(([variable, text = '']) => mentionsOf(variable, text));
  const separate = separateAddresses(env).flatMap(({ host, port, hostVariable, portVariable }) => {
    const protocols = protocolsOfVariable(hostVariable ?? portVariable ?? '');
    const isSocket = host.startsWith('/');
    const ports = port === null ? protocols.map((likely) => likely.port) : protocols.slice(0, 1).map(() => port);
    return ports.flatMap((own) =>
      [hostVariable, portVariable].flatMap((variable): Found | readonly Found[] => {
        if (variable === null) return [];
        const protocol = protocols.length === 1 ? protocols[0] : undefined;
        const mention = {
          variable,
          value: env[variable],
          text: null,
          protocol,
          ...(port === null && { lacksPort: true as const }),
        };
        const sockets = isSocket ? [host.endsWith('.sock') ? host : postgresSocket(host, own)] : [];
        return { address: { host: isSocket ? 'localhost' : host, port: own }, sockets, mention };
      }),
    );
  });
  return [...whole, ...separate];
}

function mentionsOf(variable: string, text: string): readonly Found[] {
  if (!/^\w.*[:=]/.test(text) && !(text.startsWith('/') && /SOCKET$/i.test(variable))) return [];
  if (isOnlyScheme(text)) return [];
  const scheme = schemeOf(text);
  const [ofScheme, ofName] = [protocolOfScheme(scheme ?? ''), protocolsOfVariable(variable)];
  const isStoreUrl = isStore(ofScheme) || ofScheme === mail;
  const isDsn = scheme === null && /@tcp\(|^(?=.*\b(?:host|server)=).*\b(?:dbname|database)=|^dbname=/i.test(text);
  // The address of a build cache is no store.
  const isNamed = ofName.some(({ speaksHttp, role }) => ofScheme === undefined || speaksHttp === true || role === 'db');
  if (!isStoreUrl && !isDsn && !isNamed) return [];

  const protocol = isStoreUrl ? ofScheme : ofName.length === 1 ? ofName[0] : undefined;
  const mention = { variable, value: text, text, protocol };
  // The hosts of these forms count, although they lack the port.
  const readable = isDsn && !/\bport=|\bhost=|\(/i.test(text) ? `${text};port=1433` : text.replace('+srv://', '://');
  const parsed = parseConnectionString(readable);
  // A reference such as $CLUSTERCTL_PORT_DB gets its value later.
  if (!parsed.ok) return isStoreUrl && !text.includes('$') ? [{ address: null, sockets: [], mention }] : [];
  const { addresses, sockets } = parsed.value;
  return (addresses.length === 0 ? [null] : addresses).map((address) => ({ address, sockets, mention }));
}
