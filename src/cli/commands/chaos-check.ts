/** `clusterctl chaos check` checks recorded histories of client operations for consistency violations. */

import { err, ok, type Result } from '../../base/result.ts';
import { plainText } from '../../base/text/plain-text.ts';
import { type AnyHistory, checkAnyHistory, outcomesOf } from '../../chaos/history/any-history.ts';
import { History } from '../../chaos/history/etcd/history.ts';
import { jepsenLines } from '../../chaos/history/jepsen/write.ts';
import { timeAxis } from '../../chaos/history/time-axis.ts';
import type { Finding } from '../../chaos/history/verdict.ts';
import {
  type Anomaly,
  anomalies,
  consistencies,
  guaranteesProblem,
  type Workload,
  workloads,
} from '../../chaos/history/workloads/history.ts';
import { readHistory } from '../../chaos/runner/expect/history-checks.ts';
import { reportAll } from '../../run/report.ts';
import { defineCommand } from '../command-line/command.ts';
import { choiceFlag, durationFlag, optional, taking, textFlag, type Values, valueFlag } from '../command-line/flags.ts';
import { outputFlags } from '../command-line/shared-flags.ts';
import { oneOf } from '../completion/wanted.ts';
import { exitCode } from '../exit-codes.ts';
import { complain, misused } from '../output/complain.ts';
import { outputTaken, print, printResult, wantsJson } from '../output/output.ts';
import { tableLines } from '../output/table.ts';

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

const checkFlags = {
  'write-gap': durationFlag('Fail if no write was acknowledged for this long'),
  consistency: optional(taking('MODEL', choiceFlag('The consistency model to check', ...consistencies))),
  allow: taking('NAMES', valueFlag('Anomalies to allow', parseAnomalies, oneOf(...anomalies))),
  workload: optional(choiceFlag('The workload of a Jepsen history', ...workloads)),
  initial: taking('CONTENT', textFlag('The value of a register before its first write')),
  to: optional(taking('FORMAT', choiceFlag("Print in Jepsen's format", 'edn', 'json', 'elle-edn', 'elle-json'))),
};
type CheckFlags = Values<typeof checkFlags>;

export const command = defineCommand({
  summary: 'Check a history of what clients saw; - reads stdin',
  usage: 'FILE…',
  example: 'clusterctl chaos check history.jsonl',
  operands: [{ type: 'files' }],
  flags: { ...checkFlags, ...outputFlags },
  run({ words: files, flags }) {
    if (files.length === 0) return misused('missing history file: pass a path, or - for standard input');
    if (flags.to !== null) {
      const [file = '-', ...others] = files;
      const isAlone =
        others.length === 0 &&
        !wantsJson(flags) &&
        (flags['write-gap'] ?? flags.consistency ?? flags.allow ?? flags.initial) === null;
      return isAlone
        ? convert(file, flags.to, flags.workload)
        : misused('--to converts one file, and takes no other flag than --workload');
    }
    const reports = files.map((file) => {
      const report = reportOn(file, flags);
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

function parseAnomalies(text: string): Result<readonly Anomaly[], string> {
  const words = new Set(text === '' ? [] : text.split(','));
  const known = anomalies.filter((anomaly) => words.has(anomaly));
  return known.length === words.size ? ok(known) : err(`expected a comma-separated list of ${anomalies.join(', ')}`);
}

function read(name: string, workload: Workload | null) {
  const file = name === '-' ? 'stdin' : name;
  const history = readHistory(name === '-' ? 0 : name, file, { workload });
  if (!history.ok || workload === null) return { file, history };
  const actual = history.value instanceof History ? 'etcd' : history.value.workload;
  return {
    file,
    history:
      actual === workload
        ? history
        : err([`${file}: --workload is ${workload}, but the history's workload is ${actual}: remove --workload`]),
  };
}

async function convert(
  name: string,
  format: NonNullable<CheckFlags['to']>,
  workload: Workload | null,
): Promise<number> {
  const { file, history } = read(name, workload);
  if (!history.ok) {
    reportAll(history.error, complain);
    return exitCode.usage;
  }
  if (history.value instanceof History)
    return misused(
      `${file}: cannot convert a history of the etcd load: --to supports only the workloads ${workloads.join(', ')}`,
    );
  const model = format.startsWith('elle') ? 'transactions' : 'operations';
  if (model === 'transactions' && history.value.workload !== 'register')
    return misused(`${file}: only a register can be written as transactions: use --to edn or --to json`);
  for (const line of jepsenLines(history.value, { syntax: format.endsWith('edn') ? 'edn' : 'json', model })) {
    print(`${line}\n`);
    await outputTaken();
  }
  return exitCode.ok;
}

function reportOn(name: string, flags: CheckFlags): Report {
  const { file, history: written } = read(name, flags.workload);
  if (!written.ok) return { file, outcome: 'invalid', problems: written.error };
  const started = withInitial(written.value, flags.initial);
  const history = started.ok ? withGuarantees(started.value, flags) : started;
  if (!history.ok) return { file, outcome: 'invalid', problems: [`${file}: ${history.error}`] };
  const findings = checkAnyHistory(history.value, { writeGapMs: flags['write-gap'] });
  const outcome = worst(findings.map(({ verdict }) => verdict.type));
  return { file, outcome, operations: outcomesOf(history.value), findings };
}

function withInitial(history: AnyHistory, initial: string | null): Result<AnyHistory, string> {
  if (initial === null) return ok(history);
  if (history instanceof History || history.workload !== 'register')
    return err('--initial applies only to the history of a register workload: remove the flag');
  return ok({ ...history, initial: initial === 'nil' ? null : initial });
}

/** The flags override the first line of the history. */
function withGuarantees(history: AnyHistory, { consistency, allow }: CheckFlags): Result<AnyHistory, string> {
  if (consistency === null && allow === null) return ok(history);
  if (history instanceof History)
    return err('--consistency and --allow do not apply to a history of the etcd load: remove them');
  const guarantees = { consistency: consistency ?? history.guarantees.consistency, allow: allow ?? [] };
  const problem = guaranteesProblem(history.workload, guarantees);
  return problem === null ? ok({ ...history, guarantees }) : err(`--${problem.key}: ${problem.message}`);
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
