/**
 * The check `expect.progress`. When a wait of a sequence is overdue, it decides whether the sequence has only missed its
 * state, or the cluster is stuck. It stops the load, and then requires of the connected majority:
 * 1. a leader within `electionMs`;
 * 2. an acknowledged write and, if no fault is active, that every member catches up. The limit is `catchUpMs`, counted
 *    anew whenever the lowest index among the members changes.
 *
 * Example with `catchUpMs` of 5 s and no fault: a leads term 2, a and b are at index 10, and c is at index 3.
 * - c stays at 3 for 5 s: the check fails with `no-progress`.
 * - c reaches 5, 7 and 10, at intervals of 4 s: the result is `working`, although that took 12 s.
 * If a is killed instead, and neither b nor c leads within `electionMs`, the check fails with `no-leader`.
 *
 * The result is `unknown` where a correct Raft may be stuck as well, or is only slow:
 * - No majority is connected and undisturbed (see `connectedMajority`).
 * - The majority has no leader, and includes a witness. A witness with the longest log refuses every candidate, and
 *   never leads itself.
 * - The majority has no leader, and the user has turned off the limit for elections.
 * - The members keep advancing, but have not caught up after four times the longer limit.
 *
 * Stalls of the machine count toward no limit. If they took a quarter of a wait, its failure is inconclusive.
 */

import { listed } from '../../../base/text/english.ts';
import { timerMax } from '../../../faults/elections/election.ts';
import { namesOf } from '../../../faults/model/link-resolver.ts';
import { withVotes } from '../../../supervisor/observe/cluster-progress.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';
import { isMember, type MemberFacts, type Observation } from '../../../supervisor/observe/model.ts';
import { canLead, electorateAmong } from '../../../supervisor/participant.ts';
import type { CheckReport } from '../../result/result.ts';
import { newestLeader, standingsText } from '../../scenario/member-state.ts';
import type { ProgressLimits } from '../../scenario/scenario.ts';
import { steerableRaft } from '../../tested-clusters.ts';
import type { Check } from '../check.ts';
import { connectedMajority } from '../clusters/connected-majority.ts';
import type { MemberRequests } from '../clusters/member-requests.ts';
import { excuseMissedProgress } from '../context/missed-progress.ts';
import type { StepContext } from '../context/step-context.ts';
import type { ObservedRun } from '../faults/observed-run.ts';
import { pause } from '../waits.ts';
import { checkOf } from './wait-step.ts';

type ProgressContext = Pick<
  StepContext,
  'clock' | 'faults' | 'stalls' | 'interrupted' | 'poll' | 'noteViolation' | 'isFair'
> & {
  readonly run: Pick<ObservedRun, 'participants'>;
};

/** `working`: the majority has a leader and has acknowledged a write, and without faults each member has caught up. */
export type Examined = 'working' | 'unknown' | CheckReport;

/**
 * What a wait is for. `long-writes` are meant to take long, so they are overdue only while the lowest index stands still.
 * A wait for a `leader` is examined only while nobody leads, because the winner must not get the write of an examination.
 */
export type AwaitedProgress = 'response' | 'long-writes' | 'leader';

/** The voters that run and reach each other. */
interface Majority {
  readonly members: ReadonlyMap<string, MemberFacts>;
  readonly hasWitness: boolean;
  /** The applied index, or else the commit index, of the member that is furthest behind. */
  readonly lowestIndex: number;
}

interface WriteProblem extends Pick<CheckReport, 'lacks'> {
  readonly text: string;
}

const pollMs = 100;
/** The timeout of one write. A write can be lost in a change of leader, so the next poll sends another. */
const writeMs = 5_000;
/** An examination lasts at most this many times the longer limit. */
const limitsMax = 4;
/** An examination stops the load, so a wait gets at least this long without one, and the time for an election. */
const undisturbedMinMs = 10_000;

export class ProgressCheck implements Check {
  readonly afterViolation = 'failures';
  readonly #limits: ProgressLimits | undefined;
  readonly #context: ProgressContext;
  readonly #requests: Pick<MemberRequests, 'rest' | 'write'>;
  #report: CheckReport | null = null;

  constructor(
    limits: ProgressLimits | undefined,
    context: ProgressContext,
    requests: Pick<MemberRequests, 'rest' | 'write'>,
  ) {
    this.#limits = limits;
    this.#context = context;
    this.#requests = requests;
  }

  /** A step that passes has shown progress itself, so only a violation is reported. */
  judge(): readonly CheckReport[] {
    return this.#report === null ? [] : [this.#report];
  }

  /**
   * Examines the cluster if a wait with the timeout `withinMs` fails, and already while it is overdue, so that a stuck
   * member does not cost the timeout and then the limit. The limit ends no earlier than the timeout, except in a fair
   * scenario, whose timeouts the user has not chosen. `succeeds` resolves when the wait has ended.
   */
  async watch(
    succeeds: Promise<boolean>,
    withinMs: number,
    electionTimeoutMs: number | null,
    awaited: AwaitedProgress = 'response',
  ): Promise<Examined> {
    const { clock, isFair, interrupted } = this.#context;
    const limitMs = awaited === 'leader' ? this.#limits?.electionMs : this.#limits?.catchUpMs;
    const overdueMs = Math.max(
      undisturbedMinMs,
      timerMax * (electionTimeoutMs ?? 0),
      isFair ? 0 : withinMs - (limitMs ?? 0),
    );
    const [ended, succeeded] = [new AbortController(), new AbortController()];
    const waited = succeeds.then((hasSucceeded) => hasSucceeded && succeeded.abort()).finally(() => ended.abort());
    const stopped = AbortSignal.any([interrupted, succeeded.signal]);
    const examine = async () => {
      await (awaited === 'long-writes'
        ? this.#untilIndexStands(overdueMs, ended.signal)
        : pause(overdueMs, ended.signal, clock));
      const examined = await this.examine(stopped, () => awaited === 'leader' && !ended.signal.aborted);
      if (typeof examined !== 'string' || ended.signal.aborted) return examined;
      // The cluster may still get stuck in the rest of the wait.
      await waited;
      return this.examine(stopped);
    };
    const [examined] = await Promise.all([examine(), waited]);
    return examined;
  }

  /** Without a majority that reports its indexes, it resolves only when `ended` aborts. */
  async #untilIndexStands(forMs: number, ended: AbortSignal): Promise<void> {
    for (let lastIndex = 0; !ended.aborted; await pause(forMs, ended, this.#context.clock)) {
      const index = this.#majorityIn(await this.#context.poll())?.lowestIndex ?? 0;
      if (index > 0 && index === lastIndex) return;
      lastIndex = index;
    }
  }

  /** One examination, at once. The load then rests until the try ends. */
  async examine(interrupted = this.#context.interrupted, sparesLeader = () => false): Promise<Examined> {
    if (this.#limits === undefined) return 'unknown';
    const { catchUpMs, electionMs } = this.#limits;
    const { clock, stalls } = this.#context;
    const caughtUp = checkOf('caught-up', clock.now());
    const startMs = clock.monotonicMs();
    const endMs = stalls.runningMs() + limitsMax * Math.max(catchUpMs, electionMs ?? 0);
    let leaderSeenMs = startMs;
    let lastProgressMs = startMs;
    let lowestIndex: number | null = null;
    let hasWritten = false;

    for (let round = 0; !interrupted.aborted && stalls.runningMs() < endMs; round++) {
      const now = await this.#context.poll();
      const majority = this.#majorityIn(now);
      if (majority === null || interrupted.aborted) return 'unknown';
      const leader = newestLeader(majority.members);
      if (leader !== undefined && sparesLeader()) return 'unknown';
      if (round === 0) this.#requests.rest();

      const nowMs = clock.monotonicMs();
      const runningSince = (fromMs: number) => nowMs - fromMs - stalls.within({ fromMs, toMs: nowMs });
      if (leader === undefined) {
        // No member can catch up without a leader, so this time counts only toward the limit for elections.
        lastProgressMs = nowMs;
        const leaderlessMs = runningSince(leaderSeenMs);
        const mustElect = electionMs !== null && !majority.hasWitness;
        if (mustElect && leaderlessMs >= electionMs)
          return this.#fail('leader', noLeaderText(majority, electionMs), leaderSeenMs);
        if (!mustElect && leaderlessMs >= catchUpMs) return 'unknown';
      } else {
        leaderSeenMs = nowMs;
        if (majority.lowestIndex !== lowestIndex) lastProgressMs = nowMs;
        lowestIndex = majority.lowestIndex;

        const writeProblem: WriteProblem | null = hasWritten ? null : await this.#writeProblem(leader);
        hasWritten = writeProblem === null;
        if (interrupted.aborted) return 'unknown';

        const problem = writeProblem?.text ?? (now.faults.length === 0 ? caughtUp(now) : null);
        if (problem === null) return 'working';
        if (runningSince(lastProgressMs) >= catchUpMs)
          return this.#fail(
            writeProblem?.lacks ?? 'catch-up',
            noProgressText(majority, now, problem, catchUpMs),
            lastProgressMs,
          );
      }

      await pause(pollMs, interrupted, clock);
    }
    return 'unknown';
  }

  /** Sends one write. Resolves to null if it is acknowledged, or if the load has no way to write to this member. */
  async #writeProblem(leader: string): Promise<WriteProblem | null> {
    const written = await this.#requests.write({
      type: 'writes',
      count: 1,
      to: leader,
      isAlone: false,
      withinMs: writeMs,
    });
    if (written.ok || written.isUnwritable) return null;
    return { text: `the leader ${written.error}`, lacks: written.isPending ? 'response' : 'write' };
  }

  #majorityIn(now: Observation): Majority | null {
    const raft = steerableRaft(withVotes(this.#context.run.participants, now));
    if (!raft.ok) return null;

    const { voters, quorum } = electorateAmong(raft.value);
    const names = connectedMajority({ voters: namesOf(voters), quorum }, now);
    if (names === null) return null;

    const connected = now.processes.filter(isMember).filter(({ name }) => names.includes(name));
    return {
      members: new Map(connected.map(({ name, member }) => [name, member])),
      hasWitness: voters.some((voter) => names.includes(voter.name) && !canLead(voter)),
      lowestIndex: Math.min(...connected.map(({ member }) => member.appliedIndex ?? member.raftIndex ?? 0)),
    };
  }

  #fail(lacks: CheckReport['lacks'], detail: string, fromMs: number): CheckReport {
    const code = lacks === 'leader' ? 'no-leader' : 'no-progress';
    const when = { fromMs, toMs: this.#context.clock.monotonicMs() };
    const missed: CheckReport = { kind: 'progress', outcome: 'failed', code, lacks, detail, when };
    this.#report = excuseMissedProgress(missed, this.#context);
    if (this.#report.outcome === 'failed') this.#context.noteViolation();
    return this.#report;
  }
}

function noLeaderText({ members }: Majority, limitMs: number): string {
  const names = [...members.keys()];
  return `${listed(names, 'and')} reach each other, but have elected no leader in ${durationText(limitMs)}: ${standingsText(names, members)} (expect.failover sets the limit)`;
}

function noProgressText({ members }: Majority, { faults }: Observation, problem: string, limitMs: number): string {
  const state =
    faults.length === 0 ? 'all faults were healed' : `${listed([...members.keys()], 'and')} reached each other`;
  return `no progress in ${durationText(limitMs)}, although ${state} and the load was at rest: ${problem} (expect.progress sets the limit)`;
}
