/** The env files of `clusterctl test` do not reach its command, because they often name the data of development. */
import { listed } from '../base/english.ts';
import { type Hint, qualifier } from '../base/qualifier.ts';
import type { EnvFileLists } from '../supervisor/env-file/rules.ts';

/** Returns a hint if the user has typed env files, unless the command, `words`, follows the hint's advice already. */
export function commandEnvHints(typed: EnvFileLists | null, words: readonly string[]): readonly Hint[] {
  const files = [...new Set(typed?.flat())];
  if (files.length === 0 || /\bclusterctl exec\b/.test(words.join(' '))) return [];
  const text = `only the processes get the variables of ${listed(files, 'and')}: to pass them to the command too, write -- clusterctl exec CMD`;
  return [qualifier('command-env', text)];
}
