/** Finds the servers outside a test that its files name. Contacts nothing. Pure. */
import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { assignmentsIn, isSecretName } from '../../base/shown-url.ts';
import { portsOf } from '../../supervisor/config/ports.ts';
import { effective } from '../../supervisor/env-file/merge.ts';
import { runsEtcdMember } from '../../supervisor/etcd/endpoint.ts';
import type { Address } from '../../supervisor/participant.ts';
import { programOf } from '../../supervisor/plan.ts';
import {
  formatAddress,
  isLocalhost,
  parseConnectionString,
  schemeOf,
} from '../../supervisor/services/connection-string.ts';
import { separateAddresses } from '../../supervisor/services/moved-addresses.ts';
import { dependencyVariable, isStoreScheme, protocolOfScheme } from '../../supervisor/services/protocols.ts';
import { hasAddress, type Service, variablesWith } from '../../supervisor/services/service.ts';
import type { RunPlan } from '../plan.ts';
import { environmentsOf, processSettings } from '../process-settings.ts';

export type ServerKind = 'postgres' | 'redis' | 'mail' | 'other';

export interface OutsideServer {
  /** Null if the files name only a unix socket, or a URL that cannot be read. */
  readonly address: Address | null;
  readonly service: Service | null;
  readonly mentions: readonly Mention[];
}

/** A place that names a server. */
export interface Mention {
  /** Null for the key `address` of a service. */
  readonly variable: string | null;
  /** The connection string, which may hold a password. Null if the variable has only the host or the port. */
  readonly text: string | null;
}

/** Whether the plan is that of a test whose Procfile runs more than etcd. */
export function testsApplication({ options, planned, config }: RunPlan): boolean {
  if (!options.isIsolated || options.members !== null) return false;
  return planned.specs.some(
    (spec) =>
      spec !== planned.application &&
      programOf(spec.command) !== 'etcd' &&
      !runsEtcdMember(spec.command) &&
      processSettings(spec, config, options).all.etcd.endpoint === null,
  );
}

/** Returns the sets of variables in which the processes may find servers. Later sets may lack the variables of the first. */
export function searchedEnvironments(plan: RunPlan): readonly EnvironmentVariables[] {
  return [
    ...environmentsOf(plan),
    plan.options.application?.env ?? {},
    ...plan.planned.specs.map(({ command }) => assignmentsIn(command)),
  ];
}

/** Leaves out the ports of the run, and undeclared addresses that were chosen for the test. Has servers on other machines too. */
export function outsideServers(plan: RunPlan): readonly OutsideServer[] {
  const { environment, services, config, planned } = plan;
  const servers = new Map<string, { address: Address | null; service: Service | null; mentions: Mention[] }>();
  const add = (address: Address | null, service: Service | null, mentions: readonly Mention[]): void => {
    const key = address === null ? `${service?.name} ${mentions[0]?.variable}` : keyOf(address);
    const server = servers.get(key) ?? { address, service, mentions: [] };
    servers.set(key, server);
    for (const mention of mentions)
      if (!server.mentions.some(({ variable, text }) => variable === mention.variable && text === mention.text))
        server.mentions.push(mention);
  };
  const environments = searchedEnvironments(plan).map((own) => ({ ...environment, ...own }));
  for (const service of services.filter(({ unset }) => unset === undefined))
    for (const address of service.addresses.length === 0 ? [null] : service.addresses)
      for (const env of environments) add(address, service, serviceMentions(service, address, env, plan));

  const isChosen = chosenVariables(plan);
  for (const env of environments)
    for (const { address, mention } of mentionsIn(env)) {
      const isOf = (service: Service): boolean =>
        address === null ? service.env.includes(mention.variable ?? '') : hasAddress(service, address);
      const service = services.find(isOf) ?? null;
      if (service === null ? !isChosen(mention.variable ?? '', env) : address !== null)
        add(address, service, [mention]);
    }

  const ownPorts = planned.specs
    .map((spec) => portsOf(config, spec))
    .flatMap(({ port, ports }) => [port, ...Object.values(ports)]);
  return [...servers.values()].filter(
    ({ address }) => address === null || !(isLocalhost(address.host) && ownPorts.includes(address.port)),
  );
}

/** Returns what the files say about the kind of a server, or null if only the server can tell. */
export function kindOf({ mentions }: OutsideServer): ServerKind | null {
  const schemes = mentions.flatMap(({ text }) => protocolOfScheme(schemeOf(text ?? '') ?? '')?.schemes[0] ?? []);
  if (schemes.includes('postgres')) return 'postgres';
  if (schemes.includes('redis')) return 'redis';
  const isMail = ({ variable }: Mention): boolean => /(?:^|_)(?:SMTP|E?MAIL)/.test(variable ?? '');
  if (schemes.some((scheme) => scheme !== 'smtp' && isStoreScheme(scheme))) return 'other';
  if (schemes.includes('smtp') || (mentions.length > 0 && mentions.every(isMail))) return 'mail';
  return schemes.length > 0 ? 'other' : null;
}

export function variablesOf({ mentions }: OutsideServer): readonly string[] {
  return [...new Set(mentions.flatMap(({ variable }) => variable ?? []))];
}

/** Returns the unix sockets at which the files expect the server. */
export function socketsOf({ mentions }: OutsideServer): readonly string[] {
  return mentions.flatMap(({ text }) => {
    const parsed = text === null ? null : parseConnectionString(text);
    return parsed?.ok ? parsed.value.sockets : [];
  });
}

/** Returns a text such as `db at localhost:5432 (DATABASE_URL)`. */
export function describeServer(server: OutsideServer): string {
  const { address, service } = server;
  const place = [service?.name, address && formatAddress(address)].filter(Boolean).join(' at ');
  const variables = variablesOf(server).join(', ');
  return place === '' || variables === '' ? place + variables : `${place} (${variables})`;
}

export function keyOf(address: Address): string {
  return formatAddress(isLocalhost(address.host) ? { ...address, host: 'localhost' } : address);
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
  return [
    ...(written === null ? [] : [{ variable: null, text: written }]),
    ...names.flatMap((variable) => {
      const value = values[variable];
      return value ? { variable, text: /[:=/]/.test(value) ? value : null } : [];
    }),
  ];
}

function mentionsIn(env: EnvironmentVariables): readonly { address: Address | null; mention: Mention }[] {
  const whole = Object.entries(env).flatMap(([variable, text = '']) => {
    const scheme = schemeOf(text);
    const isStore = scheme !== null && isStoreScheme(scheme);
    // A password can look like HOST:PORT, and a path is a file or a folder.
    const isAddress = scheme !== null || (/^\w.*[:=]/.test(text) && !isSecretName(variable));
    if (!isStore && !(isAddress && dependencyVariable.test(variable))) return [];
    const mention = { variable, text };
    const parsed = parseConnectionString(text);
    // A reference such as $CLUSTERCTL_PORT_DB gets its value later, and +srv names other machines.
    if (!parsed.ok) return isStore && !/\$|\+srv:/.test(text) ? { address: null, mention } : [];
    const { addresses } = parsed.value;
    return (addresses.length === 0 && isStore ? [null] : addresses).map((address) => ({ address, mention }));
  });
  const separate = separateAddresses(env).flatMap(({ address, hostVariable, portVariable }) =>
    [hostVariable, portVariable].flatMap((variable) =>
      variable === null ? [] : { address, mention: { variable, text: null } },
    ),
  );
  return [...whole, ...separate];
}

/** Returns whether a typed `-e`, the scenario or the library's option `env` has given a variable its value in `env`. */
function chosenVariables({
  options,
  fileVariables,
}: RunPlan): (variable: string, env: EnvironmentVariables) => boolean {
  const chosen = [
    options.hasTypedEnvFiles === true ? effective(fileVariables) : {},
    options.application?.env ?? {},
    options.variables,
  ];
  return (variable, env) => chosen.some((values) => values[variable] === env[variable]);
}
