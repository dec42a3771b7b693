/** Checks histories that tests write as objects. */
import { checkHistory } from '../../../src/chaos/history/etcd/check.ts';
import { HistoryParser } from '../../../src/chaos/history/etcd/parse.ts';
import type { CheckLimits, Finding } from '../../../src/chaos/history/verdict.ts';
import type { Line } from './model.ts';

export function check(lines: readonly Line[], limits: CheckLimits = { writeGapMs: null }): readonly Finding[] {
  const parser = new HistoryParser('history');
  for (const line of lines) parser.push(JSON.stringify(line));
  const history = parser.finish();
  if (!history.ok) throw new Error(JSON.stringify(history.error.slice(0, 3)));
  return checkHistory(history.value, limits);
}

/** Returns what failed, or could not be decided. */
export function complaintsOf(lines: readonly Line[]): readonly Finding[] {
  return check(lines).filter(({ verdict }) => verdict.type !== 'passed');
}

export function codesOf(findings: readonly Finding[]): string[] {
  return findings.flatMap(({ verdict }) => (verdict.type === 'failed' ? [verdict.code] : []));
}

/** Adds what all operations have. They come one after the other, unless they say when. */
export function inTurn(operations: readonly Line[]): readonly Line[] {
  return operations.map((one, at) => ({ client: 1, call: 2 * at + 1, return: 2 * at + 2, outcome: 'ok', ...one }));
}
