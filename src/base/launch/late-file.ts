/** Loads a file of the installation that only some runs need. The build writes the calls. `npm ci` may be replacing the file just then. */
import { messageOf } from '../thrown.ts';

/**
 * Returns the exports of `file`, which `load` requires. Throws an error for the user if the file is missing or
 * incomplete, and lets a later call try again. `cache` is `require.cache`.
 */
export function loadLateFile(file: string, load: () => object, cache: NodeJS.Dict<unknown> | undefined): object {
  try {
    const exported = load();
    if (Object.keys(exported).length > 0) return exported;
    delete cache?.[file];
    throw new Error('the file is empty');
  } catch (cause) {
    const isMissing =
      cause instanceof Error && 'code' in cause && /^(?:MODULE_NOT_FOUND|ENOENT)$/.test(`${cause.code}`);
    const reason = isMissing ? 'a file is missing' : messageOf(cause).split('\n')[0];
    throw new Error(
      `cannot load ${file} (${reason}): try again when the installation of clusterctl is complete, as after npm ci`,
      { cause },
    );
  }
}
