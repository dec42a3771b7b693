import { shortfallText, totalCounts } from '../history/coverage.ts';
import type { CheckKind, CheckReport, CheckResult } from '../result/result.ts';

/** A check that has found no violation passes only if it has observed all that it requires. */
export function judge(report: CheckReport): CheckResult {
  const result = {
    name: nameOf(report),
    ...report,
    subject: report.subject ?? null,
    witness: report.witness ?? [],
  };
  if (report.outcome !== 'passed') return { ...result, code: report.code, coverage: [] };
  const coverage = totalCounts(report.coverage);
  const [unmet, ...others] = report.coverage.filter(({ seen, required }) => seen < required);
  if (unmet === undefined) return { ...result, code: null, coverage };
  const more = others.length === 0 ? '' : ` (the first of ${others.length + 1} unmet requirements)`;
  const detail = `too little evidence: ${shortfallText(unmet)}${more}: ${unmet.advice}`;
  return { ...result, outcome: 'inconclusive', code: 'too-little-evidence', detail, coverage };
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
