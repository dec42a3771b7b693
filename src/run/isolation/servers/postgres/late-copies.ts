/** Copies a database into a running private PostgreSQL at its first use. A name that the test has created or dropped is never copied. */
import type { Writable } from 'node:stream';
import { err, ok, type Result } from '../../../../base/result.ts';
import { sizeRefusal } from '../archive.ts';
import type { FrontendServer, RunningServer } from '../kind.ts';
import { finished } from '../place.ts';
import { accessPostgres } from './access.ts';
import { loadOptions, loadProblem, psql, sendDatabases } from './load.ts';
import { deletePlaceholder, findPlaceholder } from './placeholders.ts';
import { inspectDatabase, inspectServer } from './source.ts';
import type { DatabaseUse } from './wire.ts';

/** Each error is a reason with its remedy. */
export class LateCopies {
  readonly #server: FrontendServer;
  readonly #running: RunningServer;
  /** The names whose state in the copy is final, or is about to be. */
  readonly #settled = new Map<string, Promise<Result<unknown, string>>>();
  /** The names that had a placeholder at the start. Only the copy knows whether a statement has dropped it. */
  readonly #listed: ReadonlySet<string>;
  #bytes: number;

  constructor(server: FrontendServer, running: RunningServer) {
    this.#server = server;
    this.#running = running;
    this.#bytes = running.dump.bytes;
    this.#listed = new Set(running.dump.placeholders);
    for (const name of [...running.dump.databases, 'template0', 'template1']) this.#keep(name);
  }

  isSettled(name: string): boolean {
    return this.#settled.has(name);
  }

  /** Resolves when the copy has the database, if development has it. An error has refused the test. */
  provide(name: string): Promise<Result<unknown, string>> {
    const settled = this.#settled.get(name) ?? this.#server.whileWaiting((onProgress) => this.#copy(name, onProgress));
    this.#settled.set(name, settled);
    return settled;
  }

  /** Resolves when the query finds the databases as it would on development. */
  async prepareFor({ used, created, dropped }: DatabaseUse): Promise<Result<unknown, string>> {
    if (dropped !== null && !this.#listed.has(dropped)) this.#keep(dropped);
    if (created !== null && !this.isSettled(created)) {
      const isTaken = await this.#hasPlaceholder(created);
      if (!isTaken.ok) return isTaken;
      if (!isTaken.value) this.#keep(created);
    }
    const copies = used
      .filter((name) => name === 'postgres' || this.#listed.has(name))
      .map((name) => this.provide(name));
    // A database is not listed for a moment while it replaces its placeholder.
    await Promise.all(this.#settled.values());
    return (await Promise.all(copies)).find((copy) => !copy.ok) ?? ok(undefined);
  }

  /** Resolves to the output of one statement. */
  query(sql: string): Promise<Result<string, string>> {
    return this.#run(async (sink) => {
      sink.write(`${sql};\n`);
      return ok(undefined);
    });
  }

  /** Runs the SQL that `send` writes as the superuser of the copy, whose password the test may have changed. Resolves to the output. */
  async #run(send: (sink: Writable) => Promise<Result<void, string>>): Promise<Result<string, string>> {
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
    if (!load.ok) return err(loadProblem(load.error));
    return sent.ok ? load : sent;
  }

  #keep(name: string): void {
    if (!this.#settled.has(name)) this.#settled.set(name, Promise.resolve(ok(undefined)));
  }

  async #hasPlaceholder(name: string): Promise<Result<boolean, string>> {
    const found = this.#listed.has(name) ? await this.query(findPlaceholder(name)) : ok('');
    return found.ok ? ok(found.value !== '') : found;
  }

  async #copy(name: string, onProgress: (text: string) => void): Promise<Result<unknown, string>> {
    const hasPlaceholder = await this.#hasPlaceholder(name);
    if (!hasPlaceholder.ok || (this.#listed.has(name) && !hasPlaceholder.value)) return hasPlaceholder;
    const access = await accessPostgres(this.#server.development, this.#server.logins);
    if (!access.ok) return access;
    if (access.value === null) return err('it accepts none of the logins any more: check that it runs');
    const facts = await inspectServer(access.value, [name]);
    if (!facts.ok) return facts;
    const [database] = facts.value.databases;
    if (database === undefined) return hasPlaceholder.value ? this.query(deletePlaceholder(name)) : ok(undefined);
    const tooLarge = sizeRefusal([database], this.#bytes);
    const source = tooLarge === null ? await inspectDatabase(access.value, name) : err(tooLarge);
    if (!source.ok) return source;
    this.#bytes += database.bytes;
    return this.#run((sink) => {
      sink.write(`${deletePlaceholder(name)};\n`);
      return sendDatabases([source.value], database.bytes, sink, onProgress);
    });
  }
}
