/** What the containers of a run mean for data: which of it is the user's, and which failures a loss of it excuses. */
import { isWithin } from '../../../base/paths.ts';
import { isExclusive } from '../../../run/isolation/files/containers/container-check.ts';
import type { Run } from '../../../run/run.ts';
import type { Mount } from '../../../supervisor/containers/container.ts';
import { realPath } from '../../../supervisor/control/path.ts';
import type { Outcome } from '../../result/result.ts';
import type { ContainerData } from '../../topology.ts';

/** Resolves to the containers, volumes and folders that outlive the run, and to which its containers can write. */
export async function containerDataOf(
  { supervisor, options }: Run,
  stateDir: string,
): Promise<readonly ContainerData[]> {
  await Promise.all(supervisor.processes.map(({ containers }) => containers.untilStarted()));
  return supervisor.processes.flatMap(({ spec: { name: process, shareData }, containers }) => {
    const mounted = (type: Mount['type'], name: string): ContainerData => {
      const mayShare = shareData === true || !isExclusive({ type, name, isWritable: true }, options.procfile);
      return { process, type, name, ...(!mayShare && { isExclusive: true }) };
    };
    return containers.known.flatMap(
      ({ name, isAutoRemoved, volumes, anonymousVolumes, folders }): readonly ContainerData[] => [
        ...(isAutoRemoved
          ? []
          : [
              {
                process,
                type: 'container',
                name,
                ...(anonymousVolumes.length > 0 && { hasVolumes: true as const }),
              } as const,
            ]),
        ...volumes.map((volume) => mounted('volume', volume)),
        ...folders
          .filter((folder) => !isWithin(realPath(stateDir), realPath(folder)))
          .map((folder) => mounted('folder', folder)),
      ],
    );
  });
}

/** A failure says nothing about the application once a fault has removed the files of a container. */
export function excusedByLoss<T extends { readonly outcome: Outcome; readonly detail: string }>(
  failure: T,
  loss: string,
): T {
  return {
    ...failure,
    outcome: 'inconclusive',
    detail: `${failure.detail}; this may not be the application's fault: ${loss}`,
  };
}
