/** Puts managed failovers into words, and says what to do about a pool that stays read-only. Pure. */
import { counted, firstOf, listed } from '../../../base/english.ts';
import { plainText } from '../../../base/plain-text.ts';
import { formatMs } from '../../../faults/model/words.ts';
import { comebackMs } from '../../runner/probes/probe-tally.ts';
import { staleWindowMs } from '../../scenario/ending.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { hasRun } from '../../search/ledger.ts';
import type { Entry, Failure, FailureText, Wording } from '../../search/phase.ts';
import { notesFolder } from '../../search/result.ts';
import { type Failover, faultWords, verb } from './failover.ts';

type Trial = readonly Failover[];

export function failoverWording(scenario: Scenario): Wording<Failover> {
  const serversOf = (entries: readonly Entry<Failover>[]) =>
    entries.flatMap(({ trial }) => trial.map(({ server }) => server));
  const shareOf = (entries: readonly Entry<Failover>[]) =>
    `${entries.filter(hasRun).length} of ${counted(entries.length, 'managed failover')}`;
  return {
    name: 'a managed failover',
    describe: (trial) => ({
      faults: trial.map((failover) => `${faultWords(failover)} --for ${formatMs(staleWindowMs)}`).join(', then '),
      target: trial.map(({ callers, server }) => `${callers.join(', ')} → ${server}`).join(', '),
      description: sentenceOf(trial),
    }),
    explain: (failure) => failureText(failure, scenario),
    announce: (added) =>
      added.length === 0 ? [] : [`a managed failover of ${listed(serversOf(added), 'and')} is planned (${verb})`],
    progress: (entries) => `${shareOf(entries)} tried`,
    summary: (entries, namesMax) =>
      entries.length === 0 ? [] : [`Tried ${shareOf(entries)} (${firstOf(serversOf(entries), namesMax)}).`],
  };
}

function sentenceOf(trial: Trial): string {
  const clauses = trial.map(({ server }) => `${server} fails over and new connections reach its read-only old primary`);
  return clauses.join(', then ') || 'the run starts, before any fault';
}

function failureText(failure: Failure<Failover>, scenario: Scenario): FailureText {
  const { symptom, trial } = failure;
  const text = { title: `${symptom.says} ${sentenceOf(trial)}`, takesBackData: false };
  const [failover] = trial;
  if (failover === undefined) return { ...text, name: symptom.subject };

  const isNote = !scenario.explore.failsOnNotes;
  const hint = [
    `this matters if ${failover.server} fails over behind one address in production, as Aurora, RDS and ElastiCache do`,
    ...firstErrorOf(failure, failover).map((error) => `a write got: ${plainText(error)}`),
    `check the role when connecting, drop a connection on that error, or give connections a lifetime below ${formatMs(limitMsOf(failure, scenario))}`,
    ...(isNote ? ['explore.failOnNotes: true makes this a failure'] : []),
  ].join('; ');
  return { ...text, name: `${verb}-${failover.server}`, hint, ...(isNote && { isNote, folder: notesFolder }) };
}

function firstErrorOf({ ran }: Failure<Failover>, { server }: Failover): readonly string[] {
  const calls = ran.result.topology?.calls.filter((call) => call.server === server) ?? [];
  return calls.flatMap(({ readOnly }) => readOnly?.error ?? []).slice(0, 1);
}

/**
 * Returns how long the failed probe or action may take to work again. After a crash, that time is the shortest limit.
 */
function limitMsOf({ symptom }: Failure<Failover>, { probes, actions }: Scenario): number {
  const limits = [
    ...probes.flatMap((probe) =>
      probe.type === 'polled' ? { check: `probe ${probe.name}`, ms: probe.limits.outageMs ?? comebackMs } : [],
    ),
    ...actions.map(({ name, settleWithinMs }) => ({ check: `action ${name}`, ms: settleWithinMs })),
  ];
  const failed = limits.find(({ check }) => check === symptom.check);
  return failed?.ms ?? Math.min(comebackMs, ...limits.map(({ ms }) => ms));
}
