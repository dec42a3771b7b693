/** Carries out the steps `writes` and `reads`, which send requests of the load to one member of a Raft. */

import { err, ok, type Result } from '../../../base/result.ts';
import { counted } from '../../../base/text/english.ts';
import type { MemberReports } from '../../../faults/elections/contest.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';
import type { ReadKeys, WriteOptions, Written } from '../../load/chosen-writes.ts';
import type { StepResult } from '../../result/result.ts';
import { standingsText } from '../../scenario/member-state.ts';
import { type Action, pastSnapshot } from '../../scenario/scenario.ts';
import type { StepContext } from '../context/step-context.ts';
import { pause } from '../waits.ts';

/**
 * Each method resolves when its requests have ended, and returns null if the load cannot send the requests to that
 * member.
 */
export interface MemberClient {
  sendWrites(member: string, count: number, options: WriteOptions): Promise<Written> | null;
  sendReads(member: string, keys: ReadKeys, signal: AbortSignal): Promise<Written> | null;
  /** Starts client programs for the reads until `signal` aborts. Resolves when the programs are running. */
  prepareReads?(signal: AbortSignal): Promise<void>;
  /** Returns how long the next read at this member will wait for its client program to start. */
  readerStartMs?(member: string): number;
  /** The load's own clients begin no operation until `signal` aborts. */
  restUntil(signal: AbortSignal): void;
}

interface Roles {
  /** Resolves to the member that a name or `leader` stands for now. */
  memberOf(name: string): Promise<string | undefined>;
  standings(): Promise<MemberReports>;
  /** Resolves to why further requests to a name that has refused a request are pointless, or to null. */
  whyHopeless(name: string): Promise<string | null>;
}

type Writes = Extract<Action, { type: 'writes' }>;
/** `isUnwritable`: the load has no way to write to the member, so the error says nothing about the member. */
type Sent = Result<Pick<StepResult, 'detail' | 'isPartial' | 'unsentWrites'>, string> & {
  readonly isUnwritable?: true;
  /** No write was refused: all still wait for their responses. */
  readonly isPending?: true;
};

/** How long requests that are not awaited get to reach the member, or to be refused. */
const sendMs = 100;
/** The same for each write of a tail, which has a connection of its own. */
const appendMs = 0.5;
const retryMs = 50;
/** A Raft may keep up to one threshold of entries behind its snapshot. */
const thresholdsPastSnapshot = 2;
const entriesPastSnapshot = 10;

/** Returns how many writes make an absent member need a snapshot. */
export function writesPastSnapshot(snapshotEvery: number): number {
  return thresholdsPastSnapshot * snapshotEvery + entriesPastSnapshot;
}

export class MemberRequests {
  readonly #context: Pick<StepContext, 'run' | 'clock' | 'interrupted'>;
  readonly #client: MemberClient;
  readonly #roles: Roles;
  #open = new AbortController();
  readonly #pending = new Set<Promise<unknown>>();
  #tail = { sent: 0, planned: 0 };

  constructor(context: Pick<StepContext, 'run' | 'clock' | 'interrupted'>, client: MemberClient, roles: Roles) {
    this.#context = context;
    this.#client = client;
    this.#roles = roles;
  }

  /** Aborts at the next `end`. */
  get signal(): AbortSignal {
    return this.#open.signal;
  }

  /** The writes of all steps with `until: appended` since the last `end`. */
  get tail(): { readonly sent: number; readonly planned: number } {
    return this.#tail;
  }

  /** Lets the load's own clients rest until `end`. */
  rest(): void {
    this.#client.restUntil(this.signal);
  }

  /** Lets the reads until `end` be sent without delay. */
  async prepareReads(): Promise<void> {
    await this.#client.prepareReads?.(this.signal);
  }

  /** Abandons the requests that still wait for a response, and lets the load go on. */
  async end(): Promise<void> {
    this.#open.abort();
    this.#open = new AbortController();
    this.#tail = { sent: 0, planned: 0 };
    await Promise.all(this.#pending);
  }

  async write(writes: Writes): Promise<Sent> {
    const { count, withinMs } = writes;
    if (count !== pastSnapshot)
      return withinMs === null ? this.#burst(writes, count) : this.#awaitWrites(writes, count, withinMs);
    const member = await this.#roles.memberOf(writes.to);
    if (member === undefined) return err('nobody leads');
    const every = this.#context.run.participants.find(({ name }) => name === member)?.declared?.snapshotEvery;
    if (every !== undefined) return this.#awaitWrites(writes, writesPastSnapshot(every), withinMs ?? 0);
    const added = await this.#outrunLog(member, writes);
    // The history gets a write after the snapshot, too.
    const written = added.ok ? await this.#awaitWrites(writes, 1, withinMs ?? 0) : added;
    return written.ok ? added : written;
  }

  async read({ keys, to, withinMs }: Extract<Action, { type: 'reads' }>): Promise<Sent> {
    const { clock, interrupted } = this.#context;
    const endMs = clock.monotonicMs() + (withinMs ?? sendMs);
    let problem = 'nobody leads';
    do {
      const member = await this.#roles.memberOf(to);
      if (member !== undefined) {
        const startMs = withinMs === null ? (this.#client.readerStartMs?.(member) ?? 0) : 0;
        const sent = this.#client.sendReads(member, keys, this.signal);
        if (sent === null) return err(`the load cannot read at ${member}`);
        const read = await this.#until(sent, endMs + startMs);
        if (read?.error === null) return ok({ detail: `${member} served ${keys === 'all' ? 'all keys' : 'a read'}` });
        // A refusal is as correct as silence.
        if (withinMs === null) return ok({ detail: `${member} has not served a read` });
        problem = `${member} has not served the reads (${read?.error ?? 'no response'})`;
        const hopeless = read && (await this.#roles.whyHopeless(to));
        if (hopeless !== null) return err(`${problem}, and ${hopeless}`);
      }
      await pause(retryMs, interrupted, clock);
    } while (withinMs !== null && clock.monotonicMs() < endMs && !interrupted.aborted);
    return err(problem);
  }

  async #burst({ to, isAlone, mustAppend, values }: Writes, count: number): Promise<Sent> {
    const member = await this.#roles.memberOf(to);
    if (member === undefined) return err('nobody leads');
    const standings = mustAppend && (await this.#roles.standings());
    if (standings && standings.get(member)?.role !== 'leader') return err(standingsText([member], standings));

    let sent = 0;
    let failures = 0;
    const writes = this.#client.sendWrites(member, count, {
      isBurst: true,
      isAlone,
      values,
      signal: this.signal,
      onSend() {
        sent++;
      },
      onFailure() {
        failures++;
      },
    });
    if (writes === null) return unwritable(member);

    const waitMs = sendMs + (mustAppend ? count * appendMs : 0);
    const written = await this.#until(writes, this.#context.clock.monotonicMs() + waitMs);
    if (written?.acknowledged === count) return ok({ detail: `${member} acknowledged ${counted(count, 'write')}` });
    if (written !== null) return err(shortfallText(member, written.acknowledged, count, written));

    // A client sends its next write only after a response, so a leader without a quorum gets one write from each.
    const detail = `${member} was sent ${sent < count ? `only ${sent} of ` : ''}${counted(count, 'write')}`;
    if (!mustAppend) return ok({ detail: sent < count ? `${detail} so far` : detail });
    if (sent === 0) return err(detail);
    if (2 * failures > sent) return err(`${member} has not taken ${failures} of ${counted(sent, 'write')}`);

    this.#tail = { sent: this.#tail.sent + sent, planned: this.#tail.planned + count };
    if (sent === count) return ok({ detail });
    return ok({
      detail: `${detail} (each client waits for its response)`,
      isPartial: true,
      unsentWrites: count - sent,
    });
  }

  async #awaitWrites({ to, isAlone, forMs, values }: Writes, count: number, withinMs: number): Promise<Sent> {
    const { clock, interrupted } = this.#context;
    const endMs = clock.monotonicMs() + (forMs ?? 0) + withinMs;
    const enough = new AbortController();
    const timer = forMs === undefined ? undefined : clock.after(forMs, () => enough.abort());
    let done = 0;
    let hasResponse = false;
    let problem = 'nobody leads';
    try {
      do {
        const member = await this.#roles.memberOf(to);
        if (member !== undefined) {
          // Once the time is over, one write is enough.
          const [left, limit] = enough.signal.aborted ? [1, {}] : [count - done, { enough: enough.signal }];
          const sent = this.#client.sendWrites(member, left, {
            isBurst: false,
            isAlone,
            values,
            signal: this.signal,
            ...limit,
          });
          if (sent === null) return unwritable(member);
          const written = await this.#until(sent, endMs);
          hasResponse ||= written !== null;
          done += written?.acknowledged ?? 0;
          if (done === count) return ok({ detail: `${member} acknowledged ${counted(count, 'write')}` });
          if (done > 0 && enough.signal.aborted) {
            const detail = `${member} acknowledged only ${done} of ${count} writes in ${durationText(forMs ?? 0)}`;
            return ok({ detail, isPartial: true });
          }
          problem = shortfallText(member, done, count, written);
          const hopeless = written && (await this.#roles.whyHopeless(to));
          if (hopeless !== null) return err(`${problem}, and ${hopeless}`);
        }
        await pause(retryMs, interrupted, clock);
      } while (clock.monotonicMs() < endMs && !interrupted.aborted);
      return { ...err(problem), ...(!hasResponse && { isPending: true }) };
    } finally {
      timer?.cancel();
    }
  }

  async #outrunLog(member: string, { isAlone, withinMs }: Writes): Promise<Sent> {
    const { run, clock, interrupted } = this.#context;
    if (isAlone) this.rest();
    const late = new AbortController();
    const timer = clock.after(withinMs ?? 0, () => late.abort());
    const added = await run.faults.outrunLog(member, AbortSignal.any([late.signal, interrupted]));
    timer.cancel();
    if (!added.ok) return added;
    const entries = counted(added.value, 'entry', 'entries');
    return late.signal.aborted
      ? err(`${member} has taken no snapshot after ${entries}`)
      : ok({ detail: `${member} took a snapshot after ${entries}` });
  }

  /** Resolves to null if some requests still wait at `endMs`. Those requests go on until `end`. */
  async #until(sent: Promise<Written>, endMs: number): Promise<Written | null> {
    const { clock, interrupted } = this.#context;
    const ended = new AbortController();
    const pending: Promise<Written> = sent.finally(() => {
      this.#pending.delete(pending);
      ended.abort();
    });
    this.#pending.add(pending);
    await pause(endMs - clock.monotonicMs(), AbortSignal.any([ended.signal, interrupted]), clock);
    return ended.signal.aborted ? pending : null;
  }
}

function unwritable(member: string): Sent {
  return { ...err(`the load cannot write to ${member}`), isUnwritable: true };
}

function shortfallText(member: string, done: number, count: number, last: Written | null): string {
  return `${member} has acknowledged ${done} of ${counted(count, 'write')} (${last?.error ?? 'no response'})`;
}
