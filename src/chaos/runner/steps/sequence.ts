/** Carries out a `sequence`: steps that steer a Raft into one state, and start again if that state is not reached. */

import { err, ok, type Result } from '../../../base/result.ts';
import { counted } from '../../../base/text/english.ts';
import type { MemberReports } from '../../../faults/elections/contest.ts';
import { timerMax } from '../../../faults/elections/election.ts';
import { type FailoverSample, timeoutFromFailovers } from '../../../faults/elections/election-time.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';
import { isEtcd, type Observation } from '../../../supervisor/observe/model.ts';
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
  readonly members: Pick<
    MemberSteps,
    'electionMs' | 'measuredElectionMs' | 'members' | 'standings' | 'until' | 'untilConnected' | 'requests'
  >;
  readonly around: AroundSequence;
  readonly progress: Pick<ProgressCheck, 'watch'>;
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
/** In election timeouts: how long the members get to catch up, if the members do not report their progress. */
const restTime = 0.5;

/** Leaves no fault active. A failed step ends the sequence with a pass, because that step has a result of its own. */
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
    const steps = task.stepsAt(electionMs.value);
    if (steps.some(sendsTimedRead)) await members.requests.prepareReads();
    triedMs = context.clock.monotonicMs();
    const miss = await tools.carryOut(steps, number);
    const isFutile = task.needsStepDown && miss?.isUndeposed && (await leadsOn(tools, electionMs.value));
    if (context.interrupted.aborted) break;

    const { sent, planned } = members.requests.tail;
    const shortfall = sent < planned ? `, but with a tail of only ${sent} of ${planned} writes` : '';
    const healed = await context.run.faults.execute({ type: 'heal', ids: 'all' });
    await members.requests.end();
    if (!healed.ok) return err({ detail: `not reached: ${healed.error}` });
    if (miss === null)
      return ok(`reached in try ${number}, with an election timeout of ${durationText(electionMs.value)}${shortfall}`);
    problem = `line ${miss.line}, ${miss.text}: ${miss.detail.replace(/^not reached: /, '')}`;
    if (isFutile)
      return err({
        detail: `not reached in ${counted(number, 'try', 'tries')}: ${problem}; the sequence needs a leader that steps down without a majority`,
      });
  }
  return err({ detail: `not reached in ${counted(task.tries, 'try', 'tries')}: ${problem}` });
}

/** Whether the step has a read after which the sequence goes on without a response. */
function sendsTimedRead({ task }: PlannedStep): boolean {
  if (task.type === 'list' || task.type === 'parallel') return task.steps.some(sendsTimedRead);
  return task.type === 'reads' && task.withinMs === null;
}

/**
 * Whether the leader, which `elect` has just failed to depose, keeps its term for as long again. A leader that was only
 * slow steps down meanwhile. The faults of the try must still be active.
 */
async function leadsOn({ members }: SequenceTools, electionMs: number): Promise<boolean> {
  const reignIn = (standings: MemberReports): string => {
    const leader = newestLeader(standings);
    return leader === undefined ? '' : `${leader} ${standings.get(leader)?.term}`;
  };
  const reign = reignIn(await members.standings());
  const ended = await members.until(timerMax * electionMs, async (standings) =>
    reign !== '' && reignIn(standings) === reign ? { text: 'the leader has not stepped down', isFinal: false } : null,
  );
  return !ended.ok;
}

/**
 * Resolves to the election timeout, when the cluster is whole. `triedMs` is the start of the last try, which may have
 * waited for a whole cluster already.
 */
async function prepare(tools: SequenceTools, triedMs: number | null): Promise<Result<number, Miss>> {
  const { members } = tools;
  const unrecovered = await untilRecovered(tools, triedMs);
  if (unrecovered !== null) return err(unrecovered);
  // A wrong `electionTimeout` may have caused the miss.
  const knownMs = triedMs === null ? members.electionMs : members.measuredElectionMs;
  const electionMs = knownMs === null ? await measureTimeout(tools) : ok(knownMs);
  if (!electionMs.ok) return electionMs;
  await rest(tools, electionMs.value);
  return electionMs;
}

/**
 * Measures failovers until the samples decide the election timeout, and lets the members recover after each failover.
 */
async function measureTimeout(tools: SequenceTools): Promise<Result<number, Miss>> {
  const samples: FailoverSample[] = [];
  for (;;) {
    const sample = await measureFailover(tools);
    if (!sample.ok) return err({ detail: sample.error });
    samples.push(sample.value);
    const electionMs = timeoutFromFailovers(samples);
    tools.members.measuredElectionMs = electionMs;
    const unrecovered = await untilRecovered(tools, null);
    if (unrecovered !== null) {
      // No step shows that partition.
      const detail = `after the leader was cut off to measure the election timeout, ${unrecovered.detail}`;
      return err({ ...unrecovered, detail });
    }
    if (electionMs !== null) return ok(electionMs);
    // A follower that has not heard the new leader yet would campaign early.
    await rest(tools, Math.min(...samples.map(({ tookMs }) => tookMs)));
  }
}

/** Resolves to why the members have not caught up, or to null. */
async function untilRecovered(tools: SequenceTools, triedMs: number | null): Promise<Miss | null> {
  const { context, members } = tools;
  const nowMs = context.clock.monotonicMs();
  const waitedMs = triedMs === null ? 0 : Math.max(0, nowMs - lastHealMs(context.faults.periods, triedMs));
  const withinMs = Math.max(recoveryMinMs, recoveryTimeoutMs - waitedMs);
  const recovering = context.until(withinMs, tools.caughtUp());
  const examined = await tools.progress.watch(
    recovering.then(({ ok }) => ok),
    withinMs,
    members.electionMs,
  );
  await members.requests.end();
  const recovered = await recovering;
  if (recovered.ok || examined === 'working') return null;
  return { detail: recovered.error, until: 'caught-up' };
}

async function rest({ context, members }: SequenceTools, electionMs: number): Promise<void> {
  // Not every follower responds to heartbeats, so the sequence goes on regardless.
  await members.untilConnected(connectTimeoutMs);
  await pause(restTime * electionMs, context.interrupted, context.clock);
}

/** An unplanned election may have begun since the members have caught up. */
async function untilLed(members: SequenceTools['members']): Promise<Result<{ leader: string; term: number }, string>> {
  let reign = { leader: '', term: 0 };
  const led = await members.until(failoverTimeoutMs, async (standings) => {
    const leader = newestLeader(standings);
    if (leader === undefined) return { text: 'nobody leads, so the election timeout is unknown', isFinal: false };
    reign = { leader, term: standings.get(leader)?.term ?? 0 };
    return null;
  });
  return led.ok ? ok(reign) : led;
}

/** Cuts the leader off from its peers until another member leads. */
async function measureFailover({ context, members, progress }: SequenceTools): Promise<Result<FailoverSample, string>> {
  const { faults, observer } = context.run;
  const reign = await untilLed(members);
  if (!reign.ok) return reign;
  const { leader, term } = reign.value;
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
  let terms = 0;
  let tookMs = 0;
  const untilReplaced = async () => {
    const replacing = members.until(failoverTimeoutMs, async (standings) => {
      const successor = newestLeader(standings) ?? '';
      terms = (standings.get(successor)?.term ?? 0) - term;
      tookMs = context.clock.monotonicMs() - startMs;
      return others.includes(successor)
        ? null
        : { text: `nobody had replaced ${leader}, so the election timeout is unknown`, isFinal: false };
    });
    const succeeds = replacing.then(({ ok }) => ok);
    await progress.watch(succeeds, failoverTimeoutMs, null, 'leader').finally(() => members.requests.end());
    return replacing;
  };
  const replaced = hint === undefined ? await untilReplaced() : err(hint);
  const healed = await faults.execute({ type: 'heal', ids: cut.value.faults.map(({ id }) => id) });
  if (!replaced.ok) return replaced;
  const isOfEtcd = observer.observation().processes.some((process) => process.name === leader && isEtcd(process));
  return healed.ok ? ok({ tookMs, terms, isOfEtcd }) : healed;
}
