/** What a user can say about the writes of an atomic action. Pure. */
import { shellWord } from '../../base/shell/shell-word.ts';

/** By their keys in `atomic`. Each `meaning` completes "This table, key or request". */
export const answerTable = {
  mayLose: { flag: 'may-lose', meaning: 'may be lost' },
  mayRepeat: { flag: 'may-repeat', meaning: 'may be repeated' },
  mayRemain: { flag: 'may-remain', meaning: 'may remain after a failed action' },
  comesLater: { flag: 'comes-later', meaning: 'comes later, from a stored job' },
  require: { flag: 'require', meaning: 'is required: a difference is a bug' },
  accept: { flag: 'accept', meaning: 'is not compared at all' },
} as const;

export type Answer = keyof typeof answerTable;

/** The targets of writes, such as tables, that have each answer. */
export type Answers = Readonly<Record<Answer, readonly string[]>>;

export const answerKeys = Object.keys(answerTable) as readonly Answer[]; // the table has no other keys

export function mapAnswers<T>(of: (answer: Answer) => T): Record<Answer, T> {
  return Object.fromEntries(answerKeys.map((answer) => [answer, of(answer)])) as Record<Answer, T>; // each key has an entry
}

export function mergedAnswers(
  ...all: readonly { readonly [Key in Answer]?: readonly string[] | undefined }[]
): Answers {
  return mapAnswers((answer) => [...new Set(all.flatMap((answers) => answers[answer] ?? []))]);
}

/** Returns the answers that have a target. */
export function givenAnswers(answers: Partial<Answers>): readonly (readonly [Answer, readonly string[]])[] {
  return answerKeys.flatMap((answer) => (answers[answer]?.length ? [[answer, answers[answer]]] : []));
}

/** Returns a line of an action, such as `atomic: { mayLose: [audit] }`. */
export function answersLine(answers: Partial<Answers>): string {
  const scalar = (name: string): string => (/^[a-z_][\w.]*$/i.test(name) ? name : JSON.stringify(name));
  return `atomic: { ${givenAnswers(answers)
    .map(([answer, names]) => `${answer}: [${names.map(scalar).join(', ')}]`)
    .join(', ')} }`;
}

/** Returns flags of `chaos explore --action`, such as `--may-lose audit`. */
export function answersFlags(answers: Partial<Answers>): string {
  return givenAnswers(answers)
    .flatMap(([answer, names]) => names.map((name) => `--${answerTable[answer].flag} ${shellWord(name)}`))
    .join(' ');
}
