/** Judges what clients saw during a scenario: runs the checkers on the history, and compares with what was expected. */

import { readLines } from '../../../base/files/lines.ts';
import { formatProblem } from '../../../base/files/problem.ts';
import { errnoText } from '../../../base/go/errno.ts';
import { err, type Result } from '../../../base/result.ts';
import { type AnyHistory, AnyHistoryParser, checkAnyHistory, outcomesOf } from '../../history/any-history.ts';
import type { Coverage } from '../../history/coverage.ts';
import type { CheckLimits, Finding } from '../../history/verdict.ts';
import { weakerConsistency } from '../../history/workloads/check.ts';
import type { Workload } from '../../history/workloads/history.ts';
import type { CheckReport } from '../../result/result.ts';
import type { Expectations, PromiseName } from '../../scenario/scenario.ts';
import { withClause } from '../faults/under-fault.ts';
import { inconclusive } from '../judge.ts';

/** The longest line. A read of many keys is one line, and a whole history of Jepsen may be. */
const lineBytesMax = 256 * 1024 * 1024;

/** The checkers for each promise. */
const checkersOf: Readonly<Record<PromiseName, readonly string[]>> = {
  lostWrites: ['lost writes'],
  linearizable: ['serializability', 'linearizability'],
  watches: ['watches'],
  leases: ['leases'],
  locks: ['locks'],
  hashes: ['hashes'],
};

/** Knows how much a load has observed. */
export interface CoverageSource {
  /** Receives each line of the history before `coverage` is called. */
  push?(line: string): void;
  /** Returns what the check of this name requires, or null if the source cannot tell. */
  coverage(check: string): Coverage | null;
}

export type HistoryExpectations = Pick<Expectations, 'promises'> & CheckLimits;

interface ReadOptions {
  /** The workload of a Jepsen history, which does not name it. */
  readonly workload?: Workload | null;
  onLine?(line: string): void;
}

/** Reads a history. `path` is a file, or 0 for standard input. The error lists what is wrong with it. */
export function readHistory(
  path: string | 0,
  name: string,
  { workload = null, onLine }: ReadOptions = {},
): Result<AnyHistory, readonly string[]> {
  const parser = new AnyHistoryParser(name, workload);
  try {
    readLines(path, lineBytesMax, (line) => {
      onLine?.(line);
      return parser.push(line);
    });
  } catch (error) {
    return err([`${name}: ${errnoText(error)}`]);
  }
  const history = parser.finish();
  return history.ok ? history : err(history.error.map(formatProblem));
}

/** Returns the results of all checks but those that the scenario leaves out. */
export function historyChecks(
  file: string,
  { promises, ...limits }: HistoryExpectations,
  source?: CoverageSource,
): readonly CheckReport[] {
  const history = readHistory(file, 'history.jsonl', { onLine: (line) => source?.push?.(line) });
  if (!history.ok) return [inconclusive('history', history.error.slice(0, 3).join('; '))];
  const findings = checkAnyHistory(history.value, limits);
  const unwanted = [...promises].flatMap(([name, wanted]) => (wanted ? [] : checkersOf[name]));
  const missing = [...promises].flatMap(([name, wanted]) =>
    wanted && !findings.some(({ check }) => checkersOf[name].includes(check)) ? [name] : [],
  );
  const isBroken = findings.some(({ check, verdict }) => verdict.type === 'failed' && check !== 'write gap');
  const stillHolds =
    isBroken && 'workload' in history.value ? weakerConsistency(history.value, limits.isUnfinished) : null;
  const { ok: seen } = outcomesOf(history.value);
  const coverage: Coverage = [
    { what: 'successful operations', phase: 'run', required: 1, seen, advice: 'add operations to the load' },
  ];
  return [
    ...findings
      .filter(({ check }) => !unwanted.includes(check))
      .map((finding) => reportOf(finding, source?.coverage(finding.check) ?? coverage, limits))
      .map((report) =>
        stillHolds !== null && report.outcome === 'failed' && report.code !== 'write-gap'
          ? { ...report, stillHolds }
          : report,
      ),
    ...missing.map((subject) => ({
      ...inconclusive('history', 'the load had no operations that test this: add them, or remove it from expect'),
      subject,
    })),
  ];
}

/** Says whose writes a passed "lost writes" is about, because an application beside the load may have lost its own. */
export function ofOwnLoad(report: CheckReport): CheckReport {
  if (report.subject !== 'lost writes' || report.outcome !== 'passed') return report;
  return { ...report, detail: `${report.detail}; only the writes of clusterctl's own load are checked` };
}

/** Adds to the line of `writeGap` that a heal has ended one of its gaps. */
export function withWriteGapClause(report: CheckReport, clauses: readonly (string | null)[]): CheckReport {
  return report.subject === 'write gap' ? { ...report, detail: withClause(report.detail, clauses) } : report;
}

function reportOf({ check, verdict }: Finding, coverage: Coverage, { writeGapMs }: CheckLimits): CheckReport {
  const report = { kind: 'history', subject: check, detail: verdict.text } as const;
  const isMeasurement = check === 'write gap' && writeGapMs === null;
  if (verdict.type === 'passed')
    return { ...report, outcome: 'passed', coverage, ...(isMeasurement && { isMeasurement }) };
  if (verdict.type === 'undecided') return { ...report, outcome: 'inconclusive', code: 'undecided' };
  return { ...report, outcome: 'failed', code: verdict.code, witness: verdict.witness };
}
