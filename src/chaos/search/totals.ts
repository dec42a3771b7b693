/** What the checks have observed in all runs of a search. Pure. */
import type { Platform } from '../../base/system/platform.ts';
import { countsText, totalCounts } from '../history/coverage.ts';
import type { CheckResult, ScenarioResult } from '../result/result.ts';
import { addWrongAnswers, type WrongAnswers, wrongAnswerLines } from '../result/wrong-answers.ts';
import { soleActionName } from '../scenario/from-commands.ts';

export type CheckCounts = Pick<CheckResult, 'name' | 'coverage'>;

export interface Totals {
  /** The counts of each check, summed over the runs with faults in which it has passed. */
  readonly checks: readonly CheckCounts[];
  /** The probes with excused wrong answers. */
  readonly probes: readonly { readonly name: string; readonly excused: WrongAnswers }[];
  /** The machine, with the features that any trial has used. Absent before the first trial. */
  readonly platform?: Platform;
}

export const noTotals: Totals = { checks: [], probes: [] };

export function addRun(totals: Totals, result: ScenarioResult): Totals {
  const checks = new Map(totals.checks.map((check) => [check.name, check]));
  for (const { name, coverage } of result.faults?.length ? passedCounts(result) : [])
    checks.set(name, { name, coverage: totalCounts([...(checks.get(name)?.coverage ?? []), ...coverage]) });
  const probes = new Map(totals.probes.map((probe) => [probe.name, probe]));
  for (const { name, excused } of result.probes ?? [])
    if (excused !== undefined) probes.set(name, { name, excused: addWrongAnswers(probes.get(name)?.excused, excused) });
  const platform = result.platform === undefined ? totals.platform : addFeatures(result.platform, totals.platform);
  return { checks: [...checks.values()], probes: [...probes.values()], ...(platform && { platform }) };
}

function addFeatures(platform: Platform, earlier: Platform | undefined): Platform {
  const features = [...(earlier?.features ?? []), ...platform.features];
  return { ...platform, features: [...new Map(features.map((feature) => [feature.name, feature])).values()] };
}

/** Leaves out the measurements, which cannot fail. */
export function passedCounts({ checks }: Pick<ScenarioResult, 'checks'>): readonly CheckCounts[] {
  return checks
    .filter(({ outcome, isMeasurement }) => outcome === 'passed' && !isMeasurement)
    .map(({ name, coverage }) => ({ name, coverage }));
}

function shownName(name: string): string {
  return name.replace(new RegExp(`(?<=^(?:action|atomic)) ${soleActionName}$`), '');
}

export function countsLine({ name, coverage }: CheckCounts): string {
  return `${shownName(name)} [${countsText(coverage)}]`;
}

/** Returns a line for each check with its counts, as reports show them. */
export function totalsLines({ checks, probes }: Totals): readonly string[] {
  return [...checks.map((check) => `checked: ${countsLine(check)}`), ...wrongAnswerLines(probes)];
}

/** Names the checks that have observed something, without their counts, for the terminal. */
export function checkedLines({ checks, probes }: Totals): readonly string[] {
  const observed = checks.filter(({ coverage }) => coverage.length === 0 || coverage.some(({ seen }) => seen > 0));
  const names = observed.map(({ name }) => shownName(name));
  return [...(names.length === 0 ? [] : [`Checked: ${names.join('; ')}.`]), ...wrongAnswerLines(probes)];
}
