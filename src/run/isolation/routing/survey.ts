/** Gives a replacement to the servers that a test is known to use before its start, or a closed port if they are down. */
import { statSync } from 'node:fs';
import { type Qualifier, qualifier } from '../../../base/notices/qualifier.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { listed } from '../../../base/text/english.ts';
import { tryOr } from '../../../base/try-or.ts';
import { dependenciesOf } from '../../../supervisor/config/settings.ts';
import type { Address } from '../../../supervisor/participant.ts';
import type { Spec } from '../../../supervisor/plan.ts';
import { portsIn } from '../../../supervisor/ready/checked-addresses.ts';
import { usesContainers } from '../../../supervisor/ready/container-command.ts';
import { isLocalhost, parseConnectionString } from '../../../supervisor/services/connection-string.ts';
import { connectionError, localAddressesOf } from '../../../supervisor/services/network.ts';
import { mail, protocolAtPort, protocolOfScheme, storeAtPort } from '../../../supervisor/services/protocols.ts';
import { serviceParticipant } from '../../../supervisor/services/service.ts';
import type { RunPlan } from '../../project/plan.ts';
import { processSettings } from '../../project/process-settings.ts';
import type { Report } from '../../report.ts';
import { configuredDatabases } from '../files/frameworks/configured-databases.ts';
import type { CallGuard, Judgement } from '../servers/call-guard.ts';
import { ClosedPorts } from '../servers/closed-ports.ts';
import type { ServerKind } from '../servers/kind.ts';
import { kindOf, kinds } from '../servers/kinds.ts';
import { type Listeners, storeProcesses } from '../servers/listeners.ts';
import {
  describeServer,
  keyOf,
  namedProtocol,
  type OutsideServer,
  searchedEnvironments,
  serversIn,
} from '../servers/named-servers.ts';
import { publishedPorts } from '../servers/place.ts';
import type { RefusedServer } from '../servers/refusals.ts';
import type { Replacement, Replacements } from '../servers/replacements.ts';
import type { EntryMove } from './moved-ports.ts';

export interface Replaced {
  /** The server as the files name it. */
  readonly server: OutsideServer;
  readonly replacement: Replacement;
  /**
   * - `named`: a store or a service that the files name.
   * - `default`: a store at the default address of its clients, or at a unix socket in any variable.
   * - `other`: any other server in a variable.
   */
  readonly source: 'named' | 'default' | 'other';
}

/** Docker's port forwarder accepts a connection while its container does not listen, and closes it within this time. */
const closeWaitMs = 20;

export class Survey {
  readonly guard: CallGuard;
  readonly listeners: Listeners;
  readonly replacements: Replacements;
  readonly closed: ClosedPorts;
  plan: RunPlan;
  /** The processes that do not have the port in their command. */
  entryMoves: readonly EntryMove[] = [];
  /** Whether an outside store was running when the files were read. */
  hasStore = false;
  /** The named servers of other machines. */
  elsewhere: readonly OutsideServer[] = [];
  #named: readonly OutsideServer[] = [];
  /** By the key of the server. A reload may add others. */
  readonly #replaced = new Map<string, Replaced>();

  constructor(plan: RunPlan, guard: CallGuard, listeners: Listeners, replacements: Replacements) {
    [this.plan, this.guard, this.listeners, this.replacements] = [plan, guard, listeners, replacements];
    this.closed = new ClosedPorts(replacements);
  }

  /** Whether the rule holds for commands too. It costs them `sudo`, so it needs a store or a moved entry to protect. */
  get coversCommands(): boolean {
    return this.hasStore || this.entryMoves.length > 0;
  }

  /** The addresses in all variables, whatever these are called. */
  get addresses(): readonly Address[] {
    const { plan } = this;
    return searchedEnvironments(plan).flatMap((env) =>
      serversIn({ ...plan.environment, ...env }).flatMap(({ address }) => address ?? []),
    );
  }

  replacedFrom(sources: readonly Replaced['source'][]): readonly Replaced[] {
    return [...this.#replaced.values()].filter(({ source }) => sources.includes(source));
  }

  judge(server: Pick<OutsideServer, 'address' | 'sockets'>): Promise<Judgement> {
    return this.guard.judgeServer(server, { role: 'process' });
  }

  /** Whether the test may use a server of this kind that is not private. */
  mayUseOthers(kind: ServerKind): boolean {
    const usable = this.#named.filter((server) => this.elsewhere.includes(server) || this.guard.alwaysAllows(server));
    return (
      usable.some((server) => namedProtocol(server) === undefined || kindOf(namedProtocol(server)) === kind) ||
      (this.plan.config.testHosts ?? []).length > 0 ||
      this.plan.planned.specs.some(({ command }) => usesContainers(command))
    );
  }

  /** Call this whenever the files have been read. Resolves to the servers that refuse the test. */
  async take(plan: RunPlan, named: readonly OutsideServer[]): Promise<readonly RefusedServer[]> {
    const local = await localServers(named);
    [this.plan, this.#named, this.elsewhere] = [plan, named, named.filter((server) => !local.includes(server))];
    await this.guard.configure(plan, named, local);
    // A mail server is judged at its first call, because most tests send no mail.
    const added = local.filter((server) => this.#isNew(server) && namedProtocol(server) !== mail);
    const refused = await Promise.all(added.map((server) => this.#replaceNamed(server)));
    for (const kind of kinds.filter(({ defaults }) => defaults !== undefined)) {
      const port = defaultPortOf(kind, plan);
      const server = {
        address: { host: 'localhost', port },
        sockets: kind.defaultSockets(port),
        service: null,
        mentions: [],
      };
      const isThere = this.#isNew(server) && (this.listeners.oldPorts.has(port) || (await isUp(server)));
      const judgement = isThere ? await this.judge(server) : null;
      if (judgement?.decision === 'private') await this.#replace(server, judgement, 'default');
    }
    this.hasStore ||= await this.#findsStore();
    if (this.hasStore) this.replacements.configured = await configuredDatabases(plan);
    return refused.flat();
  }

  /** Replaces the unix sockets of stores whose paths stand in any variable. */
  async replaceSockets(): Promise<void> {
    for (const path of socketsIn(searchedEnvironments(this.plan))) {
      const server = { address: null, sockets: [path], service: null, mentions: [] };
      const judgement = this.#isNew(server) ? await this.judge(server) : null;
      if (judgement?.decision === 'private' || judgement?.decision === 'refused')
        await this.#replace(server, judgement, 'default');
    }
  }

  /** Replaces the other servers in variables, unless the policy allows them. They are probed only at their first call. */
  async replaceOthers(): Promise<void> {
    const observer = { ...this.guard.observer, mayProbe: false };
    for (const address of this.addresses.filter(({ host }) => isLocalhost(host))) {
      const server = this.guard.serverAt(address);
      // On macOS, the old ports lack those of root's mail server.
      if (!this.#isNew(server) || !(this.listeners.oldPorts.has(address.port) || namedProtocol(server) === mail))
        continue;
      const { decision } = await this.guard.judge(address, { role: 'process' }, observer);
      if (decision !== 'direct') await this.#replace(server, { server }, 'other');
    }
  }

  /** Makes the dumps or the private servers in advance, because a copy can take longer than the timeout of its first client. */
  async prepare(work: 'dumps' | 'servers', report: Report): Promise<readonly RefusedServer[]> {
    const isConfigured = ({ server, replacement }: Replaced): boolean =>
      this.replacements.configured.some(
        ({ scheme, localPort }) =>
          scheme === replacement.kind?.scheme && [0, server.address?.port].includes(localPort ?? -1),
      );
    const wanted = [...this.replacedFrom(['named']), ...this.replacedFrom(['default']).filter(isConfigured)];
    const refused = wanted.map(async ({ server, replacement }) => {
      if (replacement.kind === undefined) return [];
      const own = this.replacements.privateServerOf(replacement, replacement.kind);
      const prepared = own.ok ? await (work === 'dumps' ? own.value.dump() : own.value.prepare()) : own;
      return prepared.ok ? [] : [{ server, reason: prepared.error }];
    });
    const copied = this.replacements.all.find(
      ({ kind, server }) => kind !== undefined && !kind.startsEmpty && server.mentions.length > 0,
    );
    const shared = this.#named.filter((server) => this.guard.alwaysAllows(server));
    for (const hint of copied === undefined ? [] : sharedBrokerHints(shared, copied.server)) report(hint);
    return (await Promise.all(refused)).flat();
  }

  #isNew(server: OutsideServer): boolean {
    return !this.#replaced.has(keyOf(server)) && !this.closed.has(server) && !this.guard.alwaysAllows(server);
  }

  async #replace(
    server: OutsideServer,
    found: Pick<Judgement, 'server' | 'kind'>,
    source: Replaced['source'],
  ): Promise<void> {
    this.#replaced.set(keyOf(server), {
      server,
      replacement: await this.replacements.open(found.server, found.kind),
      source,
    });
  }

  async #replaceNamed(server: OutsideServer): Promise<readonly RefusedServer[]> {
    const { address, sockets, mentions, service } = server;
    const texts = mentions.flatMap(({ text }) => text ?? []).map((text) => parseConnectionString(text));
    if (address === null && sockets.length === 0)
      return [
        { server, reason: `its address cannot be read: ${texts.flatMap((text) => (text.ok ? [] : text.error))[0]}` },
      ];
    if (!(await isUp(server))) {
      const dependents = dependentsOf(server, this.plan);
      if (dependents.length > 0)
        return [{ server, reason: `it is down, and ${listed(dependents, 'and')} would wait for it: start it` }];
      const isNamed = address !== null && mentions.some(({ lacksPort }) => lacksPort !== true);
      return isNamed && possibleServers(server, this.plan).length === 0 ? this.closed.add(server, address) : [];
    }

    const judgement = await this.judge(server);
    const hostCounts = texts.map((text) => (text.ok ? text.value.addresses.length : 0));
    if (judgement.decision === 'private' && Math.max(service?.addresses.length ?? 0, ...hostCounts) > 1)
      return [{ server, reason: 'its URL lists several hosts, which one private server cannot replace' }];
    if (judgement.decision === 'private' || judgement.decision === 'refused')
      await this.#replace(server, judgement, 'named');
    return [];
  }

  async #findsStore(): Promise<boolean> {
    const hasStorePort = (ports: Iterable<number>): boolean =>
      [...ports].some((port) => storeAtPort(port) !== undefined);
    return (
      this.replacedFrom(['named', 'default']).length > 0 ||
      hasStorePort(this.listeners.oldPorts) ||
      storeProcesses().length > 0 ||
      hasStorePort((await publishedPorts()).values().map(({ port }) => port))
    );
  }
}

/** Resolves to the named servers of this machine. */
async function localServers(named: readonly OutsideServer[]): Promise<readonly OutsideServer[]> {
  const local = named.map(async (server) => {
    const { address } = server;
    return address === null || isLocalhost(address.host) || (await localAddressesOf(address)).length > 0
      ? [server]
      : [];
  });
  return (await Promise.all(local)).flat();
}

/** Returns the unix sockets whose paths stand anywhere in these variables, as in `mysql:unix_socket=/tmp/mysql.sock;dbname=shop`. */
function socketsIn(environments: readonly EnvironmentVariables[]): readonly string[] {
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

/** Returns a hint for each shared broker beside a copied database. */
function sharedBrokerHints(shared: readonly OutsideServer[], copied: OutsideServer): readonly Qualifier[] {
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
