/** Decides before the start what the variables of a test get in place of the servers that they name, and what rules the test out. */
import { statSync } from 'node:fs';
import { listed } from '../../../base/english.ts';
import type { EnvironmentVariables } from '../../../base/environment-variables.ts';
import { type Qualifier, qualifier } from '../../../base/qualifier.ts';
import { tryOr } from '../../../base/try-or.ts';
import { dependenciesOf } from '../../../supervisor/config/settings.ts';
import type { Address } from '../../../supervisor/participant.ts';
import type { Spec } from '../../../supervisor/plan.ts';
import { portsIn } from '../../../supervisor/ready/checked-addresses.ts';
import { usesContainers } from '../../../supervisor/ready/container-command.ts';
import { isLocalhost, parseConnectionString } from '../../../supervisor/services/connection-string.ts';
import { connectionError, localAddressesOf } from '../../../supervisor/services/network.ts';
import { mail, protocolAtPort, protocolOfScheme } from '../../../supervisor/services/protocols.ts';
import { serviceParticipant } from '../../../supervisor/services/service.ts';
import type { RunPlan } from '../../project/plan.ts';
import { processSettings } from '../../project/process-settings.ts';
import type { ServerClass } from '../policy/decision.ts';
import type { ServerKind } from '../servers/kind.ts';
import { describeServer, namedProtocol, type OutsideServer, variablesOf } from '../servers/named-servers.ts';
import { containerAt } from '../servers/place.ts';
import { notCopied } from '../servers/refusals.ts';
import type { Judgement } from './call-guard.ts';

/** What stands in the variables for a named server. */
export type Treatment =
  | { readonly type: 'unchanged' }
  /** It is down, and must stay out of reach if it comes up. */
  | { readonly type: 'closed' }
  /** Without a kind, a call to the stand-in ends the test. */
  | { readonly type: 'stand-in'; readonly kind: ServerKind | undefined }
  | { readonly type: 'refused'; readonly reason: string };

export interface SurveyContext {
  readonly plan: RunPlan;
  readonly hasTap: boolean;
  /** Judges a call of a process. */
  judge(server: OutsideServer): Promise<Judgement>;
}

/** Docker's port forwarder accepts a connection while its container does not listen, and closes it within this time. */
const closeWaitMs = 20;

/** Resolves to the named servers of this machine. */
export async function localServers(named: readonly OutsideServer[]): Promise<readonly OutsideServer[]> {
  const local = named.map(async (server) => {
    const { address } = server;
    return address === null || isLocalhost(address.host) || (await localAddressesOf(address)).length > 0
      ? [server]
      : [];
  });
  return (await Promise.all(local)).flat();
}

/** For a server of this machine for which there is no consent. */
export async function treatmentOf(server: OutsideServer, { plan, hasTap, judge }: SurveyContext): Promise<Treatment> {
  const { address, sockets, mentions, service } = server;
  const texts = mentions.flatMap(({ text }) => text ?? []).map((text) => parseConnectionString(text));
  if (namedProtocol(server) === mail) return { type: 'unchanged' };
  if (address === null && sockets.length === 0)
    return {
      type: 'refused',
      reason: `its address cannot be read: ${texts.flatMap((text) => (text.ok ? [] : text.error))[0]}`,
    };
  if (!(await isUp(server))) {
    const dependents = dependentsOf(server, plan);
    if (dependents.length > 0)
      return { type: 'refused', reason: `it is down, and ${listed(dependents, 'and')} would wait for it: start it` };
    const isNamed = address !== null && mentions.some(({ lacksPort }) => lacksPort !== true);
    return { type: isNamed && possibleServers(server, plan).length === 0 ? 'closed' : 'unchanged' };
  }

  const { decision, kind } = await judge(server);
  if (decision === 'direct' || decision === 'closed') return { type: 'unchanged' };
  if (decision === 'private') {
    const hostCounts = texts.map((text) => (text.ok ? text.value.addresses.length : 0));
    return Math.max(service?.addresses.length ?? 0, ...hostCounts) > 1
      ? { type: 'refused', reason: 'its URL lists several hosts, which one private server cannot replace' }
      : { type: 'stand-in', kind };
  }
  // Drivers in C, Go and Java may take the address from a file, and only the tap would stop them.
  const isRefused = !hasTap && variablesOf(server).length > 0;
  return isRefused ? { type: 'refused', reason: notCopied } : { type: 'stand-in', kind: undefined };
}

/** Resolves to the server that the clients of this kind reach without an address, if it is up. */
export async function defaultServer(
  kind: ServerKind,
  plan: RunPlan,
  oldPorts: ReadonlySet<number>,
): Promise<OutsideServer | null> {
  const port = defaultPortOf(kind, plan);
  const server = {
    address: { host: 'localhost', port },
    sockets: kind.defaultSockets(port),
    service: null,
    mentions: [],
  };
  return oldPorts.has(port) || (await isUp(server)) ? server : null;
}

/** Returns the unix sockets whose paths stand anywhere in these variables, as in `mysql:unix_socket=/tmp/mysql.sock;dbname=shop`. */
export function socketsIn(environments: readonly EnvironmentVariables[]): readonly string[] {
  const paths = environments
    .flatMap((env) => Object.values(env))
    .flatMap((value = '') => value.match(/\/[^/\s:;,&?'"()][^\s:;,&?'"()]*/g) ?? []);
  return [...new Set(paths)].filter((path) =>
    tryOr(() => statSync(path, { throwIfNoEntry: false })?.isSocket() === true, false),
  );
}

export function defaultPortOf({ scheme, defaults }: ServerKind, { environment }: RunPlan): number {
  const port = Number(environment[defaults?.portVariable ?? '']);
  return Number.isInteger(port) && port > 0 && port < 65_536 ? port : (protocolOfScheme(scheme)?.port ?? 0);
}

/** Whether an entry runs a server of this kind, which would take the variables of its clients for its own address. */
export function runsOwnServer({ scheme }: ServerKind, { planned }: RunPlan): boolean {
  return planned.specs.some(({ command }) => protocolOfScheme(scheme)?.programs?.test(command));
}

/**
 * Whether an entry with `shareData` takes over the container at this address. Faults on that entry would miss a private server, but a store
 * is shared only if the entry names its container.
 */
export async function isTakenOver(address: Address, serverClass: ServerClass, plan: RunPlan): Promise<boolean> {
  const sharing = plan.planned.specs.filter(
    (spec) => usesContainers(spec.command) && processSettings(spec, plan.config, plan.options).all.shareData === true,
  );
  const container = sharing.length === 0 ? null : await containerAt(address);
  if (container === null) return false;
  return (
    serverClass !== 'private' ||
    sharing.some(({ command }) => container.names.some((name) => command.split(/\s+/).includes(name)))
  );
}

/** Returns a hint for each shared broker beside a copied database. */
export function sharedBrokerHints(shared: readonly OutsideServer[], copied: OutsideServer): readonly Qualifier[] {
  return shared.flatMap((server) =>
    (namedProtocol(server) ?? protocolAtPort(server.address?.port ?? 0))?.isBroker === true && server.service !== null
      ? qualifier(
          'shared-broker',
          `${describeServer(server)} is shared, but ${describeServer(copied)} is a copy: ` +
            "a worker of the test can take development's jobs and run them on the copy, so that they are lost",
        )
      : [],
  );
}

async function isUp({ address, sockets }: OutsideServer): Promise<boolean> {
  const targets = [...(address === null ? [] : [address]), ...sockets.map((path) => ({ path }))];
  return (await Promise.all(targets.map((target) => connectionError(target, closeWaitMs)))).includes(null);
}

/** Returns the names of the processes that wait for this server. */
function dependentsOf({ service }: OutsideServer, { planned, config, services }: RunPlan): readonly string[] {
  if (service === null) return [];
  const others = [...planned.specs, ...services.map(serviceParticipant)];
  return planned.specs.flatMap((spec) =>
    dependenciesOf(config, spec, others).includes(service.name) ? spec.name : [],
  );
}

/**
 * Returns the entries that may listen at an undeclared address, as `cache: redis-server` does at port 6379. An entry may do so if it names
 * the port, runs a container, or runs or is named after such a server. Anything may serve HTTP.
 */
function possibleServers(server: OutsideServer, plan: RunPlan): readonly Spec[] {
  const { address, service } = server;
  if (address === null || (service !== null && service.isImplicit !== true)) return [];
  const protocols = [namedProtocol(server), protocolAtPort(address.port)].filter((protocol) => protocol !== undefined);
  const isHttp = server.mentions.some(({ text }) => text?.startsWith('http'));
  return plan.planned.specs.filter((spec) => {
    const { ready } = processSettings(spec, plan.config, plan.options).all;
    const text = `${spec.command} ${JSON.stringify(ready)}`;
    return (
      isHttp ||
      portsIn(text.replace(/\w+:\/\/\S+@\S+/g, ''), {}).includes(address.port) ||
      usesContainers(spec.command) ||
      protocols.some(({ schemes, programs }) => schemes.includes(spec.entry) || programs?.test(spec.command))
    );
  });
}
