import { expect, it } from 'vitest';
import { jepsenLines } from '../../../../src/chaos/history/jepsen/write.ts';
import { type WorkloadHistory, workloads } from '../../../../src/chaos/history/workloads/history.ts';
import { seeds } from '../../../support/sweep.ts';
import { changesOf, correctOperations, historyOf, objectionsTo, parsed } from './histories.ts';

const fails = (history: WorkloadHistory) => objectionsTo(history).some((objection) => objection.startsWith('failed'));

it.for(workloads)('a %s gets the same verdict after it was written as EDN or JSON', (workload) => {
  for (const seed of seeds(3))
    for (const changed of changesOf(correctOperations(workload, seed, 6))) {
      // Jepsen's format does not tell a refused cas from one that has failed.
      const operations = changed.filter(({ answer }) => answer !== false);
      const twins = operations.flatMap((operation) => [operation, { ...operation, key: 'y' }]);
      for (const [syntax, history] of [
        ['edn', historyOf(workload, operations)],
        ['json', historyOf(workload, twins)],
      ] as const) {
        const text = [...jepsenLines(history, { syntax, model: 'operations' })].join('\n');
        const again = parsed(syntax === 'json' ? JSON.stringify(JSON.parse(text), null, seed % 2) : text);
        expect(fails(again), text).toBe(fails(history));
      }
    }
});

it('reads what Clojure prints: records, sets, comments, exceptions and the nemesis', () => {
  const history = parsed(String.raw`; a set
    [#jepsen.history.Op{:process 0, :type :invoke, :f :add, :value 12345678901234567890N}
     {:process :nemesis :type :info :f :start :value [:isolated {"n1" #{"n2"}, [1] \]}]}
     #_{:process 9}
     {:process 0, :type :info, :f :add,
      :error #error {:cause "a \"]\" ; b", :at (java.net.Socket ##Inf 1/2), :when #inst "2020"}}
     {:process 1 :type :invoke :f :read :value nil} {:process 1 :type :ok :f :read :value #{12345678901234567890N #_ 4}}]`);
  expect(history).toMatchObject({
    workload: 'set',
    hasClock: false,
    operations: [
      { line: 2, outcome: 'unknown' },
      { line: 7, answer: ['12345678901234567890'] },
    ],
  });
});

it.for(['one\n\n0 :invoke :read nil\n} two', '\u001b[31m\t\\n\\u00e9'])('reads the EDN string %j', (text) => {
  const history = parsed(`{:process 0 :type :invoke :f :write :value "${text}"}\n{:process 0 :type :ok :f :write}`);
  expect(history.operations).toMatchObject([{ outcome: 'ok', value: text.replace('\\n\\u00e9', '\né') }]);
});

it.for(['linearizable', 'sequential'] as const)('accepts the initial value of a %s register', (consistency) => {
  const check = (values: readonly string[], initial?: string) => {
    const reads = values.map((value) => `0 :invoke :read nil\n0 :ok :read ${value}`);
    const history = parsed(reads.join('\n0 :invoke :cas [0 3]\n0 :ok :cas [0 3]\n'));
    return objectionsTo({ ...history, guarantees: { consistency, allow: [] }, initial }).join();
  };
  expect(check(['0', '3'])).toContain('if the register starts with "0", pass that as --initial');
  expect(check(['0', '3'], '0')).toBe('');
  expect(check(['0', '0'], '0')).toMatch(/^failed/);
  expect(check(['nil', '3'], '0')).toMatch(/^failed/);
});

it('treats a drain as the final read of a queue', () => {
  const log = [
    'invoke :enqueue 1',
    'ok :enqueue 1',
    'invoke :enqueue 2',
    'ok :enqueue 2',
    'invoke :drain nil',
    'ok :drain [1]',
  ];
  expect(objectionsTo(parsed(log.map((line) => `0 :${line}`).join('\n')))).toEqual([
    'failed lost values: "2" never came out of x',
  ]);
});

it('writes a cas as a transaction for Elle', () => {
  const history = parsed('3 :invoke :cas [1 2]\n3 :ok :cas [1 2]');
  expect([...jepsenLines(history, { syntax: 'edn', model: 'transactions' })]).toEqual([
    '{:index 0, :time 0, :type :invoke, :process 0, :f :txn, :value [[:r "x" nil] [:w "x" 2]]}',
    '{:index 1, :time 1000000, :type :ok, :process 0, :f :txn, :value [[:r "x" 1] [:w "x" 2]]}',
  ]);
});

it.for([
  ['[{:process 0 :type :invoke :f :read}', 'h:1: unterminated collection'],
  [
    '\n{:process 0 :type :ok :f :read}',
    'h:2: process 0 has not invoked this read: add its invoke entry before this line',
  ],
  [
    '0 :invoke :read nil\n0 :invoke :read nil',
    'h:2: process 0 invokes an operation before the one in line 1 has completed',
  ],
  ['{"process":0,"type":"invoke","f":"txn"}', 'h:1: clusterctl does not check transactions: use Elle'],
  ['0 :invoke :transfer 1', 'h:1: f: expected one of read'],
  ['0 :invoke :drain nil', 'h:1: this drain has no answer'],
  ['{:process}', 'a map has a key without a value'],
  ['{:a "b}', 'h:1: unterminated string'],
  ['0 :invoke :add 1\n0 :ok :add 1\n0 :invoke :read nil\n0 :ok :read nil', 'cannot tell a set from a counter'],
  ['[1]', 'expected an operation as a map, not 1'],
  ['[}', '} has no matching'],
  ['['.repeat(101), 'more than 100 brackets'],
  ['[]', 'h: contains no operations'],
] as const)('refuses %j', ([text, message]) => {
  expect(() => parsed(text)).toThrow(message);
});
