// The member's pure folders (ARCHITECTURE.md), on which the simulator is measured.
import { readdirSync } from 'node:fs';
import { join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

const server = fileURLToPath(new URL('../src/server', import.meta.url));

export const pureFolders = ['apply', 'auth', 'cluster', 'concurrency', 'lease', 'mvcc', 'raft', 'watch'];

/** Returns the paths of the files in some of these folders, from the root of the project, in order. */
export function pureSources(folders) {
  const unknown = folders.filter((folder) => !pureFolders.includes(folder));
  if (unknown.length > 0) throw new Error(`the pure folders are ${pureFolders.join(', ')}, not ${unknown.join(', ')}`);
  return folders
    .flatMap((folder) =>
      readdirSync(join(server, folder), { recursive: true }).map(
        (file) => `src/server/${folder}/${file.split(sep).join('/')}`,
      ),
    )
    .filter((path) => path.endsWith('.ts'))
    .sort();
}
