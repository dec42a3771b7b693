/** How a run tells people what they should know: warnings, and the reasons why it cannot do something. */
import { noticeOf, type Problem } from '../base/files/problem.ts';
import type { Notice } from '../base/notice.ts';

/** Shows a sentence to the user. */
export type Report = (notice: Notice) => void;

/** Why there is no result. The user has already been told the reasons. `usage`: the user has made a mistake. */
export type Refusal = 'usage' | 'failed';

/** The most problems that are shown. In the wrong kind of file, every line has one, and the first ones say enough. */
const problemsShownMax = 20;

/** Reports the problems of a file, up to a screenful. */
export function reportProblems(problems: readonly Problem[], report: Report): void {
  reportAll(problems.map(noticeOf), report);
}

/** Does the same for any notices. */
export function reportAll(notices: readonly Notice[], report: Report): void {
  for (const notice of notices.slice(0, problemsShownMax)) report(notice);
  const more = notices.length - problemsShownMax;
  if (more > 0) report(`… and ${more} more problems`);
}
