/** What the headlines of all reports add to a verdict. Pure. */

import type { Qualifier } from '../../base/notices/qualifier.ts';
import { counted } from '../../base/text/english.ts';

/** Returns a text such as ` · 2 warnings, 1 of them accepted`, or nothing. */
export function warningsClause(qualifiers: readonly Qualifier[]): string {
  const warnings = qualifiers.filter(({ level }) => level === 'warning');
  const accepted = warnings.filter(({ isAccepted }) => isAccepted).length;
  if (warnings.length === 0) return '';
  if (accepted === warnings.length) return ` · ${counted(accepted, 'accepted warning')}`;
  return ` · ${counted(warnings.length, 'warning')}${accepted === 0 ? '' : `, ${accepted} of them accepted`}`;
}
