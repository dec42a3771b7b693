/** `--members N` without `-f` starts only a cluster, which surprises a user whose project has a Procfile. */
import { existsSync } from 'node:fs';
import { type Hint, qualifier } from '../../base/notices/qualifier.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { defaultProcfile, type RunOptions } from '../../run/options.ts';
import { withDeclaredFiles } from '../../run/project/declared-files.ts';
import type { ExplainedSetting } from './read-settings.ts';

/** Resolves to a hint if the run leaves out the Procfile that it would use without `--members`. */
export async function unusedProcfileHints(
  options: RunOptions,
  settings: readonly ExplainedSetting[],
): Promise<readonly Hint[]> {
  if (options.members === null) return [];
  const file =
    settings.find(({ flag }) => flag === 'procfile')?.text ??
    (await withDeclaredFiles({ ...options, members: null }, 'peek')).procfile ??
    defaultProcfile;
  const text = `--members starts only a cluster, so ${file} is not used: add -f ${shellWord(file)} to run its entries beside the cluster`;
  return existsSync(file) ? [qualifier('unused-procfile', text)] : [];
}
