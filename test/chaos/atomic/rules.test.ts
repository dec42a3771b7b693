/** Judges the example of each rule twice: with the whole table, and without that rule. */
import { expect, it } from 'vitest';
import { baselineOf, withVital } from '../../../src/chaos/atomic/baseline.ts';
import { compare } from '../../../src/chaos/atomic/compare.ts';
import type { Rule } from '../../../src/chaos/atomic/rules/rule.ts';
import { ruleTable } from '../../../src/chaos/atomic/rules/table.ts';
import { compareRace } from '../../../src/chaos/races/compare.ts';
import { noLists, recordOf } from './executions.ts';
import { type RuleExample, ruleExamples, type Verdict } from './rule-examples.ts';

function verdictOf(example: RuleExample, rules: readonly Rule[]): Verdict {
  const { clean, once = [], idle = [], prepare = [], trial, outcome, acknowledged = [] } = example;
  const plan = { ...noLists, ...example.plan };
  const records = [1, 2, 3].map((id) => ({
    ...recordOf(id === 1 ? [...clean, ...once] : clean, id),
    prepared: recordOf(prepare, id).writes,
  }));
  if (outcome === 'overlapped') {
    const controls = records.map(({ writes }) => ({ writes, successes: 2 }));
    const pair = { ...recordOf(trial, 9), successes: 2 };
    return compareRace(controls, pair, plan, rules) === null ? 'pass' : 'finding';
  }
  const idleCalls = idle.map((call) => call(0));
  const learned = {
    ...baselineOf(records, idleCalls, plan, {
      rules,
      timers: recordOf(example.timers ?? [], 0).writes,
      hasExpect: example.hasExpect === true,
    }),
    ...(example.hidesRequests && { requests: null }),
  };
  const baseline = withVital(learned, example.isVital ? [...learned.kinds] : []);
  const difference = compare(baseline, { ...recordOf(trial, 9), acknowledged, hasSucceeded: outcome === 'succeeded' });
  if (difference === null) return 'pass';
  return difference.question === null ? 'finding' : 'question';
}

it.each(ruleTable)('the rule $id decides its example', ({ id }) => {
  const example = ruleExamples[id];
  const others = ruleTable.filter((rule) => rule.id !== id);
  expect([verdictOf(example, ruleTable), verdictOf(example, others)]).toEqual(example.verdicts);
});

it('lists the rules stage by stage, each with its own id', () => {
  const stages = ruleTable.map(({ stage }) => stage).filter((stage, at, all) => stage !== all[at - 1]);
  expect(stages).toEqual(['owner', 'kind', 'exception', 'answer', 'job', 'question']);
  expect(ruleTable.map(({ id }) => id)).toEqual(Object.keys(ruleExamples));
});
