/**
 * One `stale-primary` between one caller and one server: which connections the fault resets, and what has come of the
 * fault.
 */
import type { Socket } from 'node:net';
import type { ReadOnlyFacts, ReadOnlyObstacle } from '../../supervisor/observe/model.ts';
import type { TlsPolicies } from '../calls/tls-policies.ts';
import type { Opening } from '../protocols/opening.ts';
import { StaleConnection, type StaleOptions, tlsObstacles } from './stale-connection.ts';

export class StalePrimary {
  readonly #ends: StaleOptions['ends'];
  readonly #tls: TlsPolicies;
  readonly #onChange: () => void;
  /** The Unix times of the last two refused writes of each open connection. 0 stands for none. */
  readonly #refusals = new Map<Socket, readonly [number, number]>();
  #facts: ReadOnlyFacts = { connections: 0, open: 0, error: null };

  /** `onChange` is called after each change of `facts`. */
  constructor(ends: StaleOptions['ends'], tls: TlsPolicies, onChange: () => void) {
    this.#ends = ends;
    this.#tls = tls;
    this.#onChange = onChange;
  }

  /** The facts go on changing after the heal, as long as a read-only connection is open. */
  get facts(): ReadOnlyFacts {
    return this.#facts;
  }

  /** Whether a connection with this opening would be read-only if it were opened again. Only such connections are reset. */
  canHit(opening: Opening, serverSocket: Socket): boolean {
    return opening.protocol !== 'other' && this.#obstacleOf(opening, serverSocket) === null;
  }

  /** Records why the fault misses a connection with this opening. Does nothing if there is no obstacle. */
  noteOpening(opening: Opening, serverSocket: Socket): void {
    const obstacle = this.#obstacleOf(opening, serverSocket);
    if (obstacle !== null) this.#noteObstacle(obstacle);
  }

  /** `other` is no obstacle here, because a database may have a second port, as for its metrics. */
  #obstacleOf({ protocol, isEncrypted }: Opening, serverSocket: Socket): ReadOnlyObstacle | null {
    if (protocol === 'encrypted') return protocol;
    const reason = isEncrypted ? this.#tls.whyKept(this.#ends, serverSocket) : null;
    return reason === null ? null : tlsObstacles[reason];
  }

  /** Returns the filter of a new connection. */
  connect(callerSocket: Socket, serverSocket: Socket, send: StaleOptions['send']): StaleConnection {
    const listener: StaleOptions['listener'] = {
      onReadOnly: () => {
        this.#update({ connections: this.#facts.connections + 1 });
        if (callerSocket.closed) return;
        this.#update({ open: this.#facts.open + 1 });
        callerSocket.once('close', () => {
          this.#refusals.delete(callerSocket);
          this.#update({ open: this.#facts.open - 1, stuck: this.#stuck });
        });
      },
      onError: (error) => {
        const [, lastMs = 0] = this.#refusals.get(callerSocket) ?? [];
        if (!callerSocket.closed) this.#refusals.set(callerSocket, [lastMs, Date.now()]);
        this.#update({ error: this.#facts.error ?? error, stuck: this.#stuck });
      },
      onObstacle: (obstacle) => this.#noteObstacle(obstacle),
    };
    return new StaleConnection({ ends: this.#ends, callerSocket, serverSocket, tls: this.#tls, listener, send });
  }

  get #stuck(): ReadOnlyFacts['stuck'] {
    const times = [...this.#refusals.values()].map(([ms]) => ms);
    return times.length === 0 ? undefined : { connections: times.length, twiceSinceMs: Math.max(...times) };
  }

  #noteObstacle(obstacle: ReadOnlyObstacle): void {
    if (this.#facts.obstacle === undefined) this.#update({ obstacle });
  }

  #update(change: Partial<ReadOnlyFacts>): void {
    this.#facts = { ...this.#facts, ...change };
    this.#onChange();
  }
}
