/** Parses a fault that a program has written as one line. */
import type { Qualifier } from '../base/notices/qualifier.ts';
import { shellWords } from '../base/shell/shell-word.ts';
import { bareShareWarning } from '../faults/planning/bare-share.ts';
import { parseFault, repeatedFlagHints } from '../faults/planning/parse.ts';
import type { FaultCommand } from '../faults/table.ts';

/** Throws a TypeError if the line is invalid. */
export function parseFaultLine(line: unknown, report: (item: Qualifier) => void): FaultCommand {
  if (typeof line !== 'string') throw new TypeError("fault: expected a string such as 'kill leader'");
  const words = shellWords(line);
  if (words === null) throw new TypeError(`unterminated quote in ${line}`);
  const parsed = parseFault(words);
  if (!parsed.ok) throw new TypeError(parsed.error);
  const warning = bareShareWarning(parsed.value, words);
  if (warning !== null) throw new TypeError(warning.text);
  for (const hint of repeatedFlagHints(words)) report(hint);
  return parsed.value;
}
