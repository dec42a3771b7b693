/**
 * The supervisor's side of the relay (`--links`): how processes enter the proxy, and which servers the processes call.
 */

import { isHidden } from '../../base/system/proc.ts';
import type { CallFacts } from '../../supervisor/observe/model.ts';
import type { Address } from '../../supervisor/participant.ts';
import { localAddressesOf } from '../../supervisor/services/network.ts';
import type { Service } from '../../supervisor/services/service.ts';
import type { Link, LinkObservation, LinkRule } from '../model/link-backend.ts';
import { endsOf, namesOf, othersThan } from '../model/link-resolver.ts';
import type { LiveParticipant } from '../model/live-state.ts';
import type { ProcessHandle } from '../model/processes.ts';
import { callsOn } from '../model/read-only-calls.ts';
import type { Outcome } from '../model/tools.ts';
import { drops } from '../proxy/link-policy.ts';
import type { Call } from '../proxy/proxy.ts';
import type { ProxyThread } from '../proxy/thread.ts';
import { type Bypass, tcpBypasses, unixBypasses } from './bypasses.ts';
import { directLinks, type LinkEnd } from './direct-connections.ts';
import { gapsOf } from './link-gaps.ts';
import { RelayCalls } from './relay-calls.ts';

const tapAdvice = 'add CAP_SYS_PTRACE (docker run --cap-add SYS_PTRACE), or set CLUSTERCTL_TAP=off';

export class Relay {
  readonly calls: RelayCalls;
  /** The launcher and its first arguments. Null if processes get addresses of their own instead. */
  readonly tap: readonly string[] | null;
  /** The servers for which each caller has an address of its own. */
  readonly ownServers = new Map<string, Set<string>>();
  readonly #callsByPort = new Map<number, Call>();
  #services: readonly Service[] = [];
  /** The addresses of each process's containers, as JSON. */
  readonly #published = new Map<string, string>();
  readonly #proxy: ProxyThread;
  /** Null if the relay can drop packets. */
  readonly #whyNoDrop: string | null;

  constructor(proxy: ProxyThread, tap: readonly string[] | null, whyNoDrop: string | null) {
    this.#proxy = proxy;
    this.tap = tap;
    this.calls = new RelayCalls(proxy);
    this.#whyNoDrop = whyNoDrop;
  }

  /** Whether a cut also stops keep-alives and handshakes. */
  get dropsPackets(): boolean {
    return this.#whyNoDrop === null;
  }

  /** Resolves to the stable port at which the caller reaches this server address. Rejects if no port is free. */
  async portFor(call: Call, address: Address): Promise<number> {
    const port = await this.#proxy.ask('portFor', call, address);
    if (!port.ok) throw new Error(port.error);
    this.ownServers.set(call.caller, (this.ownServers.get(call.caller) ?? new Set<string>()).add(call.server));
    this.#callsByPort.set(port.value, call);
    return port.value;
  }

  /** Returns the call for which `portFor` has opened this port, if any. */
  callAt(port: number): Call | undefined {
    return this.#callsByPort.get(port);
  }

  /** See `RelayBackend.silence`. */
  async silence(links: readonly Link[]): Promise<boolean> {
    const count = await this.#proxy.ask('silence', links);
    if (!count.ok) throw new Error(count.error);
    return count.value > 0;
  }

  /** See `RelayBackend.prepareStalePrimary`. */
  prepareStalePrimary(tlsCallers: readonly string[]): Promise<Outcome> {
    return this.#proxy.ask('prepareStalePrimary', tlsCallers);
  }

  /** See `RelayBackend.callsOn`. */
  callsOn(links: readonly Link[]): readonly CallFacts[] {
    return callsOn(links, this.#proxy.calls);
  }

  /** Resolves to all calls as they are now. Those of an observation lag by up to half a second. Never rejects. */
  async freshCalls(): Promise<readonly CallFacts[]> {
    const calls = this.#proxy.isStarted ? await this.#proxy.ask('calls') : null;
    return calls?.ok ? calls.value : this.#proxy.calls;
  }

  /** See `RelayBackend.freshCallsOn`. */
  async freshCallsOn(links: readonly Link[]): Promise<readonly CallFacts[]> {
    return callsOn(links, await this.freshCalls());
  }

  /** Resolves to the counters of the links that the relay has carried so far. */
  async traffic(): Promise<readonly LinkObservation[]> {
    const observed = this.#proxy.isStarted ? await this.#proxy.ask('observed') : null;
    return observed?.ok ? observed.value.filter(({ isRelayed }) => isRelayed) : [];
  }

  /** Resolves to whether one of these calls has had a connection or an attempt since this Unix time. True if unknown. */
  async hasContactSince(calls: readonly Call[], sinceMs: number): Promise<boolean> {
    const answer = await this.#proxy.ask('hasContactSince', calls, sinceMs);
    return !answer.ok || answer.value;
  }

  /** Replaces the services. Open connections stay as they are. */
  async setServices(services: readonly Service[]): Promise<void> {
    this.#services = services;
    const local = services.map(async ({ name, addresses }) => ({
      name,
      addresses: (await Promise.all(addresses.map(localAddressesOf))).flat(),
    }));
    await this.#proxy.ask('setServices', await Promise.all(local));
  }

  /** Resolves to the port from which a connection has come, which the relay may have passed on from `port`. Null if unknown. */
  async originOf(port: number): Promise<number | null> {
    const origin = await this.#proxy.ask('originOf', port);
    return origin.ok ? (origin.value ?? port) : null;
  }

  /** Makes connections to these addresses of containers links to the process, also while the process is down. */
  publish(name: string, addresses: readonly Address[]): void {
    const key = JSON.stringify(addresses);
    if (this.#published.get(name) === key) return;
    this.#published.set(name, key);
    void this.#proxy.ask('publish', name, addresses);
  }

  /** Says which connection on these links bypasses the relay now, and the remedy. Null if none does. */
  bypass(links: readonly Link[], processes: readonly LinkEnd[]): string | null {
    const [direct] = directLinks(links, processes, this.#services);
    const missed = this.missedAmong(endsOf(links));
    if (missed !== null || direct === undefined) return missed;
    return `${direct.from} and ${direct.to} have a connection that bypasses the relay: ${addressAdvice(this.#serviceOn([direct]))}`;
  }

  /** Names one of these processes whose connection the tap has ever missed, and the remedy. Null if there is none. */
  missedAmong(names: readonly string[]): string | null {
    const caller = names.find((name) => this.#proxy.missedCallers.has(name));
    return caller === undefined ? null : `the tap has missed a connection of ${caller}: ${tapAdvice}`;
  }

  /** Resolves to the connections of these processes to each other and to services that the relay does not carry. */
  async bypasses(processes: readonly LinkEnd[]): Promise<readonly Bypass[]> {
    const services = this.#services;
    const direct = await tcpBypasses(processes, services, (server) =>
      addressAdvice(services.find(({ name }) => name === server)),
    );
    const launchers = await this.#proxy.ask('launchers');
    return [...direct, ...unixBypasses(processes, services, launchers.ok ? launchers.value : [])];
  }

  #serviceOn(links: readonly Link[]): Service | undefined {
    return this.#services.find(({ name }) => endsOf(links).includes(name));
  }

  /** Call this when a process has started, under the tap or not. */
  started(name: string, pid: number, isEtcd: boolean): void {
    if (isEtcd) void this.#proxy.ask('followEtcdClients', [name]);
    this.#proxy.pids.set(name, pid);
    void this.#proxy.ask('setRunning', name, true);
  }

  exited(name: string): void {
    this.#proxy.pids.delete(name);
    void this.#proxy.ask('setRunning', name, false);
  }

  /** See `LinkBackend.whyUnused`. `tapped` has the names of the processes that run under the tap. */
  whyUnused(links: readonly Link[], tapped: readonly string[], processes: readonly ProcessHandle[]): string | null {
    if (links.some(({ from, to }) => this.#hasCalled(from, to) || this.#hasCalled(to, from))) return null;
    const contained = processes.filter(
      ({ name, containers }) => endsOf(links).includes(name) && containers?.states().length,
    );
    if (contained.length > 0)
      return `no connection on these links has passed the relay, which carries only those from processes of the run to the published ports of ${contained.map(({ name }) => name).join(', ')}`;
    const isTapped = tapped.some((name) => endsOf(links).includes(name));
    const hidden = processes.find(
      ({ name, pids }) => isTapped && endsOf(links).includes(name) && pids().some(isHidden),
    );
    if (hidden !== undefined)
      return `no connection on these links has passed the relay, and the tap cannot inspect ${hidden.name}: if it has connections on them, ${tapAdvice}`;
    const service = this.#serviceOn(links);
    if (service !== undefined) {
      const advice = isTapped ? '' : `; ${variableAdvice(service)}`;
      return `no connection to ${service.name} has passed the relay yet: make the application connect over TCP, not a unix socket${advice}`;
    }
    const why = isTapped
      ? 'these processes have not connected to each other over TCP'
      : 'a process bypasses the relay unless it takes its addresses from CLUSTERCTL_ENDPOINTS or CLUSTERCTL_PORT_NAME';
    return `no connection on these links has passed the relay: ${why}`;
  }

  /** See `LinkBackend.gaps`. */
  async gaps(rules: readonly LinkRule[], processes: readonly ProcessHandle[]): Promise<readonly string[]> {
    const launchers = await this.#proxy.ask('launchers');
    const gaps = [
      ...gapsOf(rules, processes, launchers.ok ? launchers.value : [], this.#services),
      ...this.#services.flatMap((service) => this.#unseenCallers(service, rules)),
    ];
    if (this.#whyNoDrop === null || !rules.some(drops)) return gaps;
    return [
      `no packet is dropped (${this.#whyNoDrop}): bytes are held, but connect() and keep-alives succeed`,
      ...gaps,
    ];
  }

  /**
   * Names the processes that have the relay's address for a service, but have never used that address. Such processes
   * may read the real address from a file, and `bypass` finds only the connections that are open at the moment.
   */
  #unseenCallers(service: Service, links: readonly Link[]): readonly string[] {
    const { name } = service;
    const callers = endsOf(links.filter(({ from, to }) => from === name || to === name)).filter(
      (caller) => this.ownServers.get(caller)?.has(name) && !this.#hasCalled(caller, name),
    );
    if (callers.length === 0) return [];
    return [
      `no connection from ${callers.join(', ')} to ${name} has passed the relay, and direct ones are not hit: ${variableAdvice(service)}`,
    ];
  }

  #hasCalled(caller: string, server: string): boolean {
    return this.#proxy.calls.some((call) => call.caller === caller && call.server === server);
  }

  /** See `LinkProxy.retransmittingCalls`. Empty if the relay has failed. */
  async retransmittingCalls(): Promise<readonly Call[]> {
    const calls = await this.#proxy.ask('retransmittingCalls');
    return calls.ok ? calls.value : [];
  }

  /** Adds the relay state to each participant, and a participant for each caller outside the run. */
  async withCalls(
    processes: readonly LiveParticipant[],
    tapped: readonly string[],
  ): Promise<readonly LiveParticipant[]> {
    const [open, calls] = await Promise.all([this.#proxy.ask('openCalls'), this.freshCalls()]);
    const clients = othersThan(namesOf(processes), [...this.ownServers.keys()]).map(
      (name): LiveParticipant => ({ name, entry: name, addresses: [], state: 'running', paused: false }),
    );
    return [...processes, ...clients].map((participant) => {
      const used = open.ok
        ? open.value.flatMap(({ caller, server }) => (caller === participant.name ? [server] : []))
        : [];
      const called = namesOf(processes).filter((server) => this.#hasCalled(participant.name, server));
      const holders = calls.flatMap(({ caller, server, holds }) =>
        caller === participant.name && holds !== undefined ? { caller, server, holds } : [],
      );
      if (tapped.includes(participant.name))
        return {
          ...participant,
          relay: { servers: othersThan([participant.name], namesOf(processes)), used, called, holders, isTapped: true },
        };
      // A service with only a unix socket has no port in the relay. A fault on the service says so.
      const services = participant.process && !participant.etcd ? namesOf(this.#services) : [];
      return {
        ...participant,
        relay: { servers: [...(this.ownServers.get(participant.name) ?? []), ...services], used, called, holders },
      };
    });
  }
}

function variableAdvice({ name, env }: Service): string {
  return env.length === 0
    ? `name the variable that holds its address in services.${name}.env, and restart the process`
    : `the process must take the address from ${env.join(' or ')}, and no file may override that`;
}

function addressAdvice(service: Service | undefined): string {
  return service === undefined
    ? 'take every address from CLUSTERCTL_ENDPOINTS or CLUSTERCTL_PORT_NAME, none from a configuration or the member list'
    : variableAdvice(service);
}
