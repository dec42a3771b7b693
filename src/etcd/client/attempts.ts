/** The attempts of one call: reports those that fail, and waits before the next one if there is to be one. */
import type { Random } from '../../base/ports.ts';
import { statusCode } from '../grpc/status.ts';
import { type CallFailure, deadlineFailure } from './call-failure.ts';
import type { CallLimit } from './call-limit.ts';
import type { Channel } from './channel.ts';
import type { Login } from './login.ts';
import { afterFailure, attemptsMax, isRepeatable, pauseBefore } from './retry.ts';

export interface FailedAttempt {
  readonly path: string;
  /** Counts from 0. */
  readonly attempt: number;
  readonly failure: CallFailure;
}

/** What all calls of a client have in common. */
export interface Caller {
  readonly channel: Channel;
  readonly login: Login | null;
  readonly random: Random;
  readonly onFailedAttempt: (attempt: FailedAttempt) => void;
}

export class Attempts {
  readonly #caller: Caller;
  readonly #path: string;
  readonly #limit: CallLimit;
  #count = 0;

  constructor(caller: Caller, path: string, limit: CallLimit) {
    this.#caller = caller;
    this.#path = path;
    this.#limit = limit;
  }

  /**
   * Resolves to null when it is time for another attempt, or to the failure if the call has failed for good. `token` is the one that the
   * attempt used.
   */
  async after(failure: CallFailure, token: string): Promise<CallFailure | null> {
    const { channel, login, random, onFailedAttempt } = this.#caller;
    const path = this.#path;
    onFailedAttempt({ path, attempt: this.#count, failure });
    // The server knows the deadline, and its clock may be a little ahead.
    if (failure.code === statusCode.deadlineExceeded && this.#limit.remainingMs !== null) return deadlineFailure();
    const { serverCount } = channel;
    const hasUser = login !== null;
    const next = afterFailure(failure, { isRepeatable: isRepeatable(path), serverCount, hasUser });
    this.#count++;
    if (next === 'fail' || this.#count === attemptsMax || channel.isClosed) return failure;
    if (next === 'renewToken') await login?.forget(token);
    await this.#limit.sleep(pauseBefore(this.#count, serverCount, random));
    return this.#limit.ended;
  }
}
