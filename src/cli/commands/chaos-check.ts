/** `clusterctl chaos check` reads what clients of a cluster did and saw, and says whether the cluster kept its promises. */
import { plainText } from '../../base/plain-text.ts';
import { checkHistory, type Finding } from '../../chaos/check/check.ts';
import type { History } from '../../chaos/check/history.ts';
import { timeAxis } from '../../chaos/check/time-axis.ts';
import { readHistory } from '../../chaos/runner/judge.ts';
import { sayAll } from '../../run/say.ts';
import { complain } from '../complain.ts';
import { exitCode } from '../exit-codes.ts';
import type { Options } from '../syntax.ts';
import { tableLines } from '../table.ts';

type CheckOutcome = 'passed' | 'failed' | 'undecided' | 'invalid';

/** By the severity of the outcomes, the worst first. */
const exitCodes: Readonly<Record<CheckOutcome, number>> = {
  invalid: exitCode.usage,
  failed: exitCode.failed,
  undecided: exitCode.undecided,
  passed: exitCode.ok,
};

/** The result for one file. */
interface Report {
  readonly file: string;
  readonly outcome: CheckOutcome;
  readonly operations?: History['outcomes'];
  readonly findings?: readonly Finding[];
  readonly problems?: readonly string[];
}

export function checkHistories(files: readonly string[], options: Options): number {
  if (files.length === 0) {
    complain('expected chaos check FILE…, where - is standard input');
    return exitCode.usage;
  }
  const isJson = options.json || options.findings === 'json';
  const reports = files.map((file) => {
    const report = reportOn(file, options['write-gap']);
    sayAll(report.problems ?? [], complain);
    if (!isJson) process.stdout.write(textOf(report));
    return report;
  });
  const outcome = worst(reports.map((report) => report.outcome));
  if (isJson) process.stdout.write(`${JSON.stringify({ version: 1, outcome, files: reports })}\n`);
  return exitCodes[outcome];
}

function reportOn(name: string, writeGapMs: number | null): Report {
  const file = name === '-' ? 'stdin' : name;
  const history = readHistory(name === '-' ? 0 : name, file);
  if (!history.ok) return { file, outcome: 'invalid', problems: history.error };
  const findings = checkHistory(history.value, { writeGapMs });
  const outcome = worst(findings.map(({ verdict }) => verdict.type));
  return { file, outcome, operations: history.value.outcomes, findings };
}

function worst(outcomes: readonly CheckOutcome[]): CheckOutcome {
  const order = Object.keys(exitCodes);
  return [...outcomes].sort((a, b) => order.indexOf(a) - order.indexOf(b))[0] ?? 'passed';
}

function textOf({ file, operations, findings }: Report): string {
  if (operations === undefined || findings === undefined) return '';
  const { ok, failed, unknown } = operations;
  const heading = `${file}: ${ok} operations succeeded, ${failed} failed, ${unknown} had no answer`;
  const rows = tableLines(findings.map(({ check, verdict }) => [verdict.type, check, verdict.text]));
  const witnesses = findings.flatMap(({ check, verdict }) =>
    verdict.type === 'failed' ? ['', `${check}:`, ...timeAxis(verdict.witness).map((line) => `  ${line}`)] : [],
  );
  return [heading, ...rows.map((row) => `  ${row}`), ...witnesses].map((line) => `${plainText(line)}\n`).join('');
}
