/** Decides whether to trust files that the user has not named. */
import { err, ok, type Result } from '../../base/result.ts';
import { distrustOf } from '../../supervisor/file-owner.ts';
import { procfileLocation, type RunOptions } from '../options.ts';

/**
 * Fails with the reason if a file or folder found here is not trusted. It may belong to the user or to whoever owns the Procfile,
 * because the commands in that are run anyway. This matters in a container that runs as root on a user's project.
 */
export function checkTrust(path: string, options: Pick<RunOptions, 'members' | 'procfile'>): Result<void, string> {
  const procfile = procfileLocation(options);
  const distrust = distrustOf(path, options.members !== null || procfile === '-' ? [] : [procfile]);
  return distrust === null ? ok(undefined) : err(distrust);
}
