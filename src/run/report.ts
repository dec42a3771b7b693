/** How a run tells people what they should know: warnings, and the reasons why the run cannot do something. */

import { noticeOf, type Problem } from '../base/files/problem.ts';
import { isQualifier, type Notice } from '../base/notices/notice.ts';
import type { QualifierCode } from '../base/notices/qualifier.ts';

/** Shows a sentence to the user. */
export type Report = (notice: Notice) => void;

/** Why there is no result. The user has already been told the reasons. `usage`: the user has made a mistake. */
export type Refusal = 'usage' | 'failed';

/** The most problems that are shown. In the wrong kind of file, every line has a problem, and the first problems say enough. */
const problemsShownMax = 20;

/** Reports the problems of a file, up to a screenful. */
export function reportProblems(problems: readonly Problem[], report: Report): void {
  reportAll(problems.map(noticeOf), report);
}

/** Does the same for any notices. The first qualifier of each code is never left out, because a test judges that qualifier. */
export function reportAll<N extends Notice>(
  notices: readonly N[],
  report: (notice: NoInfer<N> | string) => void,
): void {
  const codes = new Set<QualifierCode>();
  let more = 0;
  for (const [at, notice] of notices.entries()) {
    if (at < problemsShownMax || (isQualifier(notice) && !codes.has(notice.code))) report(notice);
    else more++;
    if (isQualifier(notice)) codes.add(notice.code);
  }
  if (more > 0) report(`… and ${more} more problems`);
}
