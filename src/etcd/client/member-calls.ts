/** Calls one etcd that the supervisor knows, and explains to people why it does not answer. */

import { errnoCode } from '../../base/go/errno.ts';
import { nodeClock, nodeRandom } from '../../base/node-ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { statusCode } from '../grpc/status.ts';
import type { MemberEndpoint } from '../member-endpoint.ts';
import type { MemberFailure } from '../member-status.ts';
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
/** etcd's refusals, by the end of their message. Their codes and prefixes depend on its release and on the method. */
const refusals = [
  ['user name is empty', 'noUser'],
  ['invalid auth token', 'oldToken'],
  ['revision of auth store is old', 'oldToken'],
  ['permission denied', 'denied'],
  ['user name not found', 'denied'],
  ['not supported for learner', 'learner'],
] as const;
const unreachableCodes: readonly unknown[] = ['ECONNREFUSED', 'ECONNRESET', 'EHOSTUNREACH', 'ENOTFOUND'];

export class MemberCalls {
  readonly #endpoint: MemberEndpoint;
  readonly #user: User | null;
  /** Each member gives its own, because one that is cut off does not know those that others have given since. */
  #token = '';
  #login: Promise<Result<void, MemberFailure>> | null = null;
  #channel: Channel | null = null;

  /** Does nothing until the first call. The user logs in only if the member asks for that. */
  constructor(endpoint: MemberEndpoint, user: User | null = null) {
    this.#endpoint = endpoint;
    this.#user = user;
  }

  /** Resolves to the bytes of the answer, or to the reason why there is none. Never rejects. Ends after `timeoutMs`, or a login. */
  async call(path: string, request: Uint8Array, timeoutMs: number): Promise<Result<Buffer, MemberFailure>> {
    const token = this.#token;
    const answer = await this.#callWith(token, path, request, timeoutMs);
    if (answer.ok || this.#user === null) return answer;
    const { type } = answer.error;
    // Without a token, the name in a client certificate is taken for the user.
    const needsLogin = type === 'noUser' || type === 'oldToken' || (type === 'denied' && token === '');
    if (!needsLogin) return answer;
    if (token === this.#token) this.#login ??= this.#logIn(this.#user);
    const login = await this.#login;
    return login?.ok === false ? login : this.#callWith(this.#token, path, request, timeoutMs);
  }

  async #logIn({ name, password }: User): Promise<Result<void, MemberFailure>> {
    const request = authenticateRequest.encode({ name, password });
    const answer = await this.#callWith('', '/etcdserverpb.Auth/Authenticate', request, loginTimeoutMs);
    this.#login = null;
    try {
      if (answer.ok) this.#token = authenticateResponse.decode(answer.value).token;
    } catch {
      return err({ type: 'other', text: 'malformed Authenticate response' });
    }
    return answer.ok ? ok(undefined) : answer;
  }

  async #callWith(
    token: string,
    path: string,
    request: Uint8Array,
    timeoutMs: number,
  ): Promise<Result<Buffer, MemberFailure>> {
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
    if (limit.ended === null) return err(this.#failureOf(answer.error));
    this.close(); // a member that is paused or cut off will not answer on this connection any more
    return err({ type: 'other', text: `no answer within ${timeoutMs / 1000} s` });
  }

  /** Ends the connection. The next call opens another one. */
  close(): void {
    this.#channel?.close();
    this.#channel = null;
  }

  #failureOf({ code, message, origin, error }: CallFailure): MemberFailure {
    if (origin === 'server') {
      const [, type = 'other'] = refusals.find(([end]) => message.endsWith(end)) ?? [];
      return { type, text: `code ${code}: ${message}` };
    }
    if (code !== statusCode.unavailable) return { type: 'other', text: message };
    const text = error === null ? silenceText(message, this.#endpoint) : failureText(error, this.#endpoint);
    return { type: unreachableCodes.includes(errnoCode(error)) ? 'unreachable' : 'other', text };
  }
}
