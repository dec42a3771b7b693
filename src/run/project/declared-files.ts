/** Applies `procfile`, `envFiles` and `envRules` of `clusterctl.yaml`, which are needed before the other settings. */

import { isAbsolute, join } from 'node:path';
import { peekProjectFile, readProjectFile } from '../../base/files/piped-files.ts';
import { yamlBytesMax } from '../../base/files/text-file.ts';
import { tryOr } from '../../base/try-or.ts';
import { laterWins } from '../../supervisor/env-file/rules.ts';
import type { RunOptions } from '../options.ts';
import { type Report, reportProblems } from '../report.ts';
import { checkTrust } from './file-trust.ts';
import { configFile, configFolder, ownEnvFiles, withEnvRules } from './read-config.ts';

/**
 * Fills in the Procfile, the env files and their rules, unless the options name these already. With `peek`, a pipe that has not
 * been read counts as empty. `readConfig` reports errors in the file, so only a command that does not call `readConfig` needs `report`.
 */
export async function withDeclaredFiles(
  options: RunOptions,
  mode: 'read' | 'peek' = 'read',
  report: Report = () => {},
): Promise<RunOptions> {
  const file = configFile(options);
  const read = (): string =>
    mode === 'peek' ? peekProjectFile(file, yamlBytesMax) : readProjectFile(file, yamlBytesMax).text;
  const text = options.config === false ? '' : tryOr(read, '');
  // Most files have none of these keys, and then commands such as `status` need not load the parser.
  if (!/\b(?:procfile|envFiles|envRules)\b/.test(text)) return options;
  if (options.config === null && !checkTrust(file, options).ok) return options;
  const declared = (await import('../../supervisor/config/parse.ts')).parseDeclaredFiles(file, text);
  if (!declared.ok) {
    reportProblems(declared.error, report);
    return options;
  }
  const { procfile, envFiles } = declared.value;
  const locate = (path: string) => (isAbsolute(path) ? path : join(configFolder(options), path));
  const usesProcfile = procfile !== undefined && options.members === null && options.remote === null;
  return {
    ...withEnvRules(options, declared.value),
    procfile: options.procfile ?? (usesProcfile ? locate(procfile) : null),
    ...(options.envFiles === null &&
      envFiles !== undefined && { envFiles: laterWins(ownEnvFiles({ envFiles }, options)), envFilesListedIn: file }),
  };
}
