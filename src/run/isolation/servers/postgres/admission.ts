/** Lets development judge the login that a client presents. Nobody is admitted whom development would not admit. */
import { errnoCode } from '../../../../base/go/errno.ts';
import type { Client, FrontendServer, Login } from '../kind.ts';
import { type LoginResult, logIn, storedPassword, waysTo } from './login.ts';
import type { ServerError, Startup } from './wire.ts';

export type Admission =
  /** `error` says why development has ended the session all the same, as for a database that it lacks. */
  | { readonly type: 'admitted'; readonly login: Login; readonly error: ServerError | null }
  /** The copy may still know the `password`, if the test has set it. */
  | { readonly type: 'rejected'; readonly password: string | null; readonly error: ServerError };

/** Further results are not remembered. */
const resultsMax = 1_024;

export class Admissions {
  readonly #server: FrontendServer;
  readonly #hasTls: Promise<boolean>;
  readonly #results = new Map<string, Promise<LoginResult>>();

  constructor(server: FrontendServer, hasTls: Promise<boolean>) {
    this.#server = server;
    this.#hasTls = hasTls;
  }

  /** `askPassword` is called only if development asks for one. */
  async judge({ user, database }: Startup, client: Client, askPassword: () => Promise<string>): Promise<Admission> {
    const { development, logins } = this.#server;
    const asking: (string | undefined)[] = [];
    let error: ServerError | null = null;
    /** Tries the ways in turn. `isOurs`: the password is not the client's. */
    const attempt = async (
      password: string,
      ways: readonly (string | undefined)[],
      isOurs: boolean,
    ): Promise<Admission | null> => {
      for (const socket of ways) {
        const login = { user, database, password, socket };
        const result = await this.#resultOf(login);
        if (result.type === 'needs-password') asking.push(socket);
        else if (result.type === 'rejected' || result.type === 'unreachable') error ??= result.error;
        else if (await mayEnter(client, login, result, isOurs))
          return { type: 'admitted', login, error: result.type === 'session' ? null : result.error };
      }
      return null;
    };

    const withoutPassword = await attempt('', waysTo(development), false);
    if (withoutPassword !== null) return withoutPassword;
    const unknown = { code: '28000', message: `only a process of the test may log in as ${user} without a password` };
    if (asking.length === 0) return { type: 'rejected', password: null, error: error ?? unknown };
    const ways = [...asking];
    const stored = storedPassword(development, { user, database }, logins.environment);
    const withStored = stored === null ? null : await attempt(stored, ways, true);
    if (withStored !== null) return withStored;
    error = null;
    const password = await askPassword();
    const failed = { code: '28P01', message: `password authentication failed for user "${user}"` };
    return (
      (password === '' ? null : await attempt(password, ways, false)) ?? {
        type: 'rejected',
        password,
        error: error ?? failed,
      }
    );
  }

  async #resultOf(login: Login): Promise<LoginResult> {
    const key = JSON.stringify(login);
    const pending =
      this.#results.get(key) ?? this.#hasTls.then((hasTls) => logIn(this.#server.development, hasTls, login));
    if (this.#results.size < resultsMax) this.#results.set(key, pending);
    const result = await pending;
    if (result.type === 'unreachable') this.#results.delete(key);
    return result;
  }
}

/** Whether development would have given this client the login that it has given us. `isOurs`: the password is not the client's. */
async function mayEnter(
  client: Client,
  { socket, password }: Login,
  result: LoginResult,
  isOurs: boolean,
): Promise<boolean> {
  if (socket !== undefined) return client.isKnownAtSocket();
  return (!isOurs && (password !== '' || isOfThisUser(result))) || client.isKnown();
}

/**
 * Whether a superuser of the copy could do no more than one of development. A copy runs as this user, so it must not offer this user's
 * account to everybody whom the server of another user trusts.
 */
function isOfThisUser(result: LoginResult): boolean {
  if (result.type !== 'session') return false;
  try {
    return result.pid === null || process.kill(result.pid, 0);
  } catch (error) {
    return errnoCode(error) !== 'EPERM';
  }
}
