/** Applies `procfile` and `envFiles` of `clusterctl.yaml`, which are needed before the other settings. */
import { isAbsolute, join } from 'node:path';
import { peekProjectFile, readProjectFile } from '../base/files/piped-files.ts';
import { yamlBytesMax } from '../base/files/text-file.ts';
import { tryOr } from '../base/try-or.ts';
import { checkTrust } from './file-trust.ts';
import type { RunOptions } from './options.ts';
import { configFile, configFolder } from './read-config.ts';

/**
 * Fills in the Procfile and the env files, unless the options name them. `readConfig` reports errors in the file. With
 * `peek`, a pipe that has not been read counts as empty.
 */
export async function withDeclaredFiles(options: RunOptions, mode: 'read' | 'peek' = 'read'): Promise<RunOptions> {
  const file = configFile(options);
  const read = (): string =>
    mode === 'peek' ? peekProjectFile(file, yamlBytesMax) : readProjectFile(file, yamlBytesMax).text;
  const text = options.config === false ? '' : tryOr(read, '');
  // Most files have neither key, and then commands such as `status` need not load the parser.
  if (!/\b(?:procfile|envFiles)\b/.test(text)) return options;
  if (options.config === null && !checkTrust(file, options).ok) return options;
  const { procfile, envFiles } = (await import('../supervisor/config/parse.ts')).parseDeclaredFiles(file, text);
  const locate = (path: string) => (isAbsolute(path) ? path : join(configFolder(options), path));
  const usesProcfile = procfile !== undefined && options.members === null && options.remote === null;
  return {
    ...options,
    procfile: options.procfile ?? (usesProcfile ? locate(procfile) : null),
    envFiles: options.envFiles ?? (envFiles === undefined ? null : [envFiles.map(locate)]),
  };
}
