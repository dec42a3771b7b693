/** A connection to a MySQL or MariaDB. Its methods reject with the server's error, which has an `errno`. */
import { type Connection, createConnection } from 'mysql2';
import { isObject } from '../../../../base/json/json-check.ts';
import type { Target } from '../../../../supervisor/ports/quiet-check.ts';
import type { Login } from '../kind.ts';

/** Each value as the server has sent it. */
export type Row = readonly (Buffer | null)[];

const connectTimeoutMs = 10_000;
/** Each of the two comments is read by only one of MariaDB and MySQL. */
const forReading = [
  `SET sql_mode = '', lock_wait_timeout = 5, time_zone = '+00:00', sql_select_limit = ${2n ** 64n - 1n}, sql_big_selects = 1,
    sql_quote_show_create = 1, autocommit = 1 /*M! , max_statement_time = 0 */ /*!80000 , max_execution_time = 0 */`,
  'SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY',
];

export class Session {
  readonly login: Login;
  readonly target: Target;
  readonly #connection: Connection;
  readonly #ended: Promise<never>;

  private constructor(target: Target, login: Login, connection: Connection) {
    this.login = login;
    this.target = target;
    this.#connection = connection;
    // A query with listeners gets no event when its connection ends.
    this.#ended = new Promise((_, reject) => connection.on('error', reject));
    this.#ended.catch(() => {});
  }

  /** Uses TLS if the server offers it, since the account may require that. The caller closes the result. */
  static async open(target: Target, login: Login, usesTls = !('path' in target)): Promise<Session> {
    const connection = createConnection({
      ...('path' in target ? { socketPath: target.path } : target),
      ...(usesTls && { ssl: { rejectUnauthorized: false } }),
      // The server is on this machine.
      allowPublicKeyRetrieval: true,
      user: login.user,
      password: login.password,
      charset: 'utf8mb4',
      connectTimeout: connectTimeoutMs,
      // The server must not ask for a file of ours.
      flags: ['-LOCAL_FILES'],
      rowsAsArray: true,
      typeCast: false,
    });
    const session = new Session(target, login, connection);
    try {
      await new Promise<void>((resolve, reject) => connection.connect((error) => (error ? reject(error) : resolve())));
      return session;
    } catch (error) {
      connection.destroy();
      if (isObject(error) && error['code'] === 'HANDSHAKE_NO_SSL_SUPPORT') return Session.open(target, login, false);
      throw error;
    }
  }

  /** Like `open`. The session can write nothing, and is free of the settings of development that would cut or cancel its results. */
  static async openToRead(target: Target, login: Login): Promise<Session> {
    const session = await Session.open(target, login);
    try {
      for (const statement of forReading) await session.rows(statement);
      return session;
    } catch (error) {
      session.close();
      throw error;
    }
  }

  /** Resolves to the rows as texts. NULL is an empty text. */
  async rows(sql: string): Promise<readonly (readonly string[])[]> {
    const rows: (readonly string[])[] = [];
    await this.eachRow(sql, (row) => rows.push(row.map((value) => value?.toString() ?? '')));
    return rows;
  }

  async column(sql: string): Promise<readonly string[]> {
    return (await this.rows(sql)).map(([value = '']) => value);
  }

  /** An exception of `take` ends the session. */
  eachRow(sql: string, take: (row: Row) => void): Promise<void> {
    const done = new Promise<void>((resolve, reject) => {
      const onResult = (result: unknown): void => {
        try {
          if (Array.isArray(result)) take(result);
        } catch (error) {
          this.abort(error);
        }
      };
      this.#connection.query(sql).on('error', reject).on('result', onResult).on('end', resolve);
    });
    return Promise.race([done, this.#ended]);
  }

  /** Ends the connection at once, so that the server releases its locks. The running query rejects with `reason`. */
  abort(reason: unknown): void {
    this.#connection.emit('error', reason);
    this.#connection.destroy();
    // destroy() only ends our direction, and the server would send the rest of its result.
    (this.#connection as Connection & { readonly stream: { destroy(): void } }).stream.destroy();
  }

  close(): void {
    this.#connection.end(() => {});
  }
}

export function errorNumberOf(error: unknown): number | null {
  return isObject(error) && typeof error['errno'] === 'number' ? error['errno'] : null;
}
