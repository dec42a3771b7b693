/** Finds the cluster of a member without data: it sends GET /members to all known peer URLs. */
import { goQuote } from '../../../base/go/quote.ts';
import type { Clock, Timer } from '../../../base/ports.ts';
import type { FetchMembers, RunningCluster } from '../../cluster/bootstrap.ts';
import { formatId, parseId } from '../../cluster/ids.ts';
import { type MemberRecord, parseMembers } from '../../cluster/member.ts';
import type { Invitations } from '../invitations.ts';
import type { StructuredLogger } from '../logger.ts';
import type { Requester } from '../requester.ts';
import { askPeer } from './ask.ts';

/** The time limit for the answer of one peer to a joining member. It is etcd's. */
const joinerTimeoutMs = 10_000;

/** How long the other peers may take once one has answered. */
const laggardsTimeoutMs = 1_000;

/**
 * The time limit for the answer of one peer to a founder. It is etcd's. Founders that run etcd accept connections long before they answer,
 * so waiting for them is useless. Bundled ones immediately answer that they know nothing yet (EarlyRequests).
 */
const founderTimeoutMs = 1_000;

/** The same for a peer that announces that it has data but must read it first. */
const restartTimeoutMs = 60_000;

/** The time before another attempt. Peers that start at the same time may not be listening yet. */
const founderRetryMs = 25;

/** The same after a while. */
const founderLateRetryMs = 250;

/** The largest answer. Anything longer is not a member list. */
const answerBytesMax = 16 * 1024 * 1024;

/** The requester for the questions, and the clock for the time limits. */
export interface Asking {
  readonly requester: Requester;
  readonly clock: Clock;
  /** Makes a founder give up waiting for the others. */
  readonly aborted?: AbortSignal | undefined;
  readonly invitations?: Invitations;
}

/** Returns a FetchMembers for a joining member. It asks all URLs at once, while etcd asks one after another. */
export function findCluster(asking: Asking, logger: Pick<StructuredLogger, 'warn'>): FetchMembers {
  return (peers) => {
    let isKnown = false;
    return askAll(asking.clock, peers, laggardsTimeoutMs, async (url, enough) => {
      const timeout = new Timeout(asking.clock, enough, joinerTimeoutMs);
      const answer = await askMembers(asking.requester, url, timeout.signal);
      timeout.end();
      if (answer.type === 'members') isKnown = true;
      else if (!isKnown) logger.warn(answer.message, { address: `${url}/members`, ...answer.fields });
      return answer.type === 'members' ? answer : null;
    });
  };
}

/**
 * Returns a FetchMembers for a founder, which finds out whether its cluster is already running. Usually no peer answers, so that is not
 * logged. But if this member has lost its data, the others may just be starting with theirs, so they are waited for.
 *
 * It does not return before half of the peers have said something, if only that they are starting, too. With the founder they are a quorum.
 * Otherwise a member that has lost its data could found its cluster again and vote in it, because it was quicker than the others. A peer
 * of another cluster counts as silent. An invitation counts as a response, once all peers have had time to dial.
 */
export function findRunning(
  { requester, clock, aborted, invitations }: Asking,
  /** Called once with the reasons if this takes longer than usual. */
  waits: (errors: readonly string[]) => void,
): FetchMembers {
  return async (peers, refuses, own = (all) => all, founder) => {
    const startedMs = clock.monotonicMs();
    let retryMs = founderRetryMs;
    /** The newest answer from each URL. A peer that has gone again still counts. */
    const known = new Map<string, RunningCluster>();
    const rest = (): Promise<void> => new Promise((resolve) => clock.after(retryMs, resolve));
    for (;;) {
      aborted?.throwIfAborted();
      const heard = new Set<string>();
      const errors: string[] = [];
      await askAll(clock, peers, restartTimeoutMs, async (url, enough) => {
        const timeout = new Timeout(clock, enough, founderTimeoutMs);
        const hasData = (): void => timeout.renew(restartTimeoutMs);
        let refusal: string | null = null;
        for (;;) {
          const answer = await askMembers(requester, url, timeout.signal, hasData);
          if (answer.type === 'failed' && answer.isRefused && !timeout.signal.aborted) {
            refusal = answer.fields.error;
            await rest();
            continue;
          }
          timeout.end();
          if (answer.type === 'members' || answer.hasAnswered) heard.add(url);
          else errors.push(refusal ?? answer.fields.error);
          if (answer.type !== 'members') return null;
          known.set(url, answer);
          return answer;
        }
      });
      const answers = own([...known.values()]);
      for (const [url, answer] of known) {
        if (answers.includes(answer)) continue;
        known.delete(url);
        heard.delete(url);
        errors.push(`${url} belongs to the cluster ${formatId(answer.clusterId)}, which has another token`);
      }
      if (founder !== undefined && clock.monotonicMs() - startedMs >= founderTimeoutMs)
        for (const url of invitations?.urlsFor(founder) ?? []) heard.add(url);
      const silent = peers.filter((urls) => !urls.some((url) => heard.has(url)));
      if (2 * silent.length <= peers.length || refuses(answers)) return answers;
      if (retryMs === founderRetryMs) waits(errors);
      retryMs = founderLateRetryMs;
      await rest();
    }
  };
}

/** Asks all URLs at once. Returns the answers when all have answered, or `othersMs` after the first one. */
async function askAll(
  clock: Clock,
  peers: readonly (readonly string[])[],
  othersMs: number,
  ask: (url: string, enough: AbortSignal) => Promise<RunningCluster | null>,
): Promise<readonly RunningCluster[]> {
  const enough = new AbortController();
  const limits: Timer[] = [];
  const answers: RunningCluster[] = [];
  const take = (answer: RunningCluster | null): void => {
    if (answer === null || enough.signal.aborted) return;
    if (answers.length === 0) limits.push(clock.after(othersMs, () => enough.abort()));
    answers.push(answer);
  };
  await Promise.all(peers.flat().map(async (url) => take(await ask(url, enough.signal))));
  for (const limit of limits) limit.cancel();
  return answers;
}

/** Ends a question when its own time is over, or that for all of them. */
class Timeout {
  readonly signal: AbortSignal;
  readonly #clock: Clock;
  readonly #over = new AbortController();
  #timer: Timer;

  constructor(clock: Clock, enough: AbortSignal, ms: number) {
    this.#clock = clock;
    this.signal = AbortSignal.any([enough, this.#over.signal]);
    this.#timer = clock.after(ms, () => this.#over.abort());
  }

  renew(ms: number): void {
    this.#timer.cancel();
    this.#timer = this.#clock.after(ms, () => this.#over.abort());
  }

  end(): void {
    this.#timer.cancel();
  }
}

type FailureFields = Readonly<Record<string, string>> & { readonly error: string };

type MembersAnswer =
  | ({ readonly type: 'members' } & RunningCluster)
  | {
      readonly type: 'failed';
      readonly message: string;
      readonly fields: FailureFields;
      /** Nothing is listening there. */
      readonly isRefused: boolean;
      /** There was an answer, but none with members. */
      readonly hasAnswered: boolean;
    };

async function askMembers(
  requester: Requester,
  url: string,
  signal: AbortSignal,
  onProcessing?: () => void,
): Promise<MembersAnswer> {
  const failed = (message: string, fields: FailureFields): MembersAnswer => ({
    type: 'failed',
    message,
    fields,
    isRefused: answer.type === 'failed' && answer.isRefused,
    hasAnswered: answer.type === 'answered',
  });
  const question = { method: 'GET', url, path: '/members', signal, answerBytesMax } as const;
  const answer = await askPeer(requester, { ...question, ...(onProcessing !== undefined && { onProcessing }) });
  if (answer.type === 'failed') {
    const error = `Get ${goQuote(`${url}/members`)}: ${answer.error}`;
    return failed('failed to get cluster response', { error });
  }
  const members = membersIn(answer.body);
  if (typeof members === 'string') return failed('failed to unmarshal cluster response', { error: members });
  const clusterId = parseId(answer.clusterId);
  if (clusterId !== null) return { type: 'members', clusterId, members };
  return failed('failed to parse cluster ID', { header: answer.clusterId, error: 'invalid syntax' });
}

/** Returns the members, or an error text. */
function membersIn(body: string): MemberRecord[] | string {
  try {
    return parseMembers(body);
  } catch (problem) {
    return problem instanceof Error ? problem.message : String(problem);
  }
}
