/**
 * Holds the requests of peers to a member that has not started yet. As in etcd, its port is open from the beginning, so that streams exist
 * as soon as it starts. But Raft's messages become outdated while they wait: a heartbeat that arrives seconds late makes its receiver the
 * follower of a leader that may have stepped down since. So a message waits only until its sender has a newer one.
 */
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import type { Clock, Timer } from '../../base/ports.ts';
import { answerError } from './http-answers.ts';
import { Invitations } from './invitations.ts';
import { earlyMessageAgeMaxMs, earlyRequestsMax } from './limits.ts';

export interface EarlyRequestsOptions {
  readonly clock: Clock;
  /**
   * Whether this member founds its cluster, and so cannot know yet who belongs to it. Founders ask each other that. If this member made
   * them wait, each would wait for an answer that cannot come before its own.
   */
  readonly isFounder: boolean;
}

interface Early {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly sinceMs: number;
  /** Null: the request may wait as long as the peer does. */
  readonly limit: Timer | null;
}

const startingText = 'etcdserver: the member is starting';

export class EarlyRequests {
  readonly invitations = new Invitations();
  readonly #options: EarlyRequestsOptions;
  readonly #waiting = new Set<Early>();
  #serving: RequestListener | null = null;

  constructor(options: EarlyRequestsOptions) {
    this.#options = options;
  }

  /** Handles the requests of the peer port's HTTP server. */
  readonly handler: RequestListener = (request, response) => {
    if (this.#serving !== null) this.#serving(request, response);
    else if (this.#waiting.size >= earlyRequestsMax) refuse(request, response);
    else if (this.#options.isFounder && asksForMembers(request)) refuse(request, response);
    else this.#wait(request, response);
  };

  /**
   * Passes all requests to the listener from now on, starting with those that wait. Raft messages that have waited too long are refused.
   */
  serve(listener: RequestListener): void {
    this.#serving = listener;
    const nowMs = this.#options.clock.monotonicMs();
    for (const early of this.#waiting) {
      const { request, response, sinceMs, limit } = early;
      this.#forget(early);
      // The timer may be late, because a starting member is busy.
      if (limit !== null && nowMs - sinceMs >= earlyMessageAgeMaxMs) refuse(request, response);
      else listener(request, response);
    }
  }

  /** Ends all waiting requests. */
  close(): void {
    for (const early of this.#waiting) {
      this.#forget(early);
      early.response.destroy();
    }
  }

  #wait(request: IncomingMessage, response: ServerResponse): void {
    const { clock } = this.#options;
    if (request.url?.startsWith('/raft/stream/')) this.invitations.record(request.headers);
    // A founder that asks must not mistake a member that is still reading its data for one that has none.
    if (asksForMembers(request)) response.writeProcessing();
    const giveUp = (): void => {
      this.#forget(early);
      refuse(request, response);
    };
    const limit = bringsMessage(request) ? clock.after(earlyMessageAgeMaxMs, giveUp) : null;
    const early: Early = { request, response, sinceMs: clock.monotonicMs(), limit };
    this.#waiting.add(early);
    response.once('close', () => this.#forget(early));
  }

  #forget(early: Early): void {
    early.limit?.cancel();
    this.#waiting.delete(early);
  }
}

function refuse(request: IncomingMessage, response: ServerResponse): void {
  request.resume();
  response.setHeader('Connection', 'close');
  answerError(response, 503, startingText);
}

function bringsMessage({ method, url }: IncomingMessage): boolean {
  return method === 'POST' && (url === '/raft' || url === '/raft/snapshot');
}

function asksForMembers({ url }: IncomingMessage): boolean {
  return url === '/members';
}
