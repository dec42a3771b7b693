/**
 * The proxy for links: their rules, their counters, and the connections on them. Connections come in through `socks.ts`, `own-ports.ts` or
 * the tap. Each of these says who calls whom, so nothing here depends on how a connection has arrived.
 */
import type { Socket } from 'node:net';
import type { Random } from '../../base/ports.ts';
import type { CallFacts } from '../../supervisor/observe/model.ts';
import type { Link, LinkObservation, LinkRule } from '../link-backend.ts';
import { Connection } from './connection.ts';
import { type ConnectionRules, type Direction, wholeLink } from './link-policy.ts';

/** Who opens connections, and to whom. */
export interface Call {
  readonly caller: string;
  readonly server: string;
  /** Present if both are members on the fabric, which speak rafthttp. All other calls belong to the relay. */
  readonly isOnFabric?: true;
}

/** Where a server really listens. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** The options of every socket that the proxy carries. */
export const socketOptions = { allowHalfOpen: true, noDelay: true } as const;

/** The most connections of one caller to one server. One more replaces the oldest that was abandoned behind a cut, or else is reset. */
export const connectionsMax = 4_096;

interface Counter extends Link {
  passed: number;
  hit: number;
}

interface Route extends Call {
  readonly connections: Set<Connection>;
  /** Every chunk needs these, so they are not looked up each time. */
  rules: ConnectionRules;
  readonly counters: Readonly<Record<Direction, Counter>>;
}

export class LinkProxy {
  readonly #random: Random;
  readonly #onCall: (call: CallFacts) => void;
  readonly #connectionsMax: number;
  #rules: ReadonlyMap<string, LinkRule> = new Map();
  readonly #counters = new Map<string, Counter>();
  /** Has an entry for every call that was ever made. */
  readonly #routes = new Map<string, Route>();

  /** `onCall` is told of each new call through the relay, and whenever the number of its connections changes. */
  constructor(random: Random, onCall: (call: CallFacts) => void, max = connectionsMax) {
    this.#random = random;
    this.#onCall = onCall;
    this.#connectionsMax = max;
  }

  /** Replaces the rules of all links. They apply to open connections at once. */
  setRules(rules: readonly LinkRule[]): void {
    this.#rules = new Map(rules.map((rule) => [keyOf(rule.from, rule.to), rule]));
    for (const route of this.#routes.values()) {
      route.rules = this.rulesOf(route);
      // The kernel refuses connections without telling us, so a refusal counts on every link that has been in use.
      this.countRefusal(route);
      for (const connection of route.connections) connection.apply();
    }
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

  /** Counts a hit for an attempt to connect that a cut has stopped. */
  countBlockedAttempt(call: Call): void {
    this.#routeOf(call).counters.up.hit++;
  }

  /** Carries a new connection. `server` may still be connecting. Both sockets must have the `socketOptions`. */
  carry(call: Call, caller: Socket, server: Socket): void {
    const route = this.#routeOf(call);
    const { connections, counters } = route;
    const connection: Connection = new Connection(caller, server, {
      readsRaftHttp: call.isOnFabric === true,
      random: this.#random,
      rules: () => route.rules,
      count: (direction, fate, amount) => (counters[direction][fate] += amount),
      onClosed: () => connections.delete(connection) && this.#report(route),
    });
    connections.add(connection);
    if (connections.size > this.#connectionsMax) {
      const surplus = [...connections].find(({ isAbandoned }) => isAbandoned) ?? connection;
      connections.delete(surplus);
      surplus.reset();
    }
    connection.apply();
    this.#report(route);
  }

  /** See `LinkBackend.probe`. Nothing can be added under TLS, but members send their own heartbeat every 1.7 s. */
  probe(links: readonly Link[]): void {
    // The receiver of Raft messages is the one that opens the stream.
    for (const { from, to } of links)
      for (const connection of this.#routes.get(keyOf(to, from))?.connections ?? []) connection.probe();
  }

  observed(): readonly LinkObservation[] {
    return [...this.#counters.values()].map((counter) => ({ ...counter }));
  }

  /** Returns the calls that have open connections through the relay. The one with the most bytes on them comes first. */
  openCalls(): readonly Call[] {
    const bytesOf = ({ connections }: Route) => [...connections].reduce((sum, { bytes }) => sum + bytes, 0);
    return [...this.#routes.values()]
      .filter(({ isOnFabric, connections }) => !isOnFabric && connections.size > 0)
      .sort((a, b) => bytesOf(b) - bytesOf(a))
      .map(({ caller, server }) => ({ caller, server }));
  }

  /** Resets all connections. */
  close(): void {
    for (const { connections } of this.#routes.values()) for (const connection of connections) connection.reset();
  }

  #routeOf(call: Call): Route {
    const { caller, server, isOnFabric } = call;
    const known = this.#routes.get(keyOf(caller, server));
    if (known !== undefined) return known;
    const counterOf = (from: string, to: string): Counter => {
      const link: Link = isOnFabric ? { from, to } : { from, to, isRelayed: true };
      const counter = this.#counters.get(keyOf(from, to)) ?? { ...link, passed: 0, hit: 0 };
      this.#counters.set(keyOf(from, to), counter);
      return counter;
    };
    const counters = { up: counterOf(caller, server), down: counterOf(server, caller) };
    const route: Route = { ...call, connections: new Set(), rules: this.rulesOf(call), counters };
    this.#routes.set(keyOf(caller, server), route);
    this.#report(route);
    return route;
  }

  #report({ caller, server, isOnFabric, connections }: Route): void {
    if (!isOnFabric) this.#onCall({ caller, server, connections: connections.size });
  }
}

function keyOf(from: string, to: string): string {
  return `${from}>${to}`;
}
