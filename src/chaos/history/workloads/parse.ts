/** Parses the history of a workload: one JSON object a line, as docs/spec/chaos-history.md describes them. */
import type { Problem } from '../../../base/files/problem.ts';
import { parseObject } from '../../../base/json/json-check.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { Fields, shown } from '../fields.ts';
import { answerOf } from './answer.ts';
import {
  type Answer,
  anomalies,
  consistencies,
  guaranteesProblem,
  type Operation,
  type OperationType,
  operationsOf,
  phases,
  type Workload,
  type WorkloadHistory,
  workloads,
} from './history.ts';
import { sortedBy } from './sweep.ts';

/** Reading stops at these numbers, so that a wrong or endless file does not take all memory. */
export const operationsMax = 3_000_000;
const elementsMax = 50_000_000;
const problemsMax = 100;

export class WorkloadParser {
  readonly #file: string;
  readonly #problems: Problem[] = [];
  readonly #operations: Operation[] = [];
  readonly #mistakes: string[] = [];
  #heading: Pick<WorkloadHistory, 'workload' | 'guarantees'> | null = null;
  #line = 0;
  #elements = 0;

  /** `file` is the name that problems are reported with. */
  constructor(file: string) {
    this.#file = file;
  }

  /** Parses the next line, without its end. Returns false if there is no point in reading on. */
  push(text: string): boolean {
    const line = ++this.#line;
    if (text.trim() === '') return true;
    const object = parseObject(text);
    return object === null ? this.complain(line, 'expected a JSON object') : this.add(object, line);
  }

  /** Does the same for a line that is an object already. */
  add(object: Readonly<Record<string, unknown>>, line: number): boolean {
    const fields = new Fields(object, '', (field, message) => this.complain(line, `${field}: ${message}`));
    const isFirst = this.#heading === null;
    if (this.#heading === null || 'version' in object) this.#readHeading(fields);
    else if (fields.raw('type') === 'mistake') this.#mistakes.push(fields.text('text'));
    else {
      const operation = operationIn(fields, this.#heading.workload, line);
      this.#operations.push(operation);
      if (Array.isArray(operation.answer)) this.#elements += operation.answer.length;
    }
    fields.ignore('note');
    fields.close();
    if (this.#operations.length <= operationsMax && this.#elements <= elementsMax)
      return this.#problems.length < (isFirst ? 1 : problemsMax);
    this.complain(line, `the history has more than ${operationsMax} operations, or ${elementsMax} elements in reads`);
    return false;
  }

  /** Returns false if there are too many problems to read on. */
  complain(line: number, message: string): boolean {
    return (
      this.#problems.push({ file: this.#file, line, column: 0, severity: 'error', code: 'history', message }) <
      problemsMax
    );
  }

  /** Returns the history, or everything that is wrong with it. */
  finish(): Result<WorkloadHistory, readonly Problem[]> {
    if (this.#problems.length === 0 && this.#operations.length === 0) this.complain(0, 'contains no operations');
    if (this.#heading === null || this.#problems.length > 0) return err(this.#problems);
    const operations = sortedBy(this.#operations, ({ callMs }) => callMs);
    return ok({ ...this.#heading, operations, hasClock: true, initial: null, mistakes: this.#mistakes });
  }

  /** The first line may come again, so that files of several clients can be joined with `cat`. */
  #readHeading(fields: Fields): void {
    if (fields.raw('version') !== 1) fields.wrong('version', 'unsupported version: this clusterctl reads version 1');
    const workload = fields.word('workload', workloads);
    const consistency = fields.has('consistency') ? fields.word('consistency', consistencies) : 'linearizable';
    const words = fields.texts('allow');
    const guarantees = { consistency, allow: anomalies.filter((anomaly) => words.includes(anomaly)) };
    if (guarantees.allow.length < new Set(words).size)
      fields.wrong('allow', `expected some of ${anomalies.join(', ')}, not ${shown(words)}`);
    const problem = guaranteesProblem(workload, guarantees);
    if (problem !== null) fields.wrong(problem.key, problem.message);
    this.#heading ??= { workload, guarantees };
    if (JSON.stringify(this.#heading) !== JSON.stringify({ workload, guarantees }))
      fields.wrong(
        'version',
        'this header differs from the first header of the history: check each history separately',
      );
  }
}

function operationIn(fields: Fields, workload: Workload, line: number): Operation {
  const type = fields.word<OperationType>('type', operationsOf[workload]);
  const outcome = fields.word('outcome', ['ok', 'failed', 'unknown']);
  const callMs = fields.time('call');
  const returnMs = fields.has('return') || outcome === 'ok' ? fields.time('return') : callMs;
  if (returnMs < callMs) fields.wrong('return', `${returnMs} is before call`);
  fields.ignore('answer', 'token');
  return {
    line,
    type,
    key: fields.name('key'),
    value: valueIn(fields, workload, type),
    expected: type === 'cas' ? expectedIn(fields) : undefined,
    client: fields.name('client'),
    node: fields.optionalText('node'),
    phase: fields.has('phase') ? fields.word('phase', phases) : 'steps',
    callMs,
    returnMs: outcome === 'unknown' ? Infinity : returnMs,
    outcome,
    answer: outcome === 'ok' ? answerIn(fields, workload, type) : null,
    error: fields.optionalText('error'),
  };
}

function valueIn(fields: Fields, workload: Workload, type: OperationType): Operation['value'] {
  if (type === 'read' || type === 'dequeue') return undefined;
  return workload === 'counter' ? fields.whole('value', -(2 ** 31)) : fields.name('value');
}

function expectedIn(fields: Fields): string | null {
  return fields.raw('expected') === null ? null : fields.name('expected');
}

function answerIn(fields: Fields, workload: Workload, type: OperationType): Answer {
  const answer = answerOf(workload, type, fields.raw('answer'));
  if (!answer.ok) fields.wrong('answer', answer.error);
  return answer.ok ? answer.value : null;
}
