/** The token of a user who logs in with a name and a password. Calls share it, and one of them renews it when a server has refused it. */
import { err, ok, type Result } from '../../base/result.ts';
import { type AuthenticateRequest, authenticateRequest, authenticateResponse } from '../proto/etcdserverpb-auth.ts';
import type { CallFailure } from './call-failure.ts';

export interface User {
  readonly name: string;
  readonly password: string;
  /**
   * True logs in only when a server asks for a user, because a login needs a quorum even if the cluster has authentication off. Without effect
   * for clients with a certificate. Default: false.
   */
  readonly onlyIfAsked?: boolean;
  /** A signed token that the user already has. It takes the place of every login. */
  readonly token?: string;
}

/** Sends an encoded AuthenticateRequest, and resolves to the answer. */
export type Authenticate = (request: Uint8Array) => Promise<Result<Uint8Array, CallFailure>>;

export class Login {
  readonly #request: AuthenticateRequest;
  readonly #authenticate: Authenticate;
  readonly #given: string | null;
  /** What calls use until somebody has to log in. Null means that the first call has to. */
  readonly #initial: Promise<Result<string, CallFailure>> | null;
  #token: Promise<Result<string, CallFailure>> | null;
  /** Whether the last login has found authentication off. */
  #isOff = false;

  constructor({ name, password, onlyIfAsked = false, token }: User, authenticate: Authenticate) {
    this.#request = authenticateRequest.create({ name, password });
    this.#authenticate = authenticate;
    this.#given = token ?? null;
    this.#initial = onlyIfAsked ? Promise.resolve(ok('')) : null;
    this.#token = this.#initial;
  }

  /** Resolves to the token, which is '' while the cluster has authentication off. Logs in if that has not happened yet. */
  token(): Promise<Result<string, CallFailure>> {
    this.#token ??= this.#logIn();
    return this.#token;
  }

  /**
   * Logs in again, and resolves to a token that has its whole time before it. A user who logs in only if asked does not do so again while
   * authentication is off.
   */
  renewed(): Promise<Result<string, CallFailure>> {
    if (this.#initial === null || !this.#isOff) this.#token = null;
    return this.token();
  }

  /** Forgets a token that a server has refused, unless another call has renewed it already. */
  async forget(refused: string): Promise<void> {
    const current = this.#token;
    const token = await current;
    if (token?.ok === true && token.value === refused && this.#token === current) this.#token = null;
  }

  async #logIn(): Promise<Result<string, CallFailure>> {
    if (this.#given !== null) return ok(this.#given);
    const answer = await this.#authenticate(authenticateRequest.encode(this.#request));
    this.#isOff = !answer.ok && answer.error.message === 'etcdserver: authentication is not enabled';
    if (answer.ok) return ok(authenticateResponse.decode(answer.value).token);
    if (this.#isOff) return ok('');
    this.#token = this.#initial; // the next call tries again
    return err(answer.error);
  }
}
