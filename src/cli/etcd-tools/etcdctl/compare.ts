/** Reads the conditions of `etcdctl txn`, such as mod("key") > "0". */

import { safeNumber } from '../../../base/cobra/flags.ts';
import { goQuote } from '../../../base/go/quote.ts';
import { goUnquote } from '../../../base/go/unquote.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { bytesOfText } from '../../../base/text/byte-text.ts';
import { compareResult, compareTarget } from '../../../etcd/proto/etcdserverpb-kv.ts';
import type { TxnRequestMessage } from '../../../etcd/proto/etcdserverpb-kv-tables.ts';
import { parseSigned } from './numbers.ts';
import { noOperand } from './txn-parts.ts';

export type Compare = TxnRequestMessage['compare'][number];
type Operand = Pick<Compare, 'target'> & Partial<Compare>;

const results = new Map<string, number>([
  ['=', compareResult.equal],
  ['!=', compareResult.notEqual],
  ['>', compareResult.greater],
  ['<', compareResult.less],
]);

const singleKey = new Uint8Array(0);

/** The error has etcdctl's text. */
export function parseCompare(line: string): Result<Compare, string> {
  const malformed = (reason: string) => err(`malformed comparison: ${line}${reason}`);
  const bracket = line.indexOf('(');
  if (bracket < 0) return malformed('');
  const target = line.slice(0, bracket);
  const { key, operator, value } = partsOf(line.slice(bracket + 1));
  if (key === null || operator === null || value === null)
    return malformed(`; got ${target}(${goQuote(key ?? '')}) ${operator ?? ''} ${goQuote(value ?? '')}`);
  const operand = operandOf(target, value);
  if (operand === null) return malformed(` (unknown target ${target})`);
  if (!operand.ok) return err(`invalid txn compare request: ${line}`);
  const result = results.get(operator);
  if (result === undefined) return malformed(` (unknown operator ${operator}, use =, !=, > or <)`);
  return ok({ key: bytesOfText(key), rangeEnd: singleKey, result, ...noOperand, ...operand.value });
}

interface Parts {
  readonly key: string | null;
  readonly operator: string | null;
  readonly value: string | null;
}

/** Reads "key") = "value". What follows a mistake is null. */
function partsOf(text: string): Parts {
  const nothing = { key: null, operator: null, value: null };
  const key = goUnquote(text.trimStart());
  if (key === null) return nothing;
  const operator = /^\)\s+(\S+)/.exec(key.rest);
  if (operator === null) return { ...nothing, key: key.value };
  const rest = key.rest.slice(operator[0].length);
  const value = /^\s/.test(rest) ? goUnquote(rest.trimStart()) : null;
  return { key: key.value, operator: operator[1] ?? '', value: value?.value ?? null };
}

/** Returns null if there is no such target. */
function operandOf(target: string, text: string): Result<Operand, string> | null {
  const number = (make: (value: number) => Operand): Result<Operand, string> => {
    const parsed = parseSigned(text, 10);
    return parsed.ok ? ok(make(safeNumber(parsed.value))) : parsed;
  };
  switch (target) {
    case 'ver':
    case 'version':
      return number((version) => ({ target: compareTarget.version, version }));
    case 'c':
    case 'create':
      return number((createRevision) => ({ target: compareTarget.create, createRevision }));
    case 'm':
    case 'mod':
      return number((modRevision) => ({ target: compareTarget.mod, modRevision }));
    case 'val':
    case 'value':
      return ok({ target: compareTarget.value, value: bytesOfText(text) });
    case 'lease': {
      const lease = parseSigned(text, 16);
      return lease.ok ? ok({ target: compareTarget.lease, lease: lease.value }) : lease;
    }
    default:
      return null;
  }
}
