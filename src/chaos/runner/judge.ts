import {
  atPlace,
  preventsPass,
  type Qualifier,
  type QualifierCode,
  rowOf,
  underPolicy,
  type WarningPolicy,
} from '../../base/notices/qualifier.ts';
import { shortfallText, totalCounts } from '../history/coverage.ts';
import type { CheckKind, CheckReport, CheckResult, ScenarioResult } from '../result/result.ts';
import { concernOf } from '../result/result.ts';

/** A check that has found no violation passes only if it has observed all that it requires. */
export function judge(report: CheckReport): CheckResult {
  const result = {
    name: nameOf(report),
    ...report,
    subject: report.subject ?? null,
    witness: report.witness ?? [],
  };
  if (report.outcome !== 'passed') {
    const concerns = report.outcome === 'failed' && { concerns: concernOf(report) };
    return { ...result, code: report.code, ...concerns, coverage: [] };
  }
  const coverage = totalCounts(report.coverage);
  const [unmet, ...others] = report.coverage.filter(({ seen, required }) => seen < required);
  if (unmet === undefined) return { ...result, code: null, coverage };
  const more = others.length === 0 ? '' : ` (the first of ${others.length + 1} unmet requirements)`;
  const detail = `too little evidence: ${shortfallText(unmet)}${more}: ${unmet.advice}`;
  return { ...result, outcome: 'inconclusive', code: 'too-little-evidence', detail, coverage };
}

/**
 * Returns the result with its qualifiers. If it would pass, each qualifier that prevents a pass becomes an inconclusive
 * check. Any other outcome stays as it is.
 */
export function qualified<T extends ScenarioResult>(result: T, items: readonly Qualifier[], policy: WarningPolicy): T {
  const qualifiers = underPolicy(items, policy);
  if (qualifiers.length === 0) return result;

  const preventing = result.outcome === 'passed' ? qualifiers.filter((item) => preventsPass(item, policy)) : [];
  const warnings = qualifiers.filter(({ level }) => level === 'warning').map(({ place, text }) => atPlace(place, text));
  return {
    ...result,
    outcome: preventing.length > 0 ? 'inconclusive' : result.outcome,
    checks: [
      ...result.checks,
      ...[...Map.groupBy(preventing, ({ code }) => code)].map(([code, same]) => checkOf(code, same)),
    ],
    qualifiers,
    ...(warnings.length > 0 && { warnings }),
  };
}

/** A code gets one check, because CI systems drop test cases with the same name. */
function checkOf(code: QualifierCode, items: readonly Qualifier[]): CheckResult {
  const texts = items.map(({ place, text }) => atPlace(place, text)).join('; ');
  const report =
    rowOf(code).level === 'blocker'
      ? inconclusive('blocker', texts)
      : inconclusive('warning', `${texts}; remove the cause, or add ${code} to acceptWarnings`);
  return judge({ ...report, subject: code });
}

/** Returns the report of a check that could not be carried out. */
export function inconclusive(kind: CheckKind, detail: string): CheckReport {
  return { kind, outcome: 'inconclusive', code: 'undecided', detail };
}

function nameOf({ kind, subject }: CheckReport): string {
  if (kind === 'application') return kind;
  if (kind === 'one-leader') return 'one leader';
  if (kind === 'terms') return 'monotonic terms';
  if (kind === 'etcd-use') return 'watches and leases';
  if (subject === undefined) return kind;
  return kind === 'history' ? subject : `${kind} ${subject}`;
}
