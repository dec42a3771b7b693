/**
 * The ports that variables get in place of a store that is down, so that the store stays out of reach if it comes up during the test.
 * The test may start its own server at either address. So a closed port stays free until something listens at the original address.
 * It then becomes a replacement, which passes a connection on if the policy allows it.
 */
import { pause } from '../../../base/async/pause.ts';
import { type Qualifier, qualifier } from '../../../base/notices/qualifier.ts';
import { answers } from '../../../base/system/bind.ts';
import type { Address } from '../../../supervisor/participant.ts';
import { releasePort } from '../../../supervisor/ports/claims.ts';
import type { Move } from '../../../supervisor/services/moved-addresses.ts';
import { claimFreePort } from './free-port.ts';
import { describeServer, keyOf, type OutsideServer, variablesOf } from './named-servers.ts';
import type { RefusedServer } from './refusals.ts';
import type { Replacements } from './replacements.ts';

interface ClosedPort extends Move {
  readonly server: OutsideServer;
  /** Present once a server listens at `from`. */
  opening?: Promise<void>;
  /** Whether the last call that was seen has found no server. */
  isMissed?: boolean;
}

const pollMs = 20;

export class ClosedPorts {
  readonly #replacements: Replacements;
  readonly #all = new Map<string, ClosedPort>();
  readonly #closed = new AbortController();
  #watching: Promise<void> | null = null;

  constructor(replacements: Replacements) {
    this.#replacements = replacements;
  }

  get moves(): readonly Move[] {
    return [...this.#all.values()].map(({ from, to }) => ({ from, to }));
  }

  has(server: OutsideServer): boolean {
    return this.#all.has(keyOf(server));
  }

  async add(server: OutsideServer, from: Address): Promise<readonly RefusedServer[]> {
    const port = await claimFreePort();
    if (!port.ok) return [{ server, reason: port.error }];
    this.#all.set(keyOf(server), { server, from, to: { host: '127.0.0.1', port: port.value } });
    return [];
  }

  /** Call this when a program gets the ports in its variables. */
  watch(): void {
    const { signal } = this.#closed;
    const poll = async (): Promise<void> => {
      while (!signal.aborted)
        await Promise.all([pause(pollMs, signal), ...this.#all.values().map((one) => this.#look(one))]);
    };
    if (this.#all.size > 0) this.#watching ??= poll();
  }

  /** Call this before a call is judged, which may come sooner than the next poll. */
  async beforeCall(port: number): Promise<void> {
    const closed = this.#all.values().find(({ to }) => to.port === port);
    if (closed !== undefined) await this.#look(closed);
  }

  noteCall(port: number, isMissed: boolean): void {
    for (const closed of this.#all.values())
      if ([closed.from.port, closed.to.port].includes(port)) closed.isMissed = isMissed;
  }

  /** `seesAllCalls`: whether `noteCall` has got every call of the test. */
  failureHints(seesAllCalls: boolean): readonly Qualifier[] {
    return [...this.#all.values()].flatMap(({ server, opening, isMissed = !seesAllCalls }) =>
      isMissed && opening === undefined && variablesOf(server).length > 0
        ? qualifier(
            'closed-port',
            `${describeServer(server)} was down, so it is closed for the test: start it first, or give the entry that listens there the setting port`,
          )
        : [],
    );
  }

  async close(): Promise<void> {
    this.#closed.abort();
    await this.#watching;
    await Promise.all(this.moves.map(({ to }) => releasePort(to.port)));
  }

  async #look(closed: ClosedPort): Promise<void> {
    if (closed.opening === undefined && (await answers(closed.from.host, closed.from.port)))
      // It fails if the test has ended, or listens at that port itself.
      closed.opening ??= this.#replacements.reopen(closed.server, closed.to.port).catch(() => {});
    await closed.opening;
  }
}
