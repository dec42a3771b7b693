/**
 * Changes the members and the leader of a declared cluster with the user's commands. The result of a command that fails
 * or times out is unknown, so it is retried, and `add` runs only right after a `remove` that has succeeded.
 */
import { pause } from '../../base/pause.ts';
import { pollUntil } from '../../base/poll-until.ts';
import type { Clock } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { SerialQueue } from '../../base/serial-queue.ts';
import { isAwake } from '../model/live-state.ts';
import type { FaultProcesses } from '../model/processes.ts';
import { type DeclaredChanges, type FaultTools, type Outcome, requestSendMs, success } from '../model/tools.ts';

/** A command about `member` that is sent to `node`. */
export type MemberRequest = Parameters<DeclaredChanges['request']>[0];

export interface ChangedCluster {
  readonly members: readonly string[];
  /** Those that a transfer can make the leader. Empty without the command `moveLeader`. */
  readonly successors: readonly string[];
  /** The timeout of one command. */
  readonly timeoutMs: number;
}

export interface ChangeTools extends Pick<FaultTools, 'leaderOf' | 'reports'> {
  readonly processes: Pick<FaultProcesses, 'all' | 'control'>;
  /** Throws if a reload has taken the member out of its cluster. */
  clusterOf(member: string): ChangedCluster;
  /** The error is a sentence with the command's output. `signal` kills the command. Never rejects. */
  run(request: MemberRequest, signal: AbortSignal): Promise<Outcome>;
  /** Records for the next run whether a member may be missing. */
  noteRemoval(member: string, isRemoved: boolean): void;
  readonly clock?: Clock;
}

const retryMs = 200;
/** In command timeouts: how long `remove` and `add` are retried to bring a member back. */
const addTimeouts = 2;
/** How long a member that was added may still exit, because it learns of its removal only as it catches up. */
const returnTimeoutMs = 5_000;
/** The same if it reports no commit index. */
const returnGuessMs = 1_000;
const transferTimeoutMs = 3_000;
const pollMs = 50;

export class MemberChanges implements DeclaredChanges {
  readonly #tools: ChangeTools;
  readonly #absent = new Set<string>();
  /** Members return one at a time, because `add` may delete their data. */
  readonly #returns = new SerialQueue();
  readonly #closed = new AbortController();

  constructor(tools: ChangeTools) {
    this.#tools = tools;
  }

  get absent(): readonly string[] {
    return [...this.#absent];
  }

  remove(member: string, signal: AbortSignal): Promise<Outcome> {
    return this.#retry(this.#tools.clusterOf(member).timeoutMs, signal, (stop) => this.#removeOnce(member, stop));
  }

  async request(request: MemberRequest, signal = this.#closed.signal): Promise<void> {
    const sent = new AbortController();
    const done = this.#run(request, AbortSignal.any([signal, this.#closed.signal])).finally(() => sent.abort());
    await Promise.race([done, pause(requestSendMs, sent.signal, this.#tools.clock)]);
  }

  addAgain(member: string, signal: AbortSignal): Promise<Outcome> {
    return this.#returns.run(async () => {
      let restMs = 0;
      const added = await this.#retry(addTimeouts * this.#tools.clusterOf(member).timeoutMs, signal, async (stop) => {
        const leader = await this.#removeOnce(member, stop);
        if (!leader.ok) return leader;
        // A Raft refuses a change while the last one is not committed.
        await pause(restMs, stop, this.#tools.clock);
        // The next leader may have undone the removal.
        if (leader.value === member || leader.value !== (await this.#leaderOf(member)))
          return err(`no other member has confirmed the removal of ${member} as the leader`);
        restMs += retryMs;
        return this.#run({ key: 'add', member, node: leader.value }, stop);
      });
      if (!added.ok) return err(`${member} may be missing from its cluster: ${added.error}`);
      this.#tools.noteRemoval(member, false);
      const started = await this.#awaitReturn(member, AbortSignal.any([signal, this.#closed.signal]));
      this.#absent.delete(member);
      return started;
    });
  }

  moveLeader(member: string, signal: AbortSignal): Promise<Outcome> {
    return this.#retry(this.#tools.clusterOf(member).timeoutMs, signal, async (stop) => {
      const node = await this.#leaderOf(member);
      if (node === member) return success;
      if (node === null) return noLeader;
      const sent = await this.#run({ key: 'moveLeader', member, node }, stop);
      const leads = async () => (await this.#leaderOf(member)) === member;
      if (await this.#poll(leads, sent.ok ? transferTimeoutMs : 0, stop)) return success;
      return sent.ok ? err(`the command moveLeader has succeeded at ${node}, but ${member} does not lead`) : sent;
    });
  }

  close(): void {
    this.#closed.abort();
  }

  /** Resolves to the leader that has removed the member. */
  async #removeOnce(member: string, signal: AbortSignal): Promise<Result<string, string>> {
    const node = await this.#leaderOf(member);
    if (node === null) return noLeader;
    const removed = await this.#run({ key: 'remove', member, node }, signal);
    if (removed.ok) return ok(node);
    // Some Rafts never remove their leader.
    const { successors } = this.#tools.clusterOf(member);
    const others = successors.filter((name) => name !== member && this.#isAwake(name));
    const successor = others.find((name) => !this.#absent.has(name)) ?? others[0];
    if (node === member && successor !== undefined)
      await this.#run({ key: 'moveLeader', member: successor, node }, signal);
    return removed;
  }

  async #run(request: MemberRequest, signal: AbortSignal): Promise<Outcome> {
    if (signal.aborted) return err('the change was interrupted');
    if (request.key === 'remove' && !this.#absent.has(request.member)) {
      this.#tools.noteRemoval(request.member, true);
      this.#absent.add(request.member);
    }
    return this.#tools.run(request, signal);
  }

  /** Starts the member whenever it is down, until it has caught up. The checks of a scenario judge one that does not. */
  async #awaitReturn(member: string, signal: AbortSignal): Promise<Outcome> {
    const { processes, clusterOf, reports } = this.#tools;
    const indexes = [...(await reports(clusterOf(member).members))].flatMap(([name, { raftIndex }]) =>
      name === member ? [] : (raftIndex ?? []),
    );
    let started = success;
    const isBack = async () => {
      const process = processes.all().find(({ name }) => name === member);
      if (signal.aborted || process === undefined || process.wasEndedByFault) return true;
      if (process.state === 'stopped') started = await processes.control('start', member);
      if (process.state !== 'running' || indexes.length === 0) return !started.ok;
      return ((await reports([member])).get(member)?.raftIndex ?? -1) >= Math.max(...indexes);
    };
    await this.#poll(isBack, indexes.length === 0 ? returnGuessMs : returnTimeoutMs, signal);
    return started;
  }

  /** The error is that of the last command, which says more than the lack of a leader after it. */
  async #retry(
    timeoutMs: number,
    signal: AbortSignal,
    attempt: (signal: AbortSignal) => Promise<Result<unknown, string>>,
  ): Promise<Outcome> {
    const stop = AbortSignal.any([signal, this.#closed.signal]);
    let outcome: Outcome = noLeader;
    const succeeds = async () => {
      const result = await attempt(stop);
      if (result !== noLeader) outcome = result.ok ? success : result;
      return result.ok;
    };
    await this.#poll(succeeds, timeoutMs, stop, retryMs);
    return outcome;
  }

  #poll(isDone: () => Promise<boolean>, timeoutMs: number, signal: AbortSignal, everyMs = pollMs): Promise<boolean> {
    const { clock } = this.#tools;
    return pollUntil(isDone, {
      timeoutMs,
      signal,
      pause: () => pause(everyMs, signal, clock),
      ...(clock && { clock }),
    });
  }

  #leaderOf(member: string): Promise<string | null> {
    return this.#tools.leaderOf(this.#tools.clusterOf(member).members);
  }

  #isAwake(name: string): boolean {
    return this.#tools.processes.all().some((process) => process.name === name && isAwake(process));
  }
}

const noLeader = err('the cluster has no leader');
