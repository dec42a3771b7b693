/** Carries out a `sequence`: steps that steer a Raft into one state, and start again if that is not reached. */
import { counted } from '../../../base/english.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { timeoutFromFailover } from '../../../faults/elections/election-time.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';
import type { Observation } from '../../../supervisor/observe/model.ts';
import { fromUnixMs } from '../../clock.ts';
import type { StepResult } from '../../result/result.ts';
import { newestLeader } from '../../scenario/member-state.ts';
import type { PlannedStep, Task } from '../../scenario/schedule.ts';
import type { MemberSteps } from '../clusters/member-steps.ts';
import type { StepContext } from '../context/step-context.ts';
import { lastHealMs } from '../crashes/crash-loop.ts';
import type { AroundSequence } from '../loads/load.ts';
import { pause } from '../waits.ts';
import type { ProgressCheck } from './progress-check.ts';

export interface SequenceTools {
  readonly context: Pick<StepContext, 'run' | 'clock' | 'faults' | 'interrupted' | 'until'>;
  readonly members: Pick<MemberSteps, 'electionMs' | 'members' | 'standings' | 'until' | 'untilConnected' | 'requests'>;
  readonly around: AroundSequence;
  readonly progress: Pick<ProgressCheck, 'examine'>;
  /** Returns a function that says why the members have not caught up, or null. */
  caughtUp(): (now: Observation) => string | null;
  /** Carries out the steps of one try. Resolves to the step that has not reached its state, or to null. */
  carryOut(steps: readonly PlannedStep[], number: number): Promise<StepResult | null>;
}

/** `until` is present if the members have not caught up, for which the end of the run need not wait again. */
type Miss = Pick<StepResult, 'detail' | 'until'>;

const recoveryTimeoutMs = 30_000;
const recoveryMinMs = 5_000;
const connectTimeoutMs = 6_000;
const failoverTimeoutMs = 30_000;
/** In election timeouts: how long the members get to catch up, if they do not report that. */
const restTime = 0.5;

/** Leaves no fault active. A failed step ends it with a pass, because that step has a result of its own. */
export function runSequence(
  task: Extract<Task, { type: 'sequence' }>,
  tools: SequenceTools,
): Promise<Pick<StepResult, 'outcome' | 'isPartial'> & Miss> {
  return tools.around(async () => {
    const reached = await tryAll(task, tools);
    if (reached.ok) return { outcome: 'passed', detail: reached.value };
    return task.isOptional && reached.error.until === undefined
      ? { outcome: 'passed', isPartial: true, ...reached.error }
      : { outcome: 'inconclusive', ...reached.error };
  });
}

async function tryAll(task: Extract<Task, { type: 'sequence' }>, tools: SequenceTools): Promise<Result<string, Miss>> {
  const { context, members } = tools;
  let problem = '';
  let triedMs: number | null = null;
  for (let number = 1; number <= task.tries && !context.interrupted.aborted; number++) {
    const electionMs = await prepare(tools, triedMs);
    if (!electionMs.ok) return err({ ...electionMs.error, detail: `not reached: ${electionMs.error.detail}` });
    triedMs = context.clock.monotonicMs();
    const miss = await tools.carryOut(task.stepsAt(electionMs.value), number);
    if (context.interrupted.aborted) break;

    const { sent, planned } = members.requests.tail;
    const shortfall = sent < planned ? `, but with a tail of only ${sent} of ${planned} writes` : '';
    const healed = await context.run.faults.execute({ type: 'heal', ids: 'all' });
    await members.requests.end();
    if (!healed.ok) return err({ detail: `not reached: ${healed.error}` });
    if (miss === null)
      return ok(`reached in try ${number}, with an election timeout of ${durationText(electionMs.value)}${shortfall}`);
    problem = `line ${miss.line}, ${miss.text}: ${miss.detail.replace(/^not reached: /, '')}`;
  }
  return err({ detail: `not reached in ${counted(task.tries, 'try', 'tries')}: ${problem}` });
}

/** Resolves to the election timeout, when the cluster is whole. `triedMs` is the start of the last try, which may have waited for that already. */
async function prepare(tools: SequenceTools, triedMs: number | null): Promise<Result<number, Miss>> {
  const { context, members } = tools;
  const nowMs = context.clock.monotonicMs();
  const waitedMs = triedMs === null ? 0 : Math.max(0, nowMs - lastHealMs(context.faults.periods, triedMs));
  const recovered = await context.until(Math.max(recoveryMinMs, recoveryTimeoutMs - waitedMs), tools.caughtUp());
  if (!recovered.ok && (await tools.progress.examine().finally(() => members.requests.end())) !== 'working')
    return err({ detail: recovered.error, until: 'caught-up' });
  if (members.electionMs !== null) {
    // Not every follower responds to heartbeats, so the try goes on regardless.
    await members.untilConnected(connectTimeoutMs);
    await pause(restTime * members.electionMs, context.interrupted, context.clock);
    return ok(members.electionMs);
  }
  const measured = await measureElection(tools);
  if (!measured.ok) return err({ detail: measured.error });
  members.electionMs = timeoutFromFailover(measured.value);
  const prepared = await prepare(tools, null);
  if (prepared.ok) return prepared;
  // No step shows that partition.
  const detail = `after the leader was cut off to measure the election timeout, ${prepared.error.detail}`;
  return err({ ...prepared.error, detail });
}

/** Cuts the leader off from its peers, and resolves to the time until another member leads. */
async function measureElection({ context, members, progress }: SequenceTools): Promise<Result<number, string>> {
  const { faults } = context.run;
  const leader = newestLeader(await members.standings());
  const others = members.members.filter((name) => name !== leader);
  const links = others.flatMap((from, at) => others.slice(at + 1).map((to) => ({ from, to, bothWays: true })));
  const cut = await faults.execute({
    type: 'partition',
    partition: { type: 'only', links },
    mode: null,
    messages: null,
  });
  if (!cut.ok) return cut;
  const startMs = fromUnixMs(cut.value.faults[0]?.injectedMs ?? context.clock.now(), context.clock);
  const { hint } = cut.value;
  const replaced =
    hint === undefined
      ? await members.until(failoverTimeoutMs, async (standings) =>
          others.includes(newestLeader(standings) ?? '')
            ? null
            : { text: `nobody had replaced ${leader}, so the election timeout is unknown`, isFinal: false },
        )
      : err(hint);
  const tookMs = context.clock.monotonicMs() - startMs;
  if (!replaced.ok && hint === undefined) await progress.examine().finally(() => members.requests.end());
  const healed = await faults.execute({ type: 'heal', ids: cut.value.faults.map(({ id }) => id) });
  return !replaced.ok ? replaced : healed.ok ? ok(tookMs) : healed;
}
