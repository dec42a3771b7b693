import type { Actions } from './actions/actions.ts';
import type { Check, Verdicts } from './check.ts';
import { CutWatch } from './clusters/cut-watch.ts';
import type { Failovers } from './clusters/failovers.ts';
import { FaultImpact } from './clusters/fault-impact.ts';
import { rivalsCheck } from './clusters/rivals-check.ts';
import { termCheck } from './clusters/term-check.ts';
import type { StepContext } from './context/step-context.ts';
import { checkAnswers } from './expect/answers.ts';
import { LeaderChecks } from './expect/leader-checks.ts';
import type { ScenarioLoad } from './loads/scenario-load.ts';
import { checkPools } from './probes/pool-check.ts';
import type { Probes } from './probes/probes.ts';
import type { ScenarioRequest } from './request.ts';
import { checkRecovery, untilStable, type Watchers } from './steps/recovery.ts';
import type { EtcdWaits } from './usage/etcd-waits.ts';

/** The timeout for the application to respond as expected at the end of the run. */
const answerMs = 10_000;
/** The timeout for a final check command. The command may compare a lot of data, but a hang must not block CI. */
const commandMs = 10 * 60_000;
/** The parts of a run that the steps and the checks share. */
export interface Performance extends Watchers {
  readonly request: ScenarioRequest;
  readonly context: StepContext;
  readonly actions: Actions;
  readonly probes: Probes;
  readonly failovers: Failovers;
  readonly progress: Check;
  readonly load: ScenarioLoad;
  /** Returns null until the processes have started. */
  etcdWaits(): EtcdWaits | null;
}

/** Call this before the processes start. */
export function checksOf(performance: Performance): readonly Check[] {
  const { request, context, actions, failovers } = performance;
  const { scenario } = request;
  const impact = new FaultImpact(scenario, context);
  return [
    {
      afterViolation: 'all',
      judge: () => (actions.violation === null ? [] : [actions.violation]),
    },
    new CutWatch(context),
    performance.progress,
    recoveryCheck(performance),
    answersCheck(performance),
    { judge: async ({ hasFailed }) => (hasFailed ? [] : ((await performance.etcdWaits()?.check()) ?? [])) },
    // Probes end before the history is checked, because that check keeps this thread busy and would look like an
    // outage.
    probesCheck(performance),
    { judge: ({ hasFailed }) => (hasFailed ? [] : checkPools(scenario, context)) },
    failovers,
    ...(scenario.expect.hasMonotonicTerms ? [termCheck(context, scenario.expect.progress && performance.load)] : []),
    new LeaderChecks(scenario.expect, context, impact),
    ...(scenario.isFair ? [rivalsCheck(context.run)] : []),
    historyCheck(performance, impact),
    // A process may also crash while the cluster recovers, when clients connect again.
    crashCheck(performance),
    logProbesCheck(performance),
    assertionsCheck(context),
    { close: () => impact.close() },
  ];
}

function recoveryCheck(performance: Performance): Check {
  const { request, context, actions } = performance;
  return {
    async judge() {
      const { scenario } = request;
      // No check could show late damage, so the wait for such damage would be in vain.
      const isBlind = scenario.probes.length === 0 && actions.checksNoData;
      const settled = isBlind ? { ...request, scenario: { ...scenario, settleMs: 0 } } : request;
      return [await checkRecovery(settled, context, performance)];
    },
  };
}

/** The final `expect` of the scenario, and the data and the recovery of the scenario's actions. */
function answersCheck({ request, context, actions }: Performance): Check {
  return {
    async *judge() {
      if (actions.hasEnded) return;
      const nowMs = context.clock.monotonicMs();
      const answers = await checkAnswers(request.scenario.expect, context, nowMs + answerMs, nowMs + commandMs);
      yield* answers;
      yield* await actions.checkAtomicity();
      if (answers.some(({ outcome }) => outcome !== 'passed')) return;
      yield* await actions.checkRecovery();
    },
  };
}

function probesCheck({ request: { scenario, progress, lingerMs }, probes }: Performance): Check {
  const begin = (text: string) => scenario.probes.length > 0 && progress.begin(text, 0);
  return {
    afterViolation: 'all',
    start() {
      begin('wait for the first success of each probe');
      return probes.start({ lingerMs, readyWithinMs: scenario.cluster.readyWithinMs });
    },
    judge() {
      begin('run the probes once more');
      return probes.judgeAnswers();
    },
    close: () => probes.close(),
  };
}

function historyCheck({ load }: Performance, impact: FaultImpact): Check {
  return {
    afterViolation: 'safety',
    judge({ reports, earlyEnd }: Verdicts) {
      if (earlyEnd !== undefined) return load.checkUnfinished(impact);
      // The load need not wait again for as long as the recovery has, unless a stall has spoiled that wait.
      const { when } =
        reports.find(
          (report) => report.kind === 'recovery' && report.outcome !== 'passed' && report.code !== 'machine-stalled',
        ) ?? {};
      return load.check(impact, when === undefined ? 0 : when.toMs - when.fromMs);
    },
    close: () => load.close(),
  };
}

function crashCheck(performance: Performance): Check {
  const { request, context, crashes } = performance;
  return {
    afterViolation: 'all',
    start: () => crashes.start(),
    async judge() {
      const reports = await crashes.checks(await untilStable(request, context, performance));
      for (const { code, text } of await crashes.warnings()) context.qualify(code, text);
      return reports;
    },
  };
}

function logProbesCheck({ probes }: Performance): Check {
  return {
    async judgeOutput({ startMs, stop }) {
      // The other processes keep running, so that the probed processes log no errors about lost connections.
      await stop((name) => probes.reads(name));
      return probes.judgeOutput(startMs);
    },
  };
}

function assertionsCheck({ assertions }: StepContext): Check {
  return {
    async judgeOutput({ stop }) {
      assertions.read();
      await stop((name) => assertions.tally.hasReported(name));
      assertions.close();
      return assertions.tally.checks();
    },
  };
}
