/** Calls one etcd that the supervisor knows, and explains to people why it does not answer. */

import { nodeClock, nodeRandom } from '../../base/node-ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { statusCode } from '../grpc/status.ts';
import type { MemberEndpoint } from '../member-endpoint.ts';
import { authenticateRequest, authenticateResponse } from '../proto/etcdserverpb-auth.ts';
import type { CallFailure } from './call-failure.ts';
import { CallLimit } from './call-limit.ts';
import { Channel } from './channel.ts';
import type { User } from './login.ts';
import { failureText, silenceText, targetOf } from './member-socket.ts';
import { callOnce } from './unary.ts';

/** The longest answer. Everything that is requested here is small, so a longer one is refused. */
export const answerBytesMax = 1024 * 1024;

/** A login needs a quorum, and a hash that is slow on purpose. */
const loginTimeoutMs = 5_000;
const wantsToken = /user name is empty|invalid auth token|revision of auth store is old/;

export class MemberCalls {
  readonly #endpoint: MemberEndpoint;
  readonly #user: User | null;
  /** Each member gives its own, because one that is cut off does not know those that others have given since. */
  #token = '';
  #login: Promise<Result<void, string>> | null = null;
  #channel: Channel | null = null;

  /** Does nothing until the first call. The user logs in only if the member asks for that. */
  constructor(endpoint: MemberEndpoint, user: User | null = null) {
    this.#endpoint = endpoint;
    this.#user = user;
  }

  /** Resolves to the bytes of the answer, or to the reason why there is none. Never rejects. Ends after `timeoutMs`, or a login. */
  async call(path: string, request: Uint8Array, timeoutMs: number): Promise<Result<Buffer, string>> {
    const token = this.#token;
    const answer = await this.#callWith(token, path, request, timeoutMs);
    if (answer.ok || this.#user === null) return answer;
    // Without a token, the name in a client certificate is taken for the user.
    if (!wantsToken.test(answer.error) && !(token === '' && /permission denied/.test(answer.error))) return answer;
    if (token === this.#token) this.#login ??= this.#logIn(this.#user);
    const login = await this.#login;
    return login?.ok === false ? login : this.#callWith(this.#token, path, request, timeoutMs);
  }

  async #logIn({ name, password }: User): Promise<Result<void, string>> {
    const request = authenticateRequest.encode({ name, password });
    const answer = await this.#callWith('', '/etcdserverpb.Auth/Authenticate', request, loginTimeoutMs);
    this.#login = null;
    try {
      if (answer.ok) this.#token = authenticateResponse.decode(answer.value).token;
    } catch {
      return err('the answer to the login is malformed');
    }
    return answer.ok ? ok(undefined) : answer;
  }

  async #callWith(
    token: string,
    path: string,
    request: Uint8Array,
    timeoutMs: number,
  ): Promise<Result<Buffer, string>> {
    this.#channel ??= new Channel([targetOf(this.#endpoint)], {
      clock: nodeClock,
      random: nodeRandom,
      keepAlive: null,
      receiveBytesMax: answerBytesMax,
      connectTimeoutMs: timeoutMs,
      waitsForReady: false,
      reconnectDelayMs: () => 0,
    });
    const limit = new CallLimit(nodeClock, { timeoutMs });
    const answer = await callOnce(this.#channel, path, token === '' ? {} : { token }, request, limit);
    limit.release();
    if (answer.ok) return answer;
    if (limit.ended === null) return err(this.#textOf(answer.error));
    this.close(); // a member that is paused or cut off will not answer on this connection any more
    return err(`no answer within ${timeoutMs / 1000} s`);
  }

  /** Ends the connection. The next call opens another one. */
  close(): void {
    this.#channel?.close();
    this.#channel = null;
  }

  #textOf({ code, message, origin, error }: CallFailure): string {
    if (origin === 'server') return `code ${code}: ${message}`;
    if (code !== statusCode.unavailable) return message;
    return error === null ? silenceText(message, this.#endpoint) : failureText(error, this.#endpoint);
  }
}
