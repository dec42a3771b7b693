/** Assembles the fields of a search's result that the engine knows. Pure. `verdict.ts` decides the outcome. */

import { basename } from 'node:path';
import {
  type Qualifier,
  qualifier,
  qualifiersOf,
  underPolicy,
  type WarningPolicy,
} from '../../base/notices/qualifier.ts';
import { counted } from '../../base/text/english.ts';
import type { Deadline } from './deadline.ts';
import type { Driver } from './driver.ts';
import type { FindingRecord } from './finding-list.ts';
import { hasRun, isTried, isUnchecked } from './ledger.ts';
import type { Standing } from './progress.ts';
import { type Exploration, type Finding, qualifierFields, type TrialResult } from './result.ts';
import type { Shard } from './selection.ts';
import { blockersOf, notChecked, notReached, summaryLinesOf, summaryOf } from './summary.ts';
import { timeAdviceOf } from './time-advice.ts';
import type { Totals } from './totals.ts';
import { openWorkOf, outcomeOf, type Trials } from './verdict.ts';

export type ResultFields = Required<Pick<Exploration, 'summaryLines'>> &
  Omit<Exploration, 'version' | 'name' | 'project' | 'command' | 'folder' | 'flags' | 'seed' | 'learned' | 'actions'>;

interface Searched {
  readonly drivers: readonly Driver[];
  readonly found: readonly Readonly<FindingRecord>[];
  readonly totals: Totals;
  readonly deadline: Deadline;
  readonly shard: Shard | undefined;
  /** What has ended the search before its deadline. */
  readonly stops: readonly string[];
  /** These qualifiers come before the qualifiers of the phases. */
  readonly qualifiers: readonly Qualifier[];
  readonly policy: WarningPolicy;
}

export function resultFieldsOf(searched: Searched): ResultFields {
  const { drivers, found, totals, deadline, shard, policy } = searched;
  const trialResults = drivers.flatMap((driver) => trialResultsOf(driver, found));
  const standing = standingOf(drivers, found);
  const { findings, notes = [] } = standing;

  const stops = [...searched.stops, ...drivers.flatMap(({ problem }) => problem ?? [])];
  const limits = drivers.flatMap(({ phase, ledger }) => phase.limits?.(ledger.entries) ?? []);
  const [sequences] = limits.flatMap((limit) => limit.sequences ?? []);
  const questions = limits.flatMap((limit) => limit.questions ?? []);
  const known = underPolicy(
    [
      ...(questions.length === 0 ? [] : [qualifier('open-question', counted(questions.length, 'open question'))]),
      ...qualifiersOf('search-stopped', stops),
      ...searched.qualifiers,
      ...limits.flatMap((limit) => limit.qualifiers),
    ],
    policy,
  );

  const trials = trialsOf(drivers);
  const open = openWorkOf(trials, findings.length > 0);
  const isStopped = known.some(({ code }) => code === 'search-stopped');
  const advice = isStopped ? {} : timeAdviceOf(drivers, deadline, open);
  const qualifiers = [...known, ...blockersOf(open, advice)];
  const progress = { drivers, shard, noteCount: notes.length, sequences, open, advice, qualifiers: known, policy };
  return {
    ...totals,
    ...standing,
    outcome: outcomeOf(findings, qualifiers, policy),
    summary: summaryOf(progress),
    summaryLines: summaryLinesOf(progress),
    extent: { ...standing.extent, ...(sequences && { sequences }) },
    ...(advice.enoughMs !== undefined && { enoughMs: advice.enoughMs }),
    ...qualifierFields(qualifiers),
    timeSpent: deadline.timeSpent(),
    ...(questions.length > 0 && { questions }),
    scenarios: found
      .filter(({ finding }) => !finding.isNote)
      .map(({ finding: { file }, failure: { ran } }) => ({ ...ran.result, name: basename(file, '.yaml'), file })),
    trials: trialResults,
  };
}

/** Changes nothing, so it can be called while the search runs. */
export function standingOf(drivers: readonly Driver[], found: Searched['found']): Standing {
  const all = found.map((record) => withOtherTrials(record, drivers));
  const notes = all.filter(({ isNote }) => isNote);
  const databases = drivers.flatMap(({ phase, ledger }) => phase.databases?.(ledger.entries) ?? []);
  return {
    extent: extentOf(trialsOf(drivers)),
    findings: all.filter(({ isNote }) => !isNote),
    ...(notes.length > 0 && { notes }),
    ...(databases.length > 0 && { databases }),
  };
}

function trialsOf(drivers: readonly Driver[]): Trials {
  return {
    entries: drivers.flatMap(({ ledger }) => ledger.entries).filter(({ exclusion }) => exclusion === undefined),
    essentials: drivers.flatMap(({ ledger }) => ledger.essentials),
    unfinished: drivers.flatMap((driver) => driver.unfinished()),
  };
}

function extentOf({ entries, essentials }: Trials): Exploration['extent'] {
  return {
    planned: entries.length,
    tried: entries.filter(hasRun).length,
    essential: essentials.length,
    essentialTried: essentials.filter((essential) => essential.entries.some(hasRun)).length,
  };
}

function withOtherTrials({ finding, trials }: Readonly<FindingRecord>, drivers: readonly Driver[]): Finding {
  const described = drivers.flatMap(({ phase, ledger }) =>
    ledger.entries.flatMap((entry) => (trials.has(entry) ? phase.wording.describe(entry.trial) : [])),
  );
  const own = described.map(({ faults }) => faults);
  const triggers = [...new Set(described.map(({ description }) => description))];
  // A finding that has only one trial is that trial, whatever shrinking has made of the trial's faults.
  const others = own.length < 2 ? [] : own.filter((faults) => faults !== finding.faults);
  return { ...finding, triggers, ...(others.length > 0 && { otherTrials: [...new Set(others)] }) };
}

/** `found` has the worst finding first. */
function trialResultsOf({ phase, ledger }: Driver, found: Searched['found']): readonly TrialResult[] {
  const essential = new Set(ledger.essentials.flatMap(({ entries }) => entries.find(isTried) ?? entries[0] ?? []));
  return [...new Set([...essential, ...ledger.entries])].map((entry) => ({
    ...phase.wording.describe(entry.trial),
    phase: entry.kind,
    essential: essential.has(entry),
    outcome: isUnchecked(entry) ? 'inconclusive' : entry.outcome,
    detail: isUnchecked(entry) ? notChecked : (entry.detail ?? notReached),
    evidence: entry.evidence,
    checks: entry.checks,
    ...(entry.symptom?.writes && { missing: [...new Set(entry.symptom.writes.missing.map(({ target }) => target))] }),
    finding: found.find(({ trials }) => trials.has(entry))?.finding.file ?? null,
  }));
}
