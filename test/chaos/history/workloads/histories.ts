/** Makes histories of correct stores from a seed, and changes them in every small way. */

import { seededRandom } from '../../../../src/base/algorithms/prng.ts';
import { formatProblem } from '../../../../src/base/files/problem.ts';
import { AnyHistoryParser } from '../../../../src/chaos/history/any-history.ts';
import { checkWorkload } from '../../../../src/chaos/history/workloads/check.ts';
import type {
  Answer,
  Guarantees,
  Operation,
  Request,
  Workload,
  WorkloadHistory,
} from '../../../../src/chaos/history/workloads/history.ts';

export function historyOf(
  workload: Workload,
  operations: readonly Operation[],
  guarantees: Partial<Guarantees> = {},
): WorkloadHistory {
  return {
    workload,
    operations,
    guarantees: { consistency: 'linearizable', allow: [], ...guarantees },
    hasClock: true,
    mistakes: [],
  };
}

/** Returns the checks that have not passed, as `failed lost values: …`. */
export function objectionsTo(history: WorkloadHistory): readonly string[] {
  return checkWorkload(history, { writeGapMs: null }).flatMap(({ check, verdict }) =>
    verdict.type === 'passed' ? [] : `${verdict.type} ${check}: ${verdict.text}`,
  );
}

/** Throws the problems of the text. */
export function parsed(text: string): WorkloadHistory {
  const parser = new AnyHistoryParser('h');
  text.split('\n').every((line) => parser.push(line));
  const history = parser.finish();
  if (!history.ok) throw new Error(history.error.map(formatProblem).join('\n'));
  if (!('workload' in history.value)) throw new Error('this is a history of etcd');
  return history.value;
}

/** Three clients take turns, and their operations overlap. Operation n takes effect at time 10 n. Final reads follow. */
export function correctOperations(workload: Workload, seed: number, count: number): Operation[] {
  const { below } = seededRandom(seed);
  const operations: Operation[] = [];
  const add = (request: Omit<Request, 'key'>, answer: Answer) => {
    const line = operations.length + 1;
    const phase = line > count ? 'final' : 'steps';
    const atMs = 10 * line + (phase === 'final' ? 100 : 20);
    const slack = () => (phase === 'final' ? 1 : 2 * below(8));
    const [callMs, returnMs] = [atMs - slack(), atMs + slack()];
    const client = phase === 'final' ? 'c0' : `c${line % 3}`;
    operations.push({
      line,
      client,
      node: 'n',
      phase,
      key: 'x',
      callMs,
      returnMs,
      outcome: 'ok',
      answer,
      error: '',
      ...request,
    });
  };
  let register: string | null = null;
  let sum = 0;
  const items: string[] = [];
  let head = 0;
  const read = () =>
    add({ type: 'read' }, workload === 'set' ? items.slice(head) : workload === 'counter' ? sum : register);
  const dequeue = () => add({ type: 'dequeue' }, head < items.length ? (items[head++] ?? null) : null);
  /** Whether the operation with this value has returned before the next one is called. */
  const isOver = (value: string | null | undefined) => value != null && Number(value) + 2 <= operations.length;
  const steps: Record<Workload, (value: string) => void> = {
    register(value) {
      const roll = below(6);
      if (roll < 2) return read();
      const expected = roll === 5 ? String(below(count)) : register;
      if (roll < 4) add({ type: 'write', value }, null);
      else add({ type: 'cas', value, expected }, expected === register);
      if (expected === register) register = value;
    },
    set(value) {
      if (below(count) < 3) read();
      else if (below(2) === 0 && isOver(items[head])) add({ type: 'remove', value: items[head++] }, null);
      else {
        items.push(value);
        add({ type: 'add', value }, null);
      }
    },
    counter() {
      if (below(2) === 0) return read();
      const value = below(4) - (seed % 2);
      sum += value;
      add({ type: 'add', value }, null);
    },
    queue(value) {
      if (below(2) === 0) return dequeue();
      items.push(value);
      add({ type: 'enqueue', value }, null);
    },
    lock(value) {
      const holder = register;
      if (holder !== null && isOver(holder)) add({ type: 'release', value: holder }, null);
      else add({ type: 'acquire', value }, holder === null && value);
      register = operations.at(-1)?.type === 'release' ? null : (holder ?? value);
    },
  };
  while (operations.length < count) steps[workload](String(operations.length + 1));
  if (workload === 'queue') for (let left = items.length - head; left >= 0; left--) dequeue();
  else if (workload !== 'lock') read();
  return operations.sort((a, b) => a.callMs - b.callMs);
}

/** Returns the histories in which one operation has another outcome or answer, or two have swapped their answers. */
export function changesOf(operations: readonly Operation[]): Operation[][] {
  const values = ['99', ...operations.flatMap(({ value }) => (typeof value === 'string' ? value : []))];
  const answersFor = ({ type, answer }: Operation): readonly Answer[] => {
    if (type === 'cas') return [!answer];
    if (type === 'acquire') return [false, ...values];
    if (typeof answer === 'number') return [answer - 2, answer - 1, answer + 1];
    if (Array.isArray(answer))
      return values.map((value) =>
        answer.includes(value) ? answer.filter((one) => one !== value) : [...answer, value],
      );
    return type === 'read' || type === 'dequeue' ? [null, ...values] : [];
  };
  // The last dequeue shows that the queue was emptied, without which nothing can be called lost.
  const open = operations.at(-1)?.type === 'dequeue' ? operations.slice(0, -1) : operations;
  return open.flatMap((one, at) => {
    if (one.outcome !== 'ok') return [];
    const changes: Partial<Operation>[] = answersFor(one).map((answer) => ({ answer }));
    const isRemoved =
      one.type === 'add' && operations.some(({ type, value }) => type === 'remove' && value === one.value);
    if (one.phase !== 'final' && !isRemoved)
      changes.push({ outcome: 'failed', answer: null }, { outcome: 'unknown', answer: null, returnMs: Infinity });
    const swaps = open
      .slice(0, at)
      .flatMap((other, place) =>
        other.type === one.type && other.outcome === 'ok' && other.answer !== one.answer
          ? [operations.with(at, { ...one, answer: other.answer }).with(place, { ...other, answer: one.answer })]
          : [],
      );
    return [...changes.map((change) => operations.with(at, { ...one, ...change })), ...swaps];
  });
}
