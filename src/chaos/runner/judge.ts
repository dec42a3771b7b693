/** Judges what clients saw during a scenario: runs the checkers on the history, and compares with what was expected. */

import { readLines } from '../../base/files/lines.ts';
import { formatProblem } from '../../base/files/problem.ts';
import { errnoText } from '../../base/go/errno.ts';
import { err, type Result } from '../../base/result.ts';
import { type AnyHistory, AnyHistoryParser, checkAnyHistory } from '../check/any-history.ts';
import type { Finding } from '../check/verdict.ts';
import type { CheckResult } from '../evidence/result.ts';
import type { Expectations, PromiseName } from '../scenario/scenario.ts';

/** The longest line. A read of many keys is one line, and a whole history of Jepsen may be. */
const lineBytesMax = 256 * 1024 * 1024;

/** The checkers that look after each promise. */
const checkersOf: Readonly<Record<PromiseName, readonly string[]>> = {
  lostWrites: ['lost writes'],
  linearizable: ['serializability', 'linearizability'],
  watches: ['watches'],
  leases: ['leases'],
  locks: ['locks'],
  hashes: ['hashes'],
};

/** Reads a history. `path` is a file, or 0 for standard input. The error lists what is wrong with it. */
export function readHistory(path: string | 0, name: string): Result<AnyHistory, readonly string[]> {
  const parser = new AnyHistoryParser(name);
  try {
    readLines(path, lineBytesMax, (line) => parser.push(line));
  } catch (error) {
    return err([`${name}: ${errnoText(error)}`]);
  }
  const history = parser.finish();
  return history.ok ? history : err(history.error.map(formatProblem));
}

/** Returns the results of all checks but those that the scenario leaves out. */
export function judge(
  file: string,
  { promises, writeGapMs }: Pick<Expectations, 'promises' | 'writeGapMs'>,
): readonly CheckResult[] {
  const history = readHistory(file, 'history.jsonl');
  if (!history.ok) return [checkResult('history', 'inconclusive', history.error.slice(0, 3).join('; '))];
  const findings = checkAnyHistory(history.value, { writeGapMs });
  const unwanted = [...promises].flatMap(([name, wanted]) => (wanted ? [] : checkersOf[name]));
  const missing = [...promises].flatMap(([name, wanted]) =>
    wanted && !findings.some(({ check }) => checkersOf[name].includes(check)) ? [name] : [],
  );
  return [
    ...findings.filter(({ check }) => !unwanted.includes(check)).map(resultOf),
    ...missing.map((name) => checkResult(name, 'inconclusive', 'the load did nothing that tests this')),
  ];
}

function resultOf({ check, verdict }: Finding): CheckResult {
  if (verdict.type === 'failed') return { ...checkResult(check, 'failed', verdict.text), witness: verdict.witness };
  return checkResult(check, verdict.type === 'passed' ? 'passed' : 'inconclusive', verdict.text);
}

/** Returns a result without a witness. */
export function checkResult(name: string, outcome: CheckResult['outcome'], detail: string): CheckResult {
  return { name, outcome, detail, witness: [] };
}
