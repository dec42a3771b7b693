/** Decides by the rules of the judge which writes are data in a race. The planner and the comparison share it. Pure. */

import { deferredFilter, factsOf, withExemption } from '../atomic/classify.ts';
import { isNamedLikeQueue, roleByName } from '../atomic/default-answers.ts';
import type { WriteFacts } from '../atomic/model.ts';
import { type Rule, rulingOn } from '../atomic/rules/rule.ts';
import { ruleTable } from '../atomic/rules/table.ts';
import { type CommittedWrite, isSameTarget } from '../atomic/writes.ts';
import { mergedAnswers } from '../scenario/answers.ts';

/** Returns a function that states the facts about a write. `executions` have the writes of the action, and of its workers. */
export function classifierOf(
  executions: readonly (readonly CommittedWrite[])[],
): (write: CommittedWrite) => WriteFacts {
  const all = executions.flat();
  const isDeferred = deferredFilter(executions, roleByName);
  const taken = all.filter((write) => isDeferred(write) && (write.verb === 'delete' || write.verb === 'update'));
  return (write) => {
    const { verb, isRelative, expires, columnValues = [] } = write;
    const hasOnlyTimes = columnValues.length > 0 && columnValues.every(([, , isTime]) => isTime);
    const isQueue = isNamedLikeQueue(write) || taken.some((other) => isSameTarget(other, write));
    return {
      ...factsOf(write, roleByName(write, isDeferred(write))),
      setsOnlyTimes: verb === 'update' && !isRelative && hasOnlyTimes,
      queuesJob: verb === 'insert' && !expires && !isDeferred(write) && isQueue,
    };
  };
}

/**
 * Whether no rule ignores the write, and no default answer allows its repetition. The user's other answers apply later,
 * because an excess that they allow also explains a further success.
 */
export function isData(
  facts: WriteFacts,
  require: readonly string[] = [],
  rules: readonly Rule[] = ruleTable,
): boolean {
  const answers = mergedAnswers({ require });
  const write = withExemption(facts, answers, rules);
  const ruling = rulingOn(rules, 'answer', { write, answer: 'mayRepeat', answers, missing: [] });
  return write.exemption === null && ruling?.effect !== 'allow';
}
