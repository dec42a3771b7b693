/** Decides whether to trust files that the user has not named. */
import { distrustOf } from '../supervisor/file-owner.ts';
import { procfileOf, type RunOptions } from './options.ts';

/**
 * Returns why a file or folder found here is not trusted, or null if it is. It may belong to the user or to whoever owns the Procfile,
 * because the commands in that are run anyway. This matters in a container that runs as root on a user's project.
 */
export function distrustHere(path: string, options: Pick<RunOptions, 'members' | 'procfile'>): string | null {
  const procfile = procfileOf(options);
  return distrustOf(path, options.members !== null || procfile === '-' ? [] : [procfile]);
}
