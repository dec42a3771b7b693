/** The check `expect.progress`: decides whether a sequence has only missed its state, or has met members that are stuck. */
import { listed } from '../../../base/english.ts';
import { namesOf } from '../../../faults/model/link-resolver.ts';
import { withVotes } from '../../../supervisor/observe/cluster-progress.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';
import { isMember, type Observation } from '../../../supervisor/observe/model.ts';
import { canLead, electorateAmong } from '../../../supervisor/participant.ts';
import type { CheckCode, CheckReport } from '../../result/result.ts';
import { newestLeader, standingsText } from '../../scenario/member-state.ts';
import type { ProgressLimits } from '../../scenario/scenario.ts';
import { steerableRaft } from '../../tested-clusters.ts';
import type { Check } from '../check.ts';
import { connectedMajority } from '../clusters/connected-majority.ts';
import type { MemberRequests } from '../clusters/member-requests.ts';
import type { StepContext } from '../context/step-context.ts';
import type { ObservedRun } from '../faults/observed-run.ts';
import { pause } from '../waits.ts';
import { checkOf } from './wait-step.ts';

type ProgressContext = Pick<StepContext, 'clock' | 'stalls' | 'interrupted' | 'poll' | 'noteViolation'> & {
  readonly run: Pick<ObservedRun, 'participants'>;
};

/** `working`: the majority has a leader and has acknowledged a write, and without faults each member has caught up. */
export type Examined = 'working' | 'unknown' | CheckReport;

const pollMs = 100;
/** How long one write is awaited. It may have been lost with a leader, and the next may not be. */
const writeMs = 5_000;
/** Members that keep moving, but never arrive, get so many times the limits. */
const limitsMax = 4;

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

  /** Call this when a wait has timed out. The load then rests until the try ends. */
  async examine(): Promise<Examined> {
    if (this.#limits === undefined) return 'unknown';
    const { catchUpMs, electionMs } = this.#limits;
    const { clock, interrupted } = this.#context;
    const startMs = clock.monotonicMs();
    const caughtUp = checkOf('caught-up', clock.now());
    let [ledMs, movedMs, lowest, hasWritten] = [startMs, startMs, '', false];
    const endMs = startMs + limitsMax * Math.max(catchUpMs, electionMs ?? 0);
    for (let round = 0; !interrupted.aborted && clock.monotonicMs() < endMs; round++) {
      const now = await this.#context.poll();
      const majority = this.#majorityIn(now);
      if (majority === null) return 'unknown';
      if (round === 0) this.#requests.rest();
      const { members, mayElect, index } = majority;
      const names = [...members.keys()];
      const leader = newestLeader(members);
      const nowMs = clock.monotonicMs();
      if (leader === undefined) {
        movedMs = nowMs;
        if (electionMs === null || !mayElect) {
          if (nowMs - ledMs >= catchUpMs) return 'unknown';
        } else if (nowMs - ledMs >= electionMs) {
          const detail = `${listed(names, 'and')} reach each other, but have elected no leader in ${durationText(electionMs)}: ${standingsText(names, members)} (expect.failover sets the limit)`;
          return this.#fail('no-leader', detail, ledMs, electionMs);
        }
      } else {
        ledMs = nowMs;
        if (index !== lowest) [lowest, movedMs] = [index, nowMs];
        const refusal: string | null = hasWritten ? null : await this.#refusalOf(leader);
        hasWritten = refusal === null;
        const problem = refusal ?? (now.faults.length === 0 ? caughtUp(now) : null);
        if (problem === null) return 'working';
        if (nowMs - movedMs >= catchUpMs) {
          const state =
            now.faults.length === 0 ? 'all faults were healed' : `${listed(names, 'and')} reached each other`;
          const detail = `no progress in ${durationText(catchUpMs)}, although ${state} and the load was at rest: ${problem} (expect.progress sets the limit)`;
          return this.#fail('no-progress', detail, movedMs, catchUpMs);
        }
      }
      await pause(pollMs, interrupted, clock);
    }
    return 'unknown';
  }

  async #refusalOf(leader: string): Promise<string | null> {
    const written = await this.#requests.write({
      type: 'writes',
      count: 1,
      to: leader,
      isAlone: false,
      withinMs: writeMs,
    });
    return written.ok || written.isUnwritable ? null : `the leader ${written.error}`;
  }

  #majorityIn(now: Observation) {
    const raft = steerableRaft(withVotes(this.#context.run.participants, now));
    if (!raft.ok) return null;
    const { voters, quorum } = electorateAmong(raft.value);
    const names = connectedMajority({ voters: namesOf(voters), quorum }, now);
    if (names === null) return null;
    const own = now.processes.filter(isMember).filter(({ name }) => names.includes(name));
    return {
      members: new Map(own.map(({ name, member }) => [name, member])),
      // A witness with the longest log refuses every candidate, and never leads itself.
      mayElect: voters.every((voter) => canLead(voter) || !names.includes(voter.name)),
      /** Changes when the member that is furthest behind has made progress. */
      index: String(Math.min(...own.map(({ member }) => member.appliedIndex ?? member.raftIndex ?? 0))),
    };
  }

  #fail(code: CheckCode, detail: string, fromMs: number, limitMs: number): CheckReport {
    const { clock, stalls } = this.#context;
    const when = { fromMs, toMs: clock.monotonicMs() };
    this.#report = stalls.excuse<CheckReport>({ kind: 'progress', outcome: 'failed', code, detail, when }, limitMs);
    if (this.#report.outcome === 'failed') this.#context.noteViolation();
    return this.#report;
  }
}
