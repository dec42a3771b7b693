import { join } from 'node:path';
import { namesIn } from '../../../../supervisor/small-files.ts';

/** Returns where the project of a framework may be: in the working folder of a process, or directly below it. */
export function projectRoots(workingFolders: readonly string[]): readonly string[] {
  return [...new Set(workingFolders)].flatMap((folder) => [
    folder,
    ...namesIn(folder).map((name) => join(folder, name)),
  ]);
}

/** Returns the name of the Compose file in a folder, if it has one. */
export function composeFileIn(folder: string): string | undefined {
  return namesIn(folder)
    .sort()
    .find((name) => /^(?:docker-)?compose\.ya?ml$/.test(name));
}
