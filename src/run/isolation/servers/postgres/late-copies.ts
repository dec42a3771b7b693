/** Copies a database into a running private PostgreSQL at its first use. The server's catalog says which names are still placeholders. */
import type { Writable } from 'node:stream';
import { err, ok, type Result } from '../../../../base/result.ts';
import { plainText } from '../../../../base/text/plain-text.ts';
import { sizeRefusal } from '../archive.ts';
import type { FrontendServer, RunningServer } from '../kind.ts';
import { finished } from '../place.ts';
import { accessPostgres } from './access.ts';
import { loadOptions, loadProblem, psql, sendDatabases } from './load.ts';
import {
  type DatabaseState,
  databaseStateQuery,
  databaseStateSchema,
  draftScript,
  firstPlaceholderId,
  takeOverScript,
} from './placeholders.ts';
import { inspectDatabase, inspectServer } from './source.ts';
import type { DatabaseUse } from './wire.ts';

/** Each error is a reason with its remedy, and has refused the test. */
export class LateCopies {
  readonly #server: FrontendServer;
  readonly #running: RunningServer;
  /** The names that are known to have no placeholder, which spares their connections a query. */
  readonly #complete: Set<string>;
  /** By the id of the placeholder. */
  readonly #copies = new Map<number, Promise<Result<unknown, string>>>();
  #bytes: number;

  constructor(server: FrontendServer, running: RunningServer) {
    this.#server = server;
    this.#running = running;
    this.#bytes = running.dump.bytes;
    this.#complete = new Set(running.dump.databases);
  }

  /** Resolves to the placeholder with this name, or to null. `user` is the role that wants to connect. */
  async placeholderOf(name: string, user = ''): Promise<Result<DatabaseState, string>> {
    if (this.#complete.has(name)) return ok(null);
    const output = await this.query(databaseStateQuery(name, user));
    if (!output.ok) return output;
    const state = databaseStateSchema.parse(JSON.parse(output.value));
    if (state !== null && state.id >= firstPlaceholderId) return ok(state);
    if (state !== null) this.#complete.add(name);
    return ok(null);
  }

  /** Returns the name that a placeholder has on development. */
  originalOf(id: number): string {
    return this.#running.dump.placeholders?.[id - firstPlaceholderId] ?? '';
  }

  /** Resolves when the data has replaced the placeholder. */
  provide(id: number): Promise<Result<unknown, string>> {
    return this.#copies.getOrInsertComputed(id, () => this.#server.whileWaiting((report) => this.#copy(id, report)));
  }

  /** Resolves when a statement finds its template, and no draft is listed. */
  async prepareFor({ template, mayRename }: DatabaseUse): Promise<Result<unknown, string>> {
    if (mayRename) this.#complete.clear();
    const placeholder = template === null ? ok(null) : await this.placeholderOf(template);
    const provided =
      placeholder.ok && placeholder.value !== null ? await this.provide(placeholder.value.id) : placeholder;
    await Promise.all(this.#copies.values());
    return provided;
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
      PGCLIENTENCODING: 'UTF8',
    });
    const loaded = finished(loader);
    const sent = await send(loader.stdin).finally(() => loader.stdin.end());
    const load = await loaded;
    if (!load.ok) return err(loadProblem(load.error));
    return sent.ok ? load : sent;
  }

  async #copy(id: number, onProgress: (text: string) => void): Promise<Result<unknown, string>> {
    const name = this.originalOf(id);
    const access = await accessPostgres(this.#server.development, this.#server.logins);
    if (!access.ok) return access;
    if (access.value === null) return err('it accepts none of the logins any more: check that it runs');
    const facts = await inspectServer(access.value, [name]);
    if (!facts.ok) return facts;
    const [database] = facts.value.databases;
    if (database === undefined)
      return err(`its database ${plainText(name)} has been dropped, or allows no connections: let tests use another`);
    const tooLarge = sizeRefusal([database], this.#bytes);
    const source = tooLarge === null ? await inspectDatabase(access.value, name) : err(tooLarge);
    if (!source.ok) return source;
    this.#bytes += database.bytes;
    const loaded = await this.#run(async (sink) => {
      const sent = await sendDatabases([source.value], database.bytes, sink, onProgress, draftScript(id));
      if (sent.ok) sink.write(takeOverScript(id));
      return sent;
    });
    // The dump may need a role that the test has renamed by now.
    const remedy = `to have ${plainText(name)} copied before the test changes anything, list it under databases of its service`;
    return loaded.ok ? loaded : err(`${loaded.error}; ${remedy}`);
  }
}
