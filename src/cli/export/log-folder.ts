/** Makes the folder for the logs of an exported application. Without it, supervisord does not start, and systemd starts no service. */
import { execFileSync } from 'node:child_process';
import { chownSync, existsSync, statSync } from 'node:fs';
import { err, ok, type Result } from '../../base/result.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { makeFolder } from '../../supervisor/make-folder.ts';

/**
 * Creates the folder if it is missing. `writer` is the user who must be able to create files in it, or null if the init system does that as
 * root. The error is the shell command that is still needed and that this user may not or cannot carry out.
 */
export function makeLogFolder(folder: string, writer: string | null): Result<void, string> {
  const path = shellWord(folder);
  const give = `chown ${writer} ${path}`;
  const isNew = !existsSync(folder);
  try {
    makeFolder(folder);
  } catch {
    return err(`mkdir -p ${path}${writer === null ? '' : ` && ${give}`}`);
  }
  if (writer === null) return ok(undefined);
  const userId = idOf(writer);
  // A folder that was there, such as /var/log, may belong to others for a reason.
  if (isNew && userId !== null) tryToGive(folder, userId);
  const { uid, mode } = statSync(folder);
  const isForOthers = !isNew && (mode & 0o022) !== 0; // its group may be the right one
  return uid === userId || isForOthers ? ok(undefined) : err(give);
}

/** Returns null if this machine has no such user. */
function idOf(user: string): number | null {
  try {
    return Number(execFileSync('id', ['-u', user], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] }));
  } catch {
    return null;
  }
}

function tryToGive(folder: string, userId: number): void {
  try {
    chownSync(folder, userId, -1);
  } catch {
    // Only root may do this.
  }
}
