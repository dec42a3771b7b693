/** Asks the rules whether the wire can decide a difference. A difference without a question is a finding. Pure. */

import type { Answer } from '../scenario/answers.ts';
import { mergedAnswers } from '../scenario/answers.ts';
import type { Baseline } from './baseline.ts';
import type { Amounts, OwnExecution, QuestionReason } from './model.ts';
import { type RequestProblem, rulingOn } from './rules/rule.ts';

/** Which answer allows the writes on each side of a difference. */
export const answerOfSide = { written: 'mayRemain', missing: 'mayLose', doubled: 'mayRepeat' } as const;

export type Side = keyof typeof answerOfSide;

/** Returns null unless each write on that side raises a question. */
export function questionAbout(
  side: Side,
  amounts: Amounts,
  baseline: Baseline,
  execution: OwnExecution,
  problem: RequestProblem | null = null,
): QuestionReason | null {
  const answer = answerOfSide[side];
  const reasons: QuestionReason[] = [];
  for (const { write } of amounts[side]) {
    const ruling = rulingOn(baseline.rules, 'question', { write, answer, amounts, baseline, execution, problem });
    if (ruling?.effect !== 'question') return null;
    const { sentence: text, ...rule } = ruling;
    const key: Answer = side === 'missing' && rule.type === 'job' ? 'comesLater' : answer;
    reasons.push({ ...rule, text, answers: mergedAnswers({ [key]: [write.target] }) });
  }
  const [first] = reasons;
  return first === undefined ? null : { ...first, answers: mergedAnswers(...reasons.map(({ answers }) => answers)) };
}
