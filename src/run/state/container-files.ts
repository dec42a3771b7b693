/** Removes the files that containers have written into a temporary state folder. They may belong to another user. */
import { rmSync } from 'node:fs';
import { posix, relative } from 'node:path';
import { isWithin } from '../../base/paths.ts';
import { tryOr } from '../../base/try-or.ts';
import { realPath } from '../../supervisor/control/path.ts';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';

/** Where the state folder is mounted in the container that removes the files. */
const mountPoint = '/clusterctl-state';

/** Call this when the processes have ended. What this user cannot remove is removed by `rm` in the container's image. */
export async function removeContainerFiles(processes: readonly SupervisedProcess[], stateDir: string): Promise<void> {
  const root = realPath(stateDir);
  for (const { containers } of processes)
    for (const container of containers.known)
      for (const folder of container.folders.map(realPath).filter((path) => isWithin(root, path))) {
        const isRemoved = tryOr(() => {
          rmSync(folder, { recursive: true, force: true });
          return true;
        }, false);
        // The engine creates missing parents of a mount as root.
        const [top = ''] = relative(root, folder).split('/');
        if (!isRemoved)
          await containers.engine?.runAsRoot(
            container,
            ['rm', '-rf', posix.join(mountPoint, top)],
            `${root}:${mountPoint}`,
          );
      }
}
