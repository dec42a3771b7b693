/** Decides by the rules of the judge which writes are data in a race. The planner and the comparison share it. Pure. */

import { factsOf, withExemption } from '../atomic/classify.ts';
import { roleByName } from '../atomic/default-answers.ts';
import type { WriteFacts } from '../atomic/model.ts';
import { type Rule, rulesFor, rulingOn } from '../atomic/rules/rule.ts';
import { ruleTable } from '../atomic/rules/table.ts';
import type { CommittedWrite } from '../atomic/writes.ts';
import { mergedAnswers } from '../scenario/answers.ts';

/** A step with `overlap` judges as a search does, with or without `strict`. */
export const raceRules = rulesFor(ruleTable, true);

/** `isDeferred`: a worker makes the write. */
export function raceFactsOf(write: CommittedWrite, isDeferred: boolean): WriteFacts {
  const { verb, isRelative, columnValues = [] } = write;
  const hasOnlyTimes = columnValues.length > 0 && columnValues.every(([, , isTime]) => isTime);
  return {
    ...factsOf(write, roleByName(write, isDeferred)),
    setsOnlyTimes: verb === 'update' && !isRelative && hasOnlyTimes,
  };
}

/**
 * Whether no rule ignores the write, and no default answer allows its repetition. The user's other answers apply later,
 * because an excess that they allow also explains a further success.
 */
export function isData(
  facts: WriteFacts,
  require: readonly string[] = [],
  rules: readonly Rule[] = raceRules,
): boolean {
  const answers = mergedAnswers({ require });
  const write = withExemption(facts, answers, rules);
  const ruling = rulingOn(rules, 'answer', { write, answer: 'mayRepeat', answers, missing: [] });
  return write.exemption === null && ruling?.effect !== 'allow';
}
