/** The env files of `clusterctl test` do not reach its command, because env files often name the data of development. */

import { type Hint, qualifier } from '../../base/notices/qualifier.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { listed } from '../../base/text/english.ts';
import type { EnvFileLists } from '../../supervisor/env-file/rules.ts';

/**
 * Returns a hint if the user has typed env files, unless the command, `words`, follows the hint's advice already.
 * `exec` asks the run for its files. Without a control socket `exec` would read `.env`, so the advice then names the files.
 */
export function commandEnvHints(
  typed: EnvFileLists | null,
  words: readonly string[],
  hasSocket: boolean,
): readonly Hint[] {
  const files = [...new Set(typed?.flat())];
  const followsAdvice = hasSocket ? /\bclusterctl exec\b/ : /\bclusterctl exec\b.* (?:-e|--?env)\b/;
  if (typed === null || files.length === 0 || followsAdvice.test(words.join(' '))) return [];
  const flags = hasSocket ? '' : typed.map((list) => ` -e ${shellWord(list.join(','))}`).join('');
  const text = `only the processes get the variables of ${listed(files, 'and')}: to pass them to the command too, write -- clusterctl exec${flags} CMD`;
  return [qualifier('command-env', text)];
}
