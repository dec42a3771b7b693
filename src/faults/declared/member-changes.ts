/**
 * Changes the members and the leader of a declared cluster with the user's commands. The result of a command that fails
 * or times out is unknown, so it is retried, and `add` runs only right after a `remove` that has succeeded.
 */
import { pause } from '../../base/async/pause.ts';
import { pollUntil } from '../../base/async/poll-until.ts';
import { SerialQueue } from '../../base/async/serial-queue.ts';
import type { Clock } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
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
  readonly processes: Pick<FaultProcesses, 'all' | 'control' | 'note'>;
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
/** How long a leader that has removed itself may take to step down, before its leadership is transferred. */
const stepDownMs = 1_000;
const transferTimeoutMs = 3_000;
const pollMs = 50;

export class MemberChanges implements DeclaredChanges {
  readonly #tools: ChangeTools;
  readonly #absent = new Set<string>();
  /**
   * The absent members that have confirmed their own removal as the leader. Some Rafts, such as raft-rs, let them go on
   * leading. `stuck` means that `addAgain` has waited in vain for the step-down.
   */
  readonly #removedLeaders = new Map<string, 'removed' | 'stuck'>();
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
      if (this.#removedLeaders.get(member) === 'stuck' && (await this.#leads(member))) {
        // A successor may be back by now.
        await this.#depose(member, AbortSignal.any([signal, this.#closed.signal]));
        if (await this.#leads(member)) return this.#stillLeads(member);
      }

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
      if (!added.ok && !signal.aborted && this.#removedLeaders.has(member) && (await this.#leads(member))) {
        this.#removedLeaders.set(member, 'stuck');
        return this.#stillLeads(member);
      }
      if (!added.ok) return err(`${member} may be missing from its cluster: ${added.error}`);

      this.#removedLeaders.delete(member);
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
      if (await this.#poll(() => this.#leads(member), sent.ok ? transferTimeoutMs : 0, stop)) return success;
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
    if (node !== member) return removed.ok ? ok(node) : removed;

    const successor = this.#successorOf(member);
    if (!removed.ok) {
      // Some Rafts never remove their leader.
      if (successor !== undefined) await this.#run({ key: 'moveLeader', member: successor, node }, signal);
      return removed;
    }

    this.#removedLeaders.set(member, 'removed');
    if (successor !== undefined && !(await this.#stepsDown(member, stepDownMs, signal)))
      await this.#depose(member, signal);
    return ok(node);
  }

  /** Makes one attempt to transfer the leadership away from a removed member. Its log gets the result. */
  async #depose(member: string, signal: AbortSignal): Promise<void> {
    const successor = this.#successorOf(member);
    if (successor === undefined) return;

    const sent = await this.#run({ key: 'moveLeader', member: successor, node: member }, signal);
    const result = sent.ok ? `asked it to transfer the leadership to ${successor}` : sent.error;
    this.#tools.processes.note(member, `still leads after its removal: ${result}`);
    if (sent.ok) await this.#stepsDown(member, transferTimeoutMs, signal);
  }

  #stillLeads(member: string): Outcome {
    const remedy =
      this.#tools.clusterOf(member).successors.length === 0
        ? 'declare the command moveLeader'
        : `make moveLeader work at a removed leader (see clusterctl logs ${member})`;
    return err(
      `${member} cannot be added again, because it still leads after its removal, and only another leader can add it: make a removed leader step down, or ${remedy}`,
    );
  }

  #successorOf(member: string): string | undefined {
    const others = this.#tools.clusterOf(member).successors.filter((name) => name !== member && this.#isAwake(name));
    return others.find((name) => !this.#absent.has(name)) ?? others[0];
  }

  #stepsDown(member: string, timeoutMs: number, signal: AbortSignal): Promise<boolean> {
    return this.#poll(async () => !(await this.#leads(member)), timeoutMs, signal);
  }

  async #leads(member: string): Promise<boolean> {
    return (await this.#leaderOf(member)) === member;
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
