/** Copies a database into a running private PostgreSQL at its first use. A name that the test has created or dropped is never copied. */
import type { Writable } from 'node:stream';
import { escapeIdentifier } from 'pg';
import { err, ok, type Result } from '../../../base/result.ts';
import { sizeRefusal } from '../archive.ts';
import type { FrontendServer, RunningServer } from '../kind.ts';
import { finished } from '../place.ts';
import { accessPostgres, type PostgresAccess } from './access.ts';
import { loadOptions, loadProblem, psql, sendDatabases } from './load.ts';
import { inspectDatabase, inspectServer, type ServerFacts } from './source.ts';
import type { DatabaseStatement } from './wire.ts';

type Database = ServerFacts['databases'][number];
type Load = (
  access: PostgresAccess,
  database: Database,
  onProgress: (text: string) => void,
) => Promise<Result<void, string>>;

export class LateCopies {
  readonly #server: FrontendServer;
  readonly #running: RunningServer;
  /** The names whose state in the copy is final, or is about to be. */
  readonly #settled = new Map<string, Promise<Result<void, string>>>();
  #bytes: number;

  constructor(server: FrontendServer, running: RunningServer) {
    this.#server = server;
    this.#running = running;
    this.#bytes = running.dump.bytes;
    for (const name of [...running.dump.databases, 'template0', 'template1']) this.#keep(name);
  }

  isSettled(name: string): boolean {
    return this.#settled.has(name);
  }

  /** Resolves when the copy has the database, if development has it. An error has refused the test. */
  provide(name: string): Promise<Result<void, string>> {
    return this.#settle(name, async (access, database, onProgress) => {
      const tooLarge = sizeRefusal([database], this.#bytes);
      const source = tooLarge === null ? await inspectDatabase(access, name) : err(tooLarge);
      if (!source.ok) return source;
      this.#bytes += database.bytes;
      return this.run((sink) => sendDatabases([source.value], database.bytes, sink, onProgress));
    });
  }

  /** Resolves when the statement finds the databases as it would on development, except that `create` finds its name free. */
  async prepareFor({ verb, name, other }: DatabaseStatement): Promise<Result<void, string>> {
    const [used, created] = verb === 'create' ? [other, name] : verb === 'alter' ? [name, other] : [null, null];
    if (created !== null) this.#keep(created);
    if (used !== null) return this.provide(used);
    if (name === 'postgres') this.#keep(name);
    if (verb !== 'drop') return ok(undefined);
    // What is about to be dropped needs no rows.
    return this.#settle(name, (_, { owner }) =>
      this.run(async (sink) => {
        sink.write(`create database ${escapeIdentifier(name)} template template0 owner ${escapeIdentifier(owner)};\n`);
        return ok(undefined);
      }),
    );
  }

  /** Runs the SQL that `send` writes as the superuser of the copy, whose password the test may have changed. The error is a reason with its remedy. */
  async run(send: (sink: Writable) => Promise<Result<void, string>>): Promise<Result<void, string>> {
    const { address, folder, dump } = this.#running;
    const loader = this.#running.spawn(psql, {
      PGHOST: folder,
      PGPORT: String(address.port),
      PGDATABASE: 'template1',
      PGUSER: dump.admin?.user ?? '',
      PGOPTIONS: loadOptions,
    });
    const loaded = finished(loader);
    const sent = await send(loader.stdin).finally(() => loader.stdin.end());
    const load = await loaded;
    return load.ok ? sent : err(loadProblem(load.error));
  }

  #keep(name: string): void {
    if (!this.#settled.has(name)) this.#settled.set(name, Promise.resolve(ok(undefined)));
  }

  #settle(name: string, load: Load): Promise<Result<void, string>> {
    const settle = async (onProgress: (text: string) => void): Promise<Result<void, string>> => {
      const access = await accessPostgres(this.#server.development, this.#server.logins);
      if (!access.ok) return access;
      if (access.value === null) return err('it accepts none of the logins any more: check that it runs');
      const facts = await inspectServer(access.value, [name]);
      if (!facts.ok) return facts;
      const [database] = facts.value.databases;
      return database === undefined ? ok(undefined) : load(access.value, database, onProgress);
    };
    const settled = this.#settled.get(name) ?? this.#server.whileWaiting(settle);
    this.#settled.set(name, settled);
    return settled;
  }
}
