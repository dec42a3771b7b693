/** How a run tells people what they should know: warnings, and the reasons why it cannot do something. */
import { formatProblem, type Problem } from '../base/files/problem.ts';

/** Shows a sentence to the user. */
export type Say = (message: string) => void;

/** Why there is no result. The user has already been told the reasons. `usage`: the user has made a mistake. */
export type Refusal = 'usage' | 'failed';

/** The most problems that are shown. If it is the wrong kind of file, every line has one, and the first ones say enough. */
const problemsShownMax = 20;

/** Says the problems of a file, up to a screenful. */
export function sayProblems(problems: readonly Problem[], say: Say): void {
  sayAll(problems.map(formatProblem), say);
}

/** Does the same for problems that have no place in a file. */
export function sayAll(problems: readonly string[], say: Say): void {
  for (const problem of problems.slice(0, problemsShownMax)) say(problem);
  const more = problems.length - problemsShownMax;
  if (more > 0) say(`… and ${more} more problems`);
}
