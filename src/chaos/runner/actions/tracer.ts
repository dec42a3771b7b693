/** The relay's trace, which all actions of a run share, and the ids of their executions. */
import { randomInt } from 'node:crypto';
import { invariant } from '../../../base/assert.ts';
import type { Clock } from '../../../base/ports.ts';
import type { Relay } from '../../../faults/links/relay.ts';
import { requiresTls } from '../../../faults/protocols/postgres/optional-tls.ts';
import type { Run } from '../../../run/run.ts';
import { observedCaller } from '../../../supervisor/participant.ts';
import { withImmediateWrites } from '../../atomic/engines.ts';
import { WriteJournal } from '../../atomic/journal.ts';
import { databasesAmong, withDatabases } from '../../atomic/unread-databases.ts';
import { betweenGroups, type Trace } from '../../call-sites.ts';

type TracedCalls = Pick<Relay['calls'], 'startTrace' | 'trace' | 'hideCredentials' | 'recordWrites' | 'tlsFallbacks'>;

export interface TracedRun extends Pick<Run, 'participants'> {
  readonly services?: Pick<Run['services'], 'declared'>;
  readonly isolation?: { readonly servers: Pick<Run['isolation']['servers'], 'tablesWithoutTransactions'> };
  readonly supervisor: Pick<Run['supervisor'], 'processes'>;
  readonly relay: (Pick<Relay, 'bypasses' | 'dropsPackets' | 'freshCalls'> & { readonly calls: TracedCalls }) | null;
}

export class CallTracer {
  /** Stays empty unless `recordsWrites` is set. */
  readonly journal = new WriteJournal();
  readonly recordsWrites: boolean;
  /** The calls as of the last `read`, with the names of instances. */
  ungrouped: Trace = [];
  readonly #comparesColumns: boolean;
  readonly #run: TracedRun;
  readonly #clock: Clock;
  /** The kind of database that each service is, as far as its URL says. */
  #databases: ReadonlyMap<string, string> = new Map();
  readonly #tablesWithoutTransactions = new Map<string, ReadonlySet<string>>();
  /** The tables whose engine has been asked for, each as `SERVER TABLE`. */
  readonly #knownTables = new Set<string>();
  /** Ids have nine digits: they fit an INTEGER column, and do not change the size of a request. */
  #lastId = randomInt(100_000_000, 900_000_000);

  constructor(run: TracedRun, clock: Clock, recordsWrites: boolean, comparesColumns = false) {
    this.#comparesColumns = comparesColumns;
    this.#run = run;
    this.#clock = clock;
    this.recordsWrites = recordsWrites;
  }

  /** Call this before any process starts, so that the relay sees each statement being prepared. */
  async prepare(credentials: readonly string[]): Promise<void> {
    if (this.#run.relay === null) return;
    await this.#calls.hideCredentials(credentials);
    const tlsCallers = this.#run.supervisor.processes.flatMap(({ spec }) =>
      requiresTls(spec.env, spec.command) ? spec.name : [],
    );
    const environments = this.#run.supervisor.processes.map(({ spec }) => spec.env);
    this.#databases = databasesAmong(this.#run.services?.declared ?? [], environments);
    if (this.recordsWrites) await this.#calls.recordWrites(this.#lastId, tlsCallers, this.#comparesColumns);
    await this.start();
  }

  /** Resolves to the number of links on which a connection has failed because the relay declined TLS. */
  async tlsFallbackCount(): Promise<number> {
    return this.recordsWrites ? (await this.#calls.tlsFallbacks()).length : 0;
  }

  /** Ends the current trace, and starts another. */
  async start(): Promise<void> {
    const ended = await this.#calls.startTrace();
    if (!this.recordsWrites) return;
    this.#record(ended);
    this.journal.turnPage(this.#clock.monotonicMs());
  }

  /** Resolves to the calls on all links since `start`, and updates the journal. */
  async read(): Promise<Trace> {
    const trace = await this.#calls.trace();
    // Another trace may have started meanwhile.
    return this.#record((await this.#learnEngines(trace)) ? await this.#calls.trace() : trace);
  }

  /** The calls of an observed command. */
  get observed(): Trace {
    return this.ungrouped.filter(({ caller }) => caller === observedCaller);
  }

  /** The observed calls that are HTTP requests to the application. */
  get requests(): Trace {
    const servers = this.#run.participants.flatMap(({ name, process, etcd }) => (process && !etcd ? name : []));
    return this.observed.filter(({ server, isHttp1 }) => isHttp1 && servers.includes(server));
  }

  nextId(): number {
    return ++this.#lastId;
  }

  /** Starts a trace whose writes belong to no execution. */
  async startUnjudged(): Promise<void> {
    if (!this.recordsWrites) return;
    await this.start();
    this.journal.disown();
  }

  /** Calls `run`, and assigns the writes from now on to its id. */
  async withExecutionId<T>(id: number, run: () => Promise<T>): Promise<T> {
    if (!this.recordsWrites) return run();
    if (this.journal.hasExecution) await this.start();
    this.journal.beginExecution(id);
    const result = await run();
    this.journal.endExecution(await this.read());
    return result;
  }

  /** Asks each server on which a transaction has written a new table, which the test may have created. Resolves to whether there was one. */
  async #learnEngines(trace: Trace): Promise<boolean> {
    const tables = trace.flatMap(({ server, transaction, executed = [] }) =>
      executed.flatMap(({ store, target }) =>
        store === 'sql' && transaction !== undefined ? { server, key: `${server} ${target}` } : [],
      ),
    );
    const servers = new Set(tables.flatMap(({ server, key }) => (this.#knownTables.has(key) ? [] : server)));
    for (const server of servers)
      this.#tablesWithoutTransactions.set(
        server,
        new Set(await this.#run.isolation?.servers.tablesWithoutTransactions(server)),
      );
    for (const { key } of tables) this.#knownTables.add(key);
    return servers.size > 0;
  }

  #record(all: Trace): Trace {
    const corrected = withImmediateWrites(all, this.#tablesWithoutTransactions);
    const trace = withDatabases(betweenGroups(corrected, this.#run.participants), this.#databases);
    this.ungrouped = corrected;
    if (this.recordsWrites) this.journal.update(trace, all.length, this.requests);
    return trace;
  }

  get #calls(): TracedCalls {
    invariant(this.#run.relay !== null, 'a scenario with faults at calls or with an atomic action has the relay');
    return this.#run.relay.calls;
  }
}
