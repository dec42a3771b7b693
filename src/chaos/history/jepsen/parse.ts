/** Parses a Jepsen or Maelstrom history, where an operation is an invocation and a completion by the same process. */
import type { Problem } from '../../../base/files/problem.ts';
import { ok, type Result } from '../../../base/result.ts';
import { messageOf } from '../../../base/thrown.ts';
import { shown } from '../fields.ts';
import { isScalar } from '../workloads/answer.ts';
import { operationsOf, type Workload, type WorkloadHistory } from '../workloads/history.ts';
import { operationsMax, WorkloadParser } from '../workloads/parse.ts';
import { type EdnMap, EdnReader } from './edn.ts';

interface Pair {
  readonly line: number;
  readonly invocation: EdnMap;
  readonly callMs: number;
  completion: EdnMap | undefined;
  returnMs: number;
}

/** Matches an event in Jepsen's log, or in its history.txt: process, type, function, and the value up to an error. */
const logLine =
  /^(?:\w.{0,200}?jepsen\.util:?(?: -)?\s+)?(\d+|:nemesis)\s+(:(?:invoke|ok|fail|info))\s+(:\S+)\s+([^\t]+)/;
const functions: readonly unknown[] = [...new Set(Object.values(operationsOf).flat()), 'drain'];
/** The minimum gap between two events. File order takes precedence over timestamps. */
const tickMs = 1e-6;

/** Whether a file with this first line is in one of Jepsen's formats. */
export function isJepsen(firstLine: string): boolean {
  return /^\s*(?:[[(#;]|\{\s*(?::|$))|"process"\s*:/.test(firstLine) || logLine.test(firstLine);
}

export class JepsenParser {
  readonly #target: WorkloadParser;
  readonly #reader = new EdnReader((event, line) => this.#take(event, line));
  readonly #pairs: Pair[] = [];
  /** The operation that each process waits for. */
  readonly #open = new Map<unknown, Pair>();
  readonly #workload: Workload | null;
  #line = 0;
  #isBroken = false;
  #originNs: number | null = null;
  #nowMs = 0;
  #hasClock = true;

  /** `file` is the name that problems are reported with. Without `workload`, the operations have to show it. */
  constructor(file: string, workload: Workload | null) {
    this.#workload = workload;
    this.#target = new WorkloadParser(file);
  }

  /** Parses the next line, without its newline. Returns false if parsing should stop. */
  push(text: string): boolean {
    const [, who, type, f, value] = (this.#reader.unterminated === null && logLine.exec(text)) || [];
    this.#line++;
    try {
      if (who === undefined) this.#reader.push(text, this.#line);
      else if (who !== ':nemesis')
        this.#reader.push(`{:process ${who} :type ${type} :f ${f} :value ${value}}`, this.#line);
    } catch (error) {
      this.#target.complain(this.#line, messageOf(error));
      this.#isBroken = true;
    }
    return !this.#isBroken;
  }

  /** Returns the history, or its errors. */
  finish(): Result<WorkloadHistory, readonly Problem[]> {
    if (this.#isBroken) return this.#target.finish();
    const { unterminated } = this.#reader;
    if (unterminated !== null)
      this.#target.complain(unterminated.line, `unterminated ${unterminated.what}: is the file truncated?`);
    for (const { invocation, completion, line } of this.#pairs)
      if (invocation['f'] === 'drain' && (completion?.['type'] ?? 'info') === 'info')
        this.#target.complain(line, 'this drain has no answer, so it may have taken any values: repeat the test');
    const hasKeys = this.#pairs.every(hasKey);
    const workload = this.#workload ?? workloadOf(this.#pairs, hasKeys);
    if (workload === null) {
      this.#target.complain(
        0,
        'cannot tell a set from a counter by these reads: add --workload set or --workload counter',
      );
      return this.#target.finish();
    }
    this.#target.add({ version: 1, workload }, 0);
    this.#pairs.every((pair) => linesOf(pair, hasKeys).every((line) => this.#target.add(line, pair.line)));
    const history = this.#target.finish();
    return history.ok ? ok({ ...history.value, hasClock: this.#hasClock, initial: undefined }) : history;
  }

  #take(event: EdnMap, line: number): void {
    const { process: who, type, f = null, time } = event;
    if (who === 'nemesis') return;
    if (!isScalar(who)) throw new Error('process: expected a number');
    if (f === 'txn') throw new Error('clusterctl does not check transactions: use Elle');
    if (!functions.includes(f)) throw new Error(`f: expected one of ${functions.join(', ')}, not ${shown(f)}`);
    const atMs = this.#advance(Number(time ?? Number.NaN));
    const open = this.#open.get(who);
    if (type === 'invoke') {
      if (open !== undefined)
        throw new Error(`process ${who} invokes an operation before the one in line ${open.line} has completed`);
      const pair = { line, invocation: event, callMs: atMs, completion: undefined, returnMs: atMs };
      if (this.#pairs.push(pair) > operationsMax)
        throw new Error(`the history has more than ${operationsMax} operations`);
      this.#open.set(who, pair);
      return;
    }
    if (type !== 'ok' && type !== 'fail' && type !== 'info') throw new Error('type: expected invoke, ok, fail or info');
    if (open === undefined || open.invocation['f'] !== f)
      throw new Error(`process ${who} has not invoked this ${f}: add its invoke entry before this line`);
    open.completion = event;
    open.returnMs = atMs;
    this.#open.delete(who);
  }

  #advance(timeNs: number): number {
    this.#hasClock &&= Number.isFinite(timeNs);
    this.#originNs ??= timeNs;
    this.#nowMs = this.#hasClock ? Math.max(this.#nowMs + tickMs, (timeNs - this.#originNs) / 1e6) : this.#nowMs + 1;
    return this.#nowMs;
  }
}

/** With independent keys, each value is `[key value]`. */
function hasKey({ invocation: { f, value } }: Pair): boolean {
  return Array.isArray(value) && value.length === 2 && (f !== 'cas' || Array.isArray(value[1]));
}

function valueIn(event: EdnMap | undefined, hasKeys: boolean): unknown {
  const value = event?.['value'] ?? null;
  return hasKeys && Array.isArray(value) ? value[1] : value;
}

/** Returns null if the history may be of a set or of a counter. */
function workloadOf(pairs: readonly Pair[], hasKeys: boolean): Workload | null {
  const used = new Set(pairs.map(({ invocation }) => invocation['f']));
  const readsA = (isKind: (value: unknown) => boolean) =>
    pairs.some(({ completion: end }) => end?.['f'] === 'read' && end['type'] === 'ok' && isKind(valueIn(end, hasKeys)));
  if (used.has('enqueue') || used.has('dequeue') || used.has('drain')) return 'queue';
  if (used.has('acquire')) return 'lock';
  if (used.has('remove')) return 'set';
  const [readsNumbers, readsLists] = [readsA(Number.isInteger), readsA(Array.isArray)];
  if (!used.has('add')) return readsLists ? 'set' : 'register';
  if (readsNumbers === readsLists) return null;
  return readsLists ? 'set' : 'counter';
}

/** Returns an operation as lines of our own format. */
function linesOf({ invocation, completion, callMs, returnMs }: Pair, hasKeys: boolean): readonly EdnMap[] {
  const { process: client, f: type, value: tuple, node, owner } = invocation;
  const [asked, answer] = [valueIn(invocation, hasKeys), valueIn(completion, hasKeys)];
  const outcome = completion?.['type'] === 'ok' ? 'ok' : completion?.['type'] === 'fail' ? 'failed' : 'unknown';
  const key = hasKeys && Array.isArray(tuple) ? tuple[0] : 'x';
  const phase = invocation['final?'] === true ? 'final' : 'steps';
  const line = (fields: EdnMap) =>
    Object.assign({ type, client, node, key, phase, call: callMs, return: returnMs, outcome }, fields);
  switch (type) {
    case 'read':
      return [line({ answer })];
    case 'cas':
      return [line(Array.isArray(asked) ? { expected: asked[0], value: asked[1], answer: true } : {})];
    case 'dequeue': {
      const isEmpty = [completion?.['error'], answer].some((word) => word === 'empty' || word === 'exhausted');
      return [line(outcome === 'failed' && isEmpty ? { outcome: 'ok', answer: null } : { answer })];
    }
    case 'drain': {
      const values = outcome === 'ok' && Array.isArray(answer) ? [...answer, null] : [undefined];
      return values.map((value) => line({ type: 'dequeue', answer: value }));
    }
    case 'acquire':
      return [line({ value: owner ?? client, answer: answer === asked ? true : (answer ?? true) })];
    case 'release':
      // Jepsen's mutex stays locked if a release fails.
      return outcome === 'failed' && owner === undefined ? [] : [line({ value: owner ?? client })];
    default:
      return [line({ value: asked })];
  }
}
