/** The shape of a rule of the judge, and the lookup in a list of rules. Pure. */

import type { Answer, Answers } from '../../scenario/answers.ts';
import type { Background } from '../background.ts';
import type {
  Amount,
  Amounts,
  BaselineFacts,
  ExpectedWrite,
  OwnExecution,
  QuestionType,
  Queue,
  WriteFacts,
} from '../model.ts';
import type { CommittedWrite } from '../writes.ts';

export interface ExecutionCase {
  readonly write: ExpectedWrite;
  readonly baseline: BaselineFacts;
  readonly execution: OwnExecution;
}

/** Why a difference that the other rules call a finding may come from the way in which a command sends its requests. */
export type RequestProblem = 'inseparable' | 'worker' | 'acknowledged';

/** What the rules of each stage look at, and the effects that they can have. The judge passes the stages in this order. */
interface Stages {
  /** Is a write the execution's own? `mayBeLate`: its kind may follow the end of the action. */
  owner: {
    case: { write: CommittedWrite; background: Background; queues: readonly Queue[]; mayBeLate: boolean };
    effect: 'ignore' | 'compare';
  };
  /** Is a kind of write compared? `require` also removes its default answers. */
  kind: { case: { write: WriteFacts; answers: Answers }; effect: 'ignore' | 'compare' | 'require' };
  /** Is an ignored kind compared in this execution after all? */
  exception: { case: ExecutionCase; effect: 'compare' };
  /** Does an answer allow a difference? `missing` has the missing writes that no rule allows, once those are known. */
  answer: {
    case: { write: WriteFacts; answer: Answer; answers: Answers; missing: readonly Amount[] };
    effect: 'allow' | 'compare';
  };
  /** Does the life of a job explain a difference? `all` has the amounts before any answer. */
  job: { case: ExecutionCase & { answer: Answer; all: Amounts }; effect: 'allow' };
  /** Can the wire decide a difference? Without a rule, it is a finding. */
  question: {
    case: ExecutionCase & { answer: Answer; amounts: Amounts; problem: RequestProblem | null };
    effect: 'question' | 'finding';
  };
}

export type Stage = keyof Stages;
export type CaseOf<S extends Stage> = Readonly<Stages[S]['case']>;

export type RuleOf<S extends Stage> = {
  readonly stage: S;
  readonly id: string;
  readonly effect: Stages[S]['effect'];
  /** The reason, as users read it. That of a question completes "missing orders, but". */
  readonly sentence: string | ((subject: CaseOf<S>) => string);
  readonly when: (subject: CaseOf<S>) => boolean;
} & (S extends 'question' ? { readonly type?: QuestionType } : unknown);

export type Rule = { [S in Stage]: RuleOf<S> }[Stage];

/** The rule that has decided a case. */
export type Ruling<S extends Stage> = Omit<RuleOf<S>, 'when' | 'sentence'> & { readonly sentence: string };

/** Returns the first rule of the stage whose condition holds, or null. */
export function rulingOn<S extends Stage>(rules: readonly Rule[], stage: S, subject: CaseOf<S>): Ruling<S> | null {
  const isOfStage = (rule: { readonly stage: Stage }): rule is RuleOf<S> => rule.stage === stage;
  for (const rule of rules as readonly { readonly stage: Stage }[]) {
    if (!isOfStage(rule) || !rule.when(subject)) continue;
    return { ...rule, sentence: typeof rule.sentence === 'string' ? rule.sentence : rule.sentence(subject) };
  }
  return null;
}
