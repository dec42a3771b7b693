/**
 * The rules and counters of the links between any two processes, and the connections on them. Whoever hands in a connection says who calls
 * whom, so nothing here depends on how it has arrived.
 */
import type { Socket } from 'node:net';
import type { Random } from '../../base/ports.ts';
import type { CallFacts } from '../../supervisor/observe/model.ts';
import { type ConnectionRules, type Direction, wholeLink } from '../fabric/link-policy.ts';
import type { LinkObservation, LinkRule } from '../link-backend.ts';
import { RelayedConnection } from './relayed-connection.ts';

/** Who opens connections, and to whom. */
export interface Call {
  readonly caller: string;
  readonly server: string;
}

/** The most connections of one caller to one server. One more replaces the oldest that was abandoned behind a cut, or else is reset. */
const connectionsMax = 4_096;

interface Counter {
  readonly from: string;
  readonly to: string;
  passed: number;
  hit: number;
}

interface Route extends Call {
  readonly connections: Set<RelayedConnection>;
  /** Every chunk needs these, so they are not looked up each time. */
  rules: ConnectionRules;
  readonly counters: Readonly<Record<Direction, Counter>>;
}

export class Relay {
  readonly #random: Random;
  readonly #connectionsMax: number;
  #rules: ReadonlyMap<string, LinkRule> = new Map();
  readonly #counters = new Map<string, Counter>();
  /** Has an entry for every call that was ever made. */
  readonly #routes = new Map<string, Route>();

  constructor(random: Random, max = connectionsMax) {
    this.#random = random;
    this.#connectionsMax = max;
  }

  /** Replaces the rules of all links. They apply to open connections at once. */
  setRules(rules: readonly LinkRule[]): void {
    this.#rules = new Map(rules.map((rule) => [keyOf(rule.from, rule.to), rule]));
    for (const route of this.#routes.values()) {
      route.rules = this.#rulesOf(route);
      // The kernel refuses connections without telling us, so a refusal counts on every link that has been in use.
      countRefusal(route);
      for (const connection of route.connections) connection.apply();
    }
  }

  /** Whether a new connection is to be refused. Nobody learns across a black hole that a server is down. */
  refuses(call: Call, isServerUp: boolean): boolean {
    const { up, down } = this.#rulesOf(call);
    return up.refuses === true || down.refuses === true || (!isServerUp && !up.cut && !down.cut);
  }

  /** Call this when a rule has made a connection fail before it could be handed in. */
  refused(call: Call): void {
    countRefusal(this.#routeOf(call));
  }

  /** Carries a new connection. `server` may still be connecting. Both sockets must allow half-open connections. */
  carry(call: Call, caller: Socket, server: Socket): void {
    const route = this.#routeOf(call);
    const { connections, counters } = route;
    const connection: RelayedConnection = new RelayedConnection(caller, server, this.#random, {
      rules: () => route.rules,
      count: (direction, fate) => counters[direction][fate]++,
      gone: () => connections.delete(connection),
    });
    connections.add(connection);
    if (connections.size > this.#connectionsMax) {
      const surplus = [...connections].find(({ isAbandoned }) => isAbandoned) ?? connection;
      connections.delete(surplus);
      surplus.reset();
    }
    if (route.rules.up.cut) counters.up.hit++;
    connection.apply();
  }

  observed(): readonly LinkObservation[] {
    return [...this.#counters.values()].map((counter) => ({ ...counter }));
  }

  /** Returns who has ever connected to whom, in the order of their first connections. */
  calls(): readonly CallFacts[] {
    return [...this.#routes.values()].map(({ caller, server, connections }) => ({
      caller,
      server,
      connections: connections.size,
    }));
  }

  /** Whether one of the two has ever connected to the other. */
  haveTalked(a: string, b: string): boolean {
    return this.#routes.has(keyOf(a, b)) || this.#routes.has(keyOf(b, a));
  }

  /** Returns the servers to which the caller has open connections. The one with the most bytes on them comes first. */
  usedBy(name: string): readonly string[] {
    const bytesOf = ({ connections }: Route) => [...connections].reduce((sum, { bytes }) => sum + bytes, 0);
    return [...this.#routes.values()]
      .filter(({ caller, connections }) => caller === name && connections.size > 0)
      .sort((a, b) => bytesOf(b) - bytesOf(a))
      .map(({ server }) => server);
  }

  /** Resets all connections. */
  close(): void {
    for (const { connections } of this.#routes.values()) for (const connection of connections) connection.reset();
  }

  #routeOf({ caller, server }: Call): Route {
    const route = this.#routes.get(keyOf(caller, server)) ?? {
      caller,
      server,
      connections: new Set(),
      rules: this.#rulesOf({ caller, server }),
      counters: { up: this.#counterOf(caller, server), down: this.#counterOf(server, caller) },
    };
    this.#routes.set(keyOf(caller, server), route);
    return route;
  }

  #rulesOf({ caller, server }: Call): ConnectionRules {
    const ruleOf = (from: string, to: string) => this.#rules.get(keyOf(from, to)) ?? wholeLink(from, to);
    return { up: ruleOf(caller, server), down: ruleOf(server, caller) };
  }

  #counterOf(from: string, to: string): Counter {
    const counter = this.#counters.get(keyOf(from, to)) ?? { from, to, passed: 0, hit: 0 };
    this.#counters.set(keyOf(from, to), counter);
    return counter;
  }
}

function countRefusal({ rules, counters }: Route): void {
  if (rules.up.refuses) counters.up.hit++;
  if (rules.down.refuses) counters.down.hit++;
}

function keyOf(from: string, to: string): string {
  return `${from}>${to}`;
}
