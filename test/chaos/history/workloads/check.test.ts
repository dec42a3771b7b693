import { expect, it } from 'vitest';
import { seededRandom } from '../../../../src/base/algorithms/prng.ts';
import { checkWorkload } from '../../../../src/chaos/history/workloads/check.ts';
import type { Guarantees, Workload } from '../../../../src/chaos/history/workloads/history.ts';
import { isFull, seeds, sweep } from '../../../support/sweep.ts';
import { keepsPromise } from './brute-force.ts';
import { changesOf, correctOperations, historyOf, objectionsTo, parsed } from './histories.ts';

it.for<[Workload, Partial<Guarantees>]>([
  ['register', {}],
  ['register', { consistency: 'sequential' }],
  ['register', { consistency: 'sequential', allow: ['lost'] }],
  ['register', { consistency: 'eventual' }],
  ['set', {}],
  ['set', { consistency: 'eventual' }],
  ['counter', {}],
  ['counter', { consistency: 'eventual' }],
  ['queue', {}],
  ['queue', { allow: ['lost'] }],
  ['queue', { allow: ['repeated'] }],
  ['queue', { allow: ['reordered'] }],
  ['queue', { allow: ['lost', 'repeated'] }],
  ['lock', {}],
  ['lock', { allow: ['expired'] }],
])('a %s with %j fails exactly when no order on its model explains a changed history', ([workload, guarantees]) => {
  const verdicts = new Set<boolean>();
  for (const seed of seeds(24)) {
    const { below } = seededRandom(seed);
    let operations = correctOperations(workload, seed, 7);
    // Each round goes on from a change that has kept the promise, so the histories get ever odder.
    for (let round = 0; round < 4; round++) {
      const kept = [operations, ...changesOf(operations)].filter((changed) => {
        const history = historyOf(workload, changed, guarantees);
        const isKept = keepsPromise(history);
        const objections = objectionsTo(history);
        if (objections.some((one) => one.startsWith('failed')) === isKept)
          expect.fail([`seed ${seed}`, ...objections, ...changed.map((one) => JSON.stringify(one))].join('\n'));
        verdicts.add(isKept);
        return isKept;
      });
      expect(kept[0]).toBe(operations);
      operations = kept[below(kept.length)] ?? [];
    }
  }
  expect(verdicts.size).toBe(2);
});

it.for(['set', 'counter', 'queue', 'lock', 'register'] as const)(
  'passes a long history of a correct %s',
  (workload) => {
    expect(objectionsTo(historyOf(workload, correctOperations(workload, 2, sweep(16_000))))).toEqual([]);
  },
);

/** Each operation follows the one before, unless it has times of its own. */
function written(heading: object, ...lines: readonly object[]) {
  const all = lines.map((line, at) =>
    'text' in line ? line : { client: 'a', key: 'x', call: 2 * at, return: 2 * at + 1, outcome: 'ok', ...line },
  );
  return parsed([{ version: 1, ...heading }, ...all].map((line) => JSON.stringify(line)).join('\n'));
}

const write = (value: number) => ({ type: 'write', value });
const read = (answer: unknown) => ({ type: 'read', answer });
const last = (node: string, answer: unknown) => ({ ...read(answer), node, client: node, phase: 'final' });
const register = { workload: 'register' };
const eventual = { ...register, consistency: 'eventual', allow: ['lost'] };
const add = { type: 'add', value: 1 };
const enqueue = { type: 'enqueue', value: 1 };
const lostDequeue = [
  enqueue,
  { type: 'dequeue', outcome: 'unknown' },
  { ...enqueue, value: 2 },
  { type: 'dequeue', answer: 2 },
  { type: 'dequeue', answer: null },
];

it.for<[string, object, ...object[]]>([
  ['failed final reads: the nodes still disagree about x', eventual, write(1), last('n1', 1), last('n2', null)],
  [
    'undecided final reads: n2 did not respond',
    eventual,
    write(1),
    last('n1', 1),
    { ...last('n2', 1), outcome: 'unknown' },
  ],
  ['undecided final reads: no read of x', eventual, write(2), read(2), write(1)],
  ['undecided history: no write was acknowledged after', register, { ...write(1), phase: 'first' }, read(1)],
  ['undecided history: no response contains', register, write(1)],
  ['undecided history: no read follows', { workload: 'counter' }, read(0), add],
  ['undecided history: no read follows', register, { ...write(1), outcome: 'failed' }, read(null)],
  ['undecided client: odd', register, write(1), read(1), { type: 'mistake', text: 'odd' }],
  [
    'undecided sequential order: give each write',
    { ...register, consistency: 'sequential' },
    write(1),
    write(1),
    read(null),
  ],
  ['failed lost elements', { workload: 'set' }, add, read([1]), read([])],
  ['failed returning elements', { workload: 'set' }, add, read([1]), read([]), read([1])],
  ['failed stale reads', { workload: 'set' }, add, read([]), read([1])],
  ['failed invented elements: x had "1" twice', { workload: 'set' }, add, read([1, 1])],
  ['undecided lost values: "1" never came out of x, but 1 dequeue', { workload: 'queue' }, ...lostDequeue],
  [
    'undecided lost values: "1" never came out of x, but no dequeue',
    { workload: 'queue' },
    ...lostDequeue.slice(0, -1),
  ],
  ['undecided fencing tokens', { workload: 'lock', allow: ['expired'] }, { type: 'acquire', value: 1, answer: true }],
])('says %s', ([text, heading, ...lines]) => {
  expect(objectionsTo(written(heading, ...lines))).toEqual([expect.stringContaining(text)]);
});

it.for([
  { workload: 'register', check: 'linearizability', lines: [write(1), read(null), write(2)] },
  { workload: 'counter', check: 'counter', lines: [add, read(0), add] },
])('reports a lost write of a $workload beside a stale read, unless a node has it', ({ workload, check, lines }) => {
  const failedWith = (first: number, second: number) =>
    objectionsTo(written({ workload }, ...lines, last('n1', first), last('n2', second))).map(
      (text) => text.split(':')[0],
    );

  expect(failedWith(1, 1)).toEqual([`failed ${check}`, 'failed lost writes']);
  expect(failedWith(1, 2)).toEqual([`failed ${check}`, 'failed final reads']);
  expect(failedWith(2, 2)).toEqual([`failed ${check}`]);
});

it('judges only the last final read of each node, and excuses a node that refuses reads', () => {
  const refused = { ...last('n3', null), outcome: 'failed' };
  expect(objectionsTo(written(eventual, write(1), last('n1', 1), last('n2', null), last('n2', 1), refused))).toEqual(
    [],
  );
});

it('shows a read that goes back by four operations, however many lie between them', () => {
  const writes = Array.from({ length: 50 }, (_, at) => write(at));
  const reads = [...Array(50).fill(40), 3].map((value) => ({ ...read(value), client: 'b' }));
  const [finding] = checkWorkload(written({ ...register, consistency: 'sequential' }, ...writes, ...reads), {
    writeGapMs: null,
  });
  expect(finding?.verdict).toMatchObject({
    witness: [{ request: 'write x = "3"' }, { request: 'write x = "40"' }, { answer: '"40"' }, { answer: '"3"' }],
  });
});

it('fails a write gap above the limit', () => {
  const history = written(register, write(1), read(1), { ...write(2), call: 900, return: 901 });
  expect([899, 900].map((writeGapMs) => checkWorkload(history, { writeGapMs }).at(-1)?.verdict.type)).toEqual([
    'failed',
    'passed',
  ]);
});

if (isFull)
  it('leaves a search that cannot finish undecided', { timeout: 180_000 }, () => {
    const writes = Array.from({ length: 40 }, (_, at) => ({ ...write(at), client: at, call: 0, return: 1 }));
    expect(objectionsTo(written(register, ...writes, read(null)))).toEqual([
      expect.stringContaining('undecided linearizability: too many possible orders'),
    ]);
  });

it('names the line and the field of a mistake', () => {
  expect(() => written({ workload: 'set' }, add, read(7))).toThrow('h:3: answer: expected a list of values, not 7');
  expect(() => written({ workload: 'set', allow: ['lost'] }, add)).toThrow('h:1: allow: a set can allow nothing');
});
