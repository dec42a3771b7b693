/** Calls one etcd that the supervisor knows, and explains to people why it does not answer. */

import { nodeClock, nodeRandom } from '../../base/node-ports.ts';
import { err, type Result } from '../../base/result.ts';
import { statusCode } from '../grpc/status.ts';
import type { MemberEndpoint } from '../member-endpoint.ts';
import type { CallFailure } from './call-failure.ts';
import { CallLimit } from './call-limit.ts';
import { Channel } from './channel.ts';
import { failureText, silenceText, targetOf } from './member-socket.ts';
import { callOnce } from './unary.ts';

/** The longest answer. Everything that is requested here is small, so a longer one is refused. */
export const answerBytesMax = 1024 * 1024;

export class MemberCalls {
  readonly #endpoint: MemberEndpoint;
  #channel: Channel | null = null;

  /** Does nothing until the first call. */
  constructor(endpoint: MemberEndpoint) {
    this.#endpoint = endpoint;
  }

  /** Resolves to the bytes of the answer, or to the reason why there is none. Never rejects. Ends after `timeoutMs`. */
  async call(path: string, request: Uint8Array, timeoutMs: number): Promise<Result<Buffer, string>> {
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
    const answer = await callOnce(this.#channel, path, {}, request, limit);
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
