/** Says what becomes of the data of a container. Pure. */
import type { ContainerTraits } from '../participant.ts';

/** Whether the container starts without its files after each exit, as far as its mounts tell. */
export function isEmptiedAtExit({ isAutoRemoved, hasAnonymousVolume, volumes, folders }: ContainerTraits): boolean {
  return isAutoRemoved && (hasAnonymousVolume || volumes.length + folders.length === 0);
}

export const keepDataAdvice = 'to keep the data, mount a folder below $CLUSTERCTL_STATE_DIR at its path';
