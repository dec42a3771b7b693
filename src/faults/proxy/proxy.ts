/**
 * The proxy for links: their rules, their counters, and the connections on the links. Connections come in through
 * `socks.ts`, `own-ports.ts` or the tap. Each of these three says who calls whom, so nothing here depends on how a
 * connection has arrived.
 */

import type { Server, Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { pollUntil } from '../../base/async/poll-until.ts';
import type { Random } from '../../base/ports.ts';
import { ok, type Result } from '../../base/result.ts';
import { tcpSockets } from '../../base/system/proc-net.ts';
import type { CallFacts, EtcdHolding } from '../../supervisor/observe/model.ts';
import type { Participant } from '../../supervisor/participant.ts';
import { type CallHooks, CallInterceptor } from '../calls/interceptor.ts';
import type { WriteRecording } from '../calls/recording.ts';
import type { EtcdUse } from '../model/etcd-use.ts';
import type { Direction, Link, LinkObservation, LinkRule } from '../model/link-backend.ts';
import { directions } from '../model/link-backend.ts';
import { whyUnsupported } from '../model/read-only-calls.ts';
import type { EtcdUseReader } from '../protocols/http/etcd-use-reader.ts';
import type { Opening } from '../protocols/opening.ts';
import { Connection, type FarEnd } from './connection.ts';
import type { EtcdClients } from './etcd-clients.ts';
import type { Firewall, Gate } from './firewall.ts';
import { type ConnectionRules, drops, isDropping, isStale, wholeLink } from './link-policy.ts';
import { LinkSurvey, type WriteDetectors } from './link-survey.ts';
import type { StalePrimary } from './stale-primary.ts';

/** Who opens connections, and to whom. */
export interface Call {
  readonly caller: string;
  readonly server: string;
  /** Present if both are members on the fabric, which speak rafthttp. All other calls belong to the relay. */
  readonly isOnFabric?: true;
}

/** The options of every socket that the proxy carries. */
export const socketOptions = { allowHalfOpen: true, noDelay: true } as const;

/** The limit per caller and server. A further connection replaces the oldest abandoned connection, or else is reset. */
export const connectionsMax = 4_096;

/** A cut waits this long at most for the responses to requests that have arrived while the cut was being prepared. */
const lastAnswersMs = 200;

interface Counter extends Link {
  passed: number;
  hit: number;
  released: number;
}

interface Route extends Call {
  readonly connections: Set<Connection>;
  /** Every chunk needs the rules, so they are not looked up each time. */
  rules: ConnectionRules;
  readonly counters: Readonly<Record<Direction, Counter>>;
  readonly survey: LinkSurvey;
  /** The last `stale-primary`, which stays here after its heal. Null if there has been none. */
  stalePrimary: StalePrimary | null;
  /** As of the last `updateHoldings`. */
  holds: readonly EtcdHolding[];
}

/** What the relay needs to drop packets. */
export interface Dropping {
  readonly firewall: Firewall;
  /** Whether this process now ignores the packets of a mute socket. */
  ignoresMute(name: string): boolean;
  /** Called if the packets of a new connection cannot be dropped. The connection's bytes are held all the same. */
  onFailed(message: string): void;
}

export class LinkProxy {
  readonly #random: Random;
  readonly #onCall: (call: CallFacts) => void;
  readonly #connectionsMax: number;
  #rules: ReadonlyMap<string, LinkRule> = new Map();
  readonly #counters = new Map<string, Counter>();
  /** Has an entry for every call that was ever made. */
  readonly #routes = new Map<string, Route>();
  /** When each call last had a connection or an attempt, in Unix time. */
  readonly #contactsMs = new Map<string, number>();
  /** The relay's open ports. */
  readonly #listeners = new Map<Server, Call>();
  readonly #portClosers: (() => void)[] = [];
  /** While this is null, a cut that should drop packets only holds bytes. */
  dropping: Dropping | null = null;
  /** While this is null, the calls on new connections cannot be counted. */
  callHooks: CallHooks | null = null;
  /** Null unless the writes on new connections are recorded. */
  recording: WriteRecording | null = null;
  /** Null unless new connections to etcd are read. */
  etcdClients: EtcdClients | null = null;
  /** Null unless new connections are read for `CallFacts.hasWritten`. */
  writeDetectors: WriteDetectors | null = null;
  /** Whether requests count for `CallFacts.inSteps`. */
  areStepsRunning = false;
  /** While this is null, a rule with `isStale` has no effect. */
  newStalePrimary: ((call: Call, onChange: () => void) => StalePrimary) | null = null;
  /** The declared services, each with those of its addresses that are on this machine, as IP addresses. */
  services: readonly Pick<Participant, 'name' | 'addresses'>[] = [];
  /**
   * The processes that have containers, with the addresses of the containers. The last process to publish comes first.
   */
  published: LinkProxy['services'] = [];

  /** `onCall` is invoked for each new call through the relay, and whenever a call's facts change. */
  constructor(random: Random, onCall: (call: CallFacts) => void, max = connectionsMax) {
    this.#random = random;
    this.#onCall = onCall;
    this.#connectionsMax = max;
  }

  /**
   * Call this before `setRules`. While the firewall is being set, the kernel still acknowledges requests. The callers
   * of those requests would wait for a response with nothing to retransmit, so TCP_USER_TIMEOUT would not fire, which
   * is rare behind a real firewall. So callers are cut first, and those requests get their responses.
   */
  async prepareCuts(rules: readonly LinkRule[]): Promise<void> {
    const cut = rules.filter(drops).flatMap(({ from, to }) => this.#routes.get(keyOf(from, to)) ?? []);
    const connections = cut.flatMap((route) => (route.rules.up.cut ? [] : [...route.connections]));
    if (this.dropping === null || connections.length === 0) return;
    const before = connections.map(({ bytes }) => bytes);
    this.#setNewGates(connections.map(({ gates: [caller] }) => ({ ...caller, isDeaf: true })));
    // The sockets are read between these two turns.
    await nextTurn();
    await nextTurn();
    const busy = connections.filter(({ bytes }, at) => bytes !== before[at]);
    await pollUntil(() => !busy.some(({ awaitsAnswer }) => awaitsAnswer), { timeoutMs: lastAnswersMs });
  }

  /** Replaces the rules of all links. The rules apply to open connections at once. Fails if the firewall does. */
  setRules(rules: readonly LinkRule[]): Result<void, string> {
    this.#rules = new Map(rules.map((rule) => [keyOf(rule.from, rule.to), rule]));
    this.#settleHealed();
    const freshRoutes = [...this.#routes.values()].filter(({ rules }) => !isStale(rules));
    for (const route of this.#routes.values()) route.rules = this.rulesOf(route);
    for (const closeRefusingPorts of this.#portClosers) closeRefusingPorts();
    const set = this.dropping?.firewall.set(this.#gates()) ?? ok(undefined);
    for (const route of this.#routes.values()) {
      // The kernel refuses connections without telling us, so a refusal counts on every link that has been in use.
      this.countRefusal(route);
      if (isInUse(route)) this.countCut(route);
      for (const connection of route.connections) connection.apply();
    }
    for (const route of freshRoutes) if (isStale(route.rules)) this.#failOver(route);
    return set;
  }

  /**
   * Registers a function that closes the ports at which new rules refuse connections. The function runs before a heal
   * lets packets through. Otherwise a handshake that has waited for a dead server could succeed, and end with a reset.
   */
  addPortCloser(closeRefusingPorts: () => void): void {
    this.#portClosers.push(closeRefusingPorts);
  }

  /** Call this when a relay port starts listening. Across a cut that drops packets, the port ignores handshakes. */
  guard(call: Call, listener: Server): void {
    this.#listeners.set(listener, call);
    if (this.dropsPackets(call)) this.#setNewGates([this.#gateOf(listener, call)]);
  }

  /** Closes a port of the relay. The port's connections stay. */
  closePort(listener: Server): void {
    this.#listeners.delete(listener);
    listener.close();
  }

  dropsPackets(call: Call): boolean {
    return this.dropping !== null && isDropping(this.rulesOf(call));
  }

  /** Returns the caller's port of the connection that the relay has passed on from this port, or null if there is none. */
  originOf(port: number): number | null {
    for (const { connections } of this.#routes.values())
      for (const { serverSocket, callerSocket } of connections)
        if (serverSocket.localPort === port) return callerSocket.remotePort ?? 0;
    return null;
  }

  /** Whether the caller has ever tried to connect to the server. */
  hasSeen({ caller, server }: Call): boolean {
    return this.#routes.has(keyOf(caller, server));
  }

  noteContact({ caller, server }: Call): void {
    this.#contactsMs.set(keyOf(caller, server), Date.now());
  }

  /**
   * Whether the call has had a connection, or an attempt, since this Unix time. Under a rule that refuses connections
   * the call counts as attempted, because the kernel refuses the connections without telling us.
   */
  hasContactSince(call: Call, sinceMs: number): boolean {
    const key = keyOf(call.caller, call.server);
    const route = this.#routes.get(key);
    if (route === undefined) return false;
    const isRefusing = directions.some((direction) => route.rules[direction].refuses);
    return isRefusing || isInUse(route) || (this.#contactsMs.get(key) ?? 0) >= sinceMs;
  }

  rulesOf({ caller, server }: Call): ConnectionRules {
    const ruleOf = (from: string, to: string) => this.#rules.get(keyOf(from, to)) ?? wholeLink(from, to);
    return { up: ruleOf(caller, server), down: ruleOf(server, caller) };
  }

  /** Counts a hit for each rule that refuses this call. */
  countRefusal(call: Call): void {
    const { rules, counters } = this.#routeOf(call);
    if (rules.up.refuses) counters.up.hit++;
    if (rules.down.refuses) counters.down.hit++;
  }

  /** Counts a hit for each direction of this call that is cut. */
  countCut(call: Call): void {
    const { rules, counters } = this.#routeOf(call);
    for (const direction of directions) if (rules[direction].cut) counters[direction].hit++;
  }

  /** Counts a hit for datagrams, which belong to no call. */
  countDatagrams({ from, to }: Link): void {
    this.#counterOf({ from, to, isRelayed: true }).hit++;
  }

  /** Counts a hit for an attempt to connect that a cut has stopped. */
  countBlockedAttempt(call: Call): void {
    this.#routeOf(call).counters.up.hit++;
  }

  /** Carries a new connection. `server` may still be connecting. Both sockets must have the `socketOptions`. */
  carry(call: Call, caller: Socket, server: Socket): void {
    const route = this.#routeOf(call);
    const { connections, counters } = route;
    const hooks = call.isOnFabric ? null : this.callHooks;
    const stale = isStale(route.rules) ? route.stalePrimary : null;
    const onOpening = (opening: Opening) => {
      connection.opening = opening;
      if (isStale(route.rules)) route.stalePrimary?.noteOpening(opening, server);
    };
    const connection: Connection = new Connection(caller, server, {
      readsRaftHttp: call.isOnFabric === true,
      random: this.#random,
      rules: () => route.rules,
      count: (direction, fate, amount) => (counters[direction][fate] += amount),
      intercept:
        hooks === null
          ? undefined
          : (wire) => new CallInterceptor(call, wire, hooks, this.recording?.recorderFor(call, server)),
      etcdReader: call.isOnFabric ? undefined : this.etcdClients?.readerFor(call.caller, call.server),
      survey: call.isOnFabric
        ? undefined
        : route.survey.connect(this.writeDetectors, onOpening, () => this.areStepsRunning),
      makeStale: stale === null ? undefined : (send) => stale.connect(caller, server, send),
      onClosed: () => {
        this.noteContact(call);
        if (connections.delete(connection)) this.#report(route);
      },
    });
    connections.add(connection);
    if (connections.size > this.#connectionsMax) {
      const surplus = [...connections].find(({ isAbandoned }) => isAbandoned) ?? connection;
      connections.delete(surplus);
      surplus.reset();
    }
    connection.apply();
    // The handshake of the caller may have come just before a cut.
    server.once('connect', () => {
      if (this.dropsPackets(call)) this.#setNewGates(this.#gates());
    });
    this.#report(route);
  }

  /**
   * Silences the open connections between the ends of these links, whoever has opened the connections. Returns how many
   * there are.
   */
  silence(links: readonly Link[]): number {
    const keys = new Set(links.flatMap(({ from, to }) => [keyOf(from, to), keyOf(to, from)]));
    const open = [...keys]
      .flatMap((key) => [...(this.#routes.get(key)?.connections ?? [])])
      .filter(({ isAbandoned }) => !isAbandoned);
    for (const connection of open) connection.silence();
    this.#setNewGates(open.flatMap(({ gates }) => gates));
    return open.length;
  }

  /** Responses that the rule has delayed are sent at once. Returns the same as `CallLedger.remove`. */
  removeCallRule(id: number): string | null {
    const unhit = this.callHooks?.ledger.remove(id) ?? null;
    for (const { connections } of this.#routes.values())
      for (const { interceptor } of connections) interceptor?.endDelays(id);
    return unhit;
  }

  /** See `LinkBackend.probe`. Nothing can be added under TLS, but members send their own heartbeat every 1.7 s. */
  probe(links: readonly Link[]): void {
    // The receiver of Raft messages is the member that opens the stream.
    for (const { from, to } of links)
      for (const connection of this.#routes.get(keyOf(to, from))?.connections ?? []) connection.probe();
  }

  observed(): readonly LinkObservation[] {
    return [...this.#counters.values()].map((counter) => ({ ...counter }));
  }

  /** Returns the facts of all calls through the relay. */
  calls(): readonly CallFacts[] {
    this.updateHoldings();
    return [...this.#routes.values()].filter(({ isOnFabric }) => !isOnFabric).map(factsOf);
  }

  /** Returns the calls with open connections through the relay, in descending order of bytes. */
  openCalls(): readonly Call[] {
    const bytesOf = ({ connections }: Route) => [...connections].reduce((sum, { bytes }) => sum + bytes, 0);
    return [...this.#routes.values()]
      .filter(isInUse)
      .sort((a, b) => bytesOf(b) - bytesOf(a))
      .map(({ caller, server }) => ({ caller, server }));
  }

  /**
   * Returns the calls on which a socket still waits to retransmit what a healed cut has dropped: a handshake, data, or a close. The kernel
   * says so for both ends of each connection, unless one is on another machine.
   */
  retransmittingCalls(): readonly Call[] {
    const waiting = this.dropping === null ? [] : tcpSockets().filter(({ isRetransmitting }) => isRetransmitting);
    if (waiting.length === 0) return [];
    const pairs = new Set(waiting.flatMap(({ localPort: a, remotePort: b }) => [`${a} ${b}`, `${b} ${a}`]));
    // A silenced connection stays so.
    const waits = ({ socket, isDeaf, isMute }: Gate): boolean =>
      'localPort' in socket && !isDeaf && !isMute && pairs.has(`${socket.localPort} ${socket.remotePort}`);
    const ofConnections = [...this.#routes.values()].filter(({ connections }) =>
      connections.values().some(({ gates }) => gates.some(waits)),
    );
    const open = new Set(
      this.#gates().flatMap(({ socket }) => ('localPort' in socket ? `${socket.remotePort} ${socket.localPort}` : [])),
    );
    const called = new Set(
      waiting.flatMap(({ localPort, remotePort }) => (open.has(`${localPort} ${remotePort}`) ? [] : remotePort)),
    );
    const ofHandshakes = [...this.#listeners].flatMap(([listener, call]) => {
      const address = listener.address();
      return typeof address === 'object' && address !== null && called.has(address.port) ? call : [];
    });
    const calls = [...ofConnections, ...ofHandshakes].map(
      ({ caller, server }) => [keyOf(caller, server), { caller, server }] as const,
    );
    return [...new Map(calls).values()];
  }

  etcdUses(): readonly EtcdUse[] {
    const readersOf = (name: string) =>
      [...this.#routes.values()].flatMap((route) => (route.caller === name ? etcdReadersOf(route) : []));
    return this.etcdClients?.uses(readersOf) ?? [];
  }

  /** Reports the calls whose `holds` have changed. A lease expires without a message, so call this periodically. */
  updateHoldings(): void {
    for (const route of this.#routes.values()) {
      if (route.isOnFabric || this.etcdClients?.members.has(route.server) !== true) continue;
      const holds = this.etcdClients.holdingsOf(route.caller, route.server, etcdReadersOf(route));
      if (holds.join() === route.holds.join()) continue;
      route.holds = holds;
      this.#report(route);
    }
  }

  /** Resets all connections. */
  close(): void {
    for (const { connections } of this.#routes.values()) for (const connection of connections) connection.reset();
  }

  /**
   * Begins a `stale-primary`, and resets the connections that the fault can make read-only when they are opened again.
   */
  #failOver(route: Route): void {
    const stale = this.newStalePrimary?.(route, () => this.#report(route)) ?? null;
    route.stalePrimary = stale;
    if (stale === null) return;
    // A connection that has sent nothing yet is taken for what the other connections on its link are.
    const mayBeDatabase = whyUnsupported(factsOf(route)) === null;
    for (const connection of route.connections) {
      const { opening, serverSocket, isAbandoned } = connection;
      if (isAbandoned) continue;
      if (opening !== null) stale.noteOpening(opening, serverSocket);
      if (opening === null ? mayBeDatabase : stale.canHit(opening, serverSocket)) connection.reset();
    }
    this.#report(route);
  }

  #gates(): readonly Gate[] {
    const connections = [...this.#routes.values()].flatMap((route) => [...route.connections]);
    const ports = [...this.#listeners].map(([listener, call]) => this.#gateOf(listener, call));
    return [...ports, ...connections.flatMap(({ gates }) => gates)];
  }

  #gateOf(listener: Server, call: Call): Gate {
    return { socket: listener, isDeaf: this.dropsPackets(call), isMute: false };
  }

  #setNewGates(gates: readonly Gate[]): void {
    const set = this.dropping?.firewall.set(gates);
    if (set?.ok === false) this.dropping?.onFailed(set.error);
  }

  /**
   * Settles the connections on which packets are about to flow again. The connections' routes still have the old rules.
   */
  #settleHealed(): void {
    const { dropping } = this;
    const healed = [...this.#routes.values()].filter((route) =>
      directions.some((direction) => drops(route.rules[direction]) && !drops(this.rulesOf(route)[direction])),
    );
    if (dropping === null || healed.length === 0) return;
    const farEndOf = farEnds();
    for (const { caller, server, connections } of healed) {
      const isUnheard = { up: dropping.ignoresMute(server), down: dropping.ignoresMute(caller) };
      // A socket in a container or on another machine cannot be seen.
      const isUnseen = [...this.services, ...this.published].some(({ name }) => name === server);
      const endOf = (socket: Socket, direction: Direction) =>
        isUnseen && direction === 'down' ? 'open' : farEndOf(socket);
      for (const connection of connections) connection.settle(endOf, (direction) => isUnheard[direction]);
    }
  }

  #counterOf(link: Link): Counter {
    return this.#counters.getOrInsertComputed(keyOf(link.from, link.to), () => ({
      ...link,
      passed: 0,
      hit: 0,
      released: 0,
    }));
  }

  #routeOf(call: Call): Route {
    const { caller, server, isOnFabric } = call;
    const known = this.#routes.get(keyOf(caller, server));
    if (known !== undefined) return known;
    const counterOf = (from: string, to: string) =>
      this.#counterOf(isOnFabric ? { from, to } : { from, to, isRelayed: true });
    const counters = { up: counterOf(caller, server), down: counterOf(server, caller) };
    const survey = new LinkSurvey(() => this.#report(route));
    const rules = this.rulesOf(call);
    const route: Route = { ...call, connections: new Set(), rules, counters, survey, stalePrimary: null, holds: [] };
    this.#routes.set(keyOf(caller, server), route);
    if (isStale(rules)) this.#failOver(route);
    this.#report(route);
    return route;
  }

  #report(route: Route): void {
    if (!route.isOnFabric) this.#onCall(factsOf(route));
  }
}

function factsOf({ caller, server, connections, survey, stalePrimary, holds }: Route): CallFacts {
  const facts = { caller, server, connections: connections.size, ...survey.facts, ...(holds.length > 0 && { holds }) };
  return stalePrimary === null ? facts : { ...facts, readOnly: stalePrimary.facts };
}

function etcdReadersOf({ connections }: Route): readonly EtcdUseReader[] {
  return [...connections].flatMap(({ isAbandoned, etcdReader }) => (isAbandoned ? [] : (etcdReader ?? [])));
}

/** Whether the relay carries a connection on this route that both sides still have. */
function isInUse({ isOnFabric, connections }: Route): boolean {
  return !isOnFabric && [...connections].some(({ isAbandoned }) => !isAbandoned);
}

function farEnds(): (socket: Socket) => FarEnd {
  const portsOf = (sockets: ReturnType<typeof tcpSockets>) =>
    new Set(sockets.map(({ localPort, remotePort }) => `${localPort} ${remotePort}`));
  // One reading can skip a socket while others come and go, so a socket is gone only if both readings miss the socket.
  const [open, all] = [portsOf(tcpSockets('established')), portsOf(tcpSockets())];
  return ({ localPort, remotePort }) => {
    const ports = `${remotePort} ${localPort}`;
    return open.has(ports) || all.size === 0 ? 'open' : all.has(ports) ? 'closed' : 'gone';
  };
}

function keyOf(from: string, to: string): string {
  return `${from}>${to}`;
}
