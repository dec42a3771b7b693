/** Puts the operations of a workload into words, and makes verdicts of them. */
import { counted } from '../../../base/text/english.ts';
import { shown } from '../fields.ts';
import type { Failed, FailureCode, Verdict, WitnessEntry } from '../verdict.ts';
import type { Operation, Request } from './history.ts';

/** The `answer` of a witness for an empty key or queue. */
export const noValue = 'no value';

export function passed(text: string): Verdict {
  return { type: 'passed', text };
}

export function undecided(text: string): Verdict {
  return { type: 'undecided', text };
}

/** Returns a failure with those of the operations that exist. Reads of a set then say whether they have `element`. */
export function failed(
  code: FailureCode,
  text: string,
  operations: readonly (Operation | undefined)[],
  element?: string,
): Failed {
  const witness = [...new Set(operations)].flatMap((operation) =>
    operation === undefined ? [] : [entryOf(operation, element)],
  );
  return { type: 'failed', code, text, witness: witness.sort((a, b) => a.callMs - b.callMs) };
}

/** Returns `cas k1 from "3" to "7"`, for example. */
export function requestText({ type, key, value, expected }: Request): string {
  const name = keyText(key);
  if (value === undefined) return `${type} ${name}`;
  if (type === 'write') return `write ${name} = ${shown(value)}`;
  if (type === 'cas') return `cas ${name} from ${shown(expected ?? null)} to ${shown(value)}`;
  if (type === 'acquire' || type === 'release') return `${type} ${name} as ${shown(value)}`;
  return `${type} ${shown(value)} ${type === 'remove' ? 'from' : 'to'} ${name}`;
}

export function keyText(key: string): string {
  return /^[\w./:-]{1,32}$/.test(key) ? key : shown(key);
}

/** Returns ` (and 3 more)`, for example, for a failure that shows the first of so many cases. */
export function andMore(count: number): string {
  return count > 1 ? ` (and ${count - 1} more)` : '';
}

export function entryOf(operation: Operation, element?: string): WitnessEntry {
  const { line, client, node, callMs, returnMs, outcome } = operation;
  return {
    line,
    who: node === '' ? client : `${client} at ${node}`,
    callMs,
    returnMs: outcome === 'unknown' ? null : returnMs,
    request: requestText(operation),
    answer: answerText(operation, element),
  };
}

function answerText({ type, outcome, answer }: Operation, element: string | undefined): string {
  if (outcome !== 'ok') return outcome === 'failed' ? 'failed' : 'outcome unknown';
  if (typeof answer === 'boolean') return answer ? 'ok' : 'refused';
  if (answer === null) return type === 'read' || type === 'dequeue' ? noValue : 'ok';
  if (typeof answer !== 'object') return type === 'acquire' ? `token ${answer}` : shown(answer);
  const size = counted(answer.length, 'element');
  return element === undefined ? size : `${size}, ${answer.includes(element) ? 'with' : 'without'} ${shown(element)}`;
}
