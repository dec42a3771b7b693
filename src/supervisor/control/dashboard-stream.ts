/**
 * The supervisor's end of a `dashboard` connection. Only the newest state is sent, and only when the client has read
 * the previous one. A suspended dashboard therefore costs no memory, and catches up when it resumes.
 */
import { observationDelta } from '../observe/delta.ts';
import type { Observation } from '../observe/model.ts';
import type { Observer } from '../observe/observer.ts';
import type { Terminals } from '../process/terminals.ts';
import type { DashboardInput, DashboardUpdate } from './protocol.ts';

/** Minimum interval between two observations. */
const observationIntervalMs = 100;

export interface DashboardBackend {
  readonly observer: Pick<Observer, 'observation' | 'subscribe' | 'watchRaftLogs'>;
  readonly terminals: Terminals;
}

export interface DashboardSink {
  send(update: DashboardUpdate): void;
  /** Whether earlier updates are still buffered. */
  isFull(): boolean;
}

export class DashboardStream {
  readonly #backend: DashboardBackend;
  readonly #sink: DashboardSink;
  readonly #unsubscribe: () => void;
  #unwatchScreen: (() => void) | null = null;
  #unwatchRaftLogs: (() => void) | null = null;
  #sentObservation: Observation | null = null;
  #unsentScreen: DashboardUpdate | null = null;
  #timer: NodeJS.Timeout | null = null;

  constructor(backend: DashboardBackend, sink: DashboardSink) {
    this.#backend = backend;
    this.#sink = sink;
    this.#unsubscribe = backend.observer.subscribe(() => {
      this.#timer ??= setTimeout(() => {
        this.#timer = null;
        this.flush();
      }, observationIntervalMs);
    });
    this.flush();
  }

  take(input: DashboardInput): void {
    const { terminals } = this.#backend;
    if (input.type === 'input') terminals.type(input.name, input.text);
    else if (input.type === 'resize') terminals.resize(input.name, { columns: input.columns, rows: input.rows });
    else {
      this.#watchScreen(input.name);
      this.#watchRaftLogs(input.raftLogs === true);
    }
  }

  /** Sends what has changed, unless the sink is full. Call this when the sink has drained. */
  flush(): void {
    if (this.#sink.isFull()) return;
    const observation = this.#backend.observer.observation();
    if (observation !== this.#sentObservation)
      this.#sink.send({ delta: observationDelta(this.#sentObservation, observation) });
    this.#sentObservation = observation;
    if (this.#unsentScreen !== null) this.#sink.send(this.#unsentScreen);
    this.#unsentScreen = null;
  }

  /** Tells the client that the run has ended, which it could not otherwise tell from a crash of the supervisor. */
  end(): void {
    this.flush();
    this.#sink.send({ ended: true });
  }

  close(): void {
    clearTimeout(this.#timer ?? undefined);
    this.#unsubscribe();
    this.#watchScreen(null);
    this.#watchRaftLogs(false);
  }

  #watchRaftLogs(isWanted: boolean): void {
    const unwatch = this.#unwatchRaftLogs;
    this.#unwatchRaftLogs = isWanted ? this.#backend.observer.watchRaftLogs() : null;
    unwatch?.();
  }

  #watchScreen(name: string | null): void {
    this.#unwatchScreen?.();
    this.#unwatchScreen = null;
    this.#unsentScreen = null;
    if (name === null) return;
    this.#unwatchScreen = this.#backend.terminals.watchScreen(name, (screen) => {
      this.#unsentScreen = { name, screen };
      this.flush();
    });
  }
}
