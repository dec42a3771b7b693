/** `clusterctl chaos check` reads what clients of a cluster did and saw, and says whether the cluster kept its promises. */
import { plainText } from '../../base/plain-text.ts';
import { checkHistory, type Finding } from '../../chaos/check/check.ts';
import type { History } from '../../chaos/check/history.ts';
import { timeAxis } from '../../chaos/check/time-axis.ts';
import { readHistory } from '../../chaos/runner/judge.ts';
import { reportAll } from '../../run/report.ts';
import { defineCommand } from '../command.ts';
import { complain, misused } from '../complain.ts';
import { exitCode } from '../exit-codes.ts';
import { durationFlag } from '../flags.ts';
import { print, printResult, wantsJson } from '../output.ts';
import { outputFlags } from '../shared-flags.ts';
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

export const command = defineCommand({
  summary: 'Check a history of what clients saw; - reads stdin',
  usage: 'FILE…',
  example: 'clusterctl chaos check history.jsonl',
  operands: [{ type: 'files' }],
  flags: { 'write-gap': durationFlag('Fail if no write was acknowledged for this long'), ...outputFlags },
  run({ words: files, flags }) {
    if (files.length === 0) return misused('expected chaos check FILE…, where - is standard input');
    const reports = files.map((file) => {
      const report = reportOn(file, flags['write-gap']);
      reportAll(report.problems ?? [], complain);
      // A file may take long, so people see each result at once.
      if (!wantsJson(flags)) print(textOf(report));
      return report;
    });
    const outcome = worst(reports.map((report) => report.outcome));
    printResult(flags, { version: 1, outcome, files: reports }, []);
    return exitCodes[outcome];
  },
});

function reportOn(name: string, writeGapMs: number | null): Report {
  const file = name === '-' ? 'stdin' : name;
  const history = readHistory(name === '-' ? 0 : name, file);
  if (!history.ok) return { file, outcome: 'invalid', problems: history.error };
  const findings = checkHistory(history.value, { writeGapMs });
  const outcome = worst(findings.map(({ verdict }) => verdict.type));
  return { file, outcome, operations: history.value.allOutcomes, findings };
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
