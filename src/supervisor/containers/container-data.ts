/** Says what becomes of the data of a container. Pure. */
import type { ContainerTraits } from '../participant.ts';
import type { Container } from './container.ts';

/** The loss of a container's files that an exit causes, or may cause. */
export interface FileLoss {
  readonly text: string;
  /** False for as long as the loss depends on what the entry starts next. */
  isCertain(): boolean;
}

/** Whether the container starts without its files after each exit, as far as its mounts tell. */
export function isEmptiedAtExit(container: ContainerTraits): boolean {
  return container.hasDataInTmpfs || (container.isAutoRemoved && hasOwnStorage(container));
}

/** Whether the container may keep its data where another container does not find it. */
export function hasOwnStorage({ hasAnonymousVolume, volumes, folders }: ContainerTraits): boolean {
  return hasAnonymousVolume || volumes.length + folders.length === 0;
}

/** Whether `later` has another container in place of this one. Compose hands anonymous volumes on to a successor. */
export function isReplacedWithoutFiles(
  { id, image, anonymousVolumes }: Container,
  later: readonly Container[],
): boolean {
  const hasFiles = (other: Container) =>
    other.id === id ||
    anonymousVolumes.some((volume) => [...other.anonymousVolumes, ...other.volumes].includes(volume));
  return later.some((other) => other.image === image) && !later.some(hasFiles);
}

export const keepDataAdvice = 'to keep the data, mount a folder below $CLUSTERCTL_STATE_DIR at its path';
