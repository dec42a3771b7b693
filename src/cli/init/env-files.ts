/** Looks into the env files of a project. Values may be secrets: `init` writes only names and ports. */
import { readTextFile } from '../../base/files/text-file.ts';
import { tryOr } from '../../base/try-or.ts';
import { effective, mergeEnvFiles } from '../../supervisor/env-file/merge.ts';
import { parseEnvFile } from '../../supervisor/env-file/parse.ts';
import type { EnvRules } from '../../supervisor/env-file/rules.ts';

/** The files that Rails, Next.js and similar frameworks load during development. The first wins. */
export const dotenvFiles = ['.env.development.local', '.env.local', '.env.development', '.env'];

/** Skips files and lines that cannot be read; `start` reports those. By the default rules, the first file wins. */
export function variablesInFiles(files: readonly string[], rules: EnvRules = 'goreman'): Record<string, string> {
  const parsed = files.flatMap((file) => tryOr(() => [parseEnvFile(file, readTextFile(file).text, rules)], []));
  return effective(mergeEnvFiles(parsed, {}, rules));
}
