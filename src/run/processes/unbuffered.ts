/** Keeps Python and Ruby from buffering their output in a pipe. Their lines would appear late, and a signal would end them unwritten. */
import { mkdirSync } from 'node:fs';
import { delimiter, dirname, resolve } from 'node:path';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { tryOr } from '../../base/try-or.ts';
import { keepFile } from '../../supervisor/small-files.ts';
import { userStateFolder } from '../../supervisor/user-state.ts';
import { type Loader, loaderVariables } from '../programs/preloads.ts';

const rubyFeature = 'clusterctl_unbuffered';

/**
 * Returns the variables to add to `env`. `folder` gets a file that Ruby loads. By default it outlives the run, because a daemon such as
 * Spring or tmux keeps RUBYOPT, and Ruby does not start without the file. For that reason RUBYOPT stays as it is if the file cannot be written.
 */
export function unbufferedVariables(
  env: EnvironmentVariables,
  folder: string | null = userStateFolder(process.env, 'ruby'),
): EnvironmentVariables {
  return {
    PYTHONUNBUFFERED: env['PYTHONUNBUFFERED'] ?? '1',
    ...(folder !== null && tryOr(() => rubyVariables(env, resolve(folder, `${rubyFeature}.rb`)), {})),
  };
}

function rubyVariables(env: EnvironmentVariables, file: string): EnvironmentVariables {
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  keepFile(file, 'STDOUT.sync = true\n', 0o644);
  const required = (name: string): Loader => ({ variable: 'RUBYOPT', item: `-r${name}`, separator: ' ' });
  // RUBYOPT has no quoting. A path is better where it works, because a script may replace RUBYLIB.
  const byName = [required(rubyFeature), { variable: 'RUBYLIB', item: dirname(file), separator: delimiter }];
  return loaderVariables(env, /\s/.test(file) ? byName : [required(file)]);
}
