/**
 * Decides whether a test may start a container beside the containers that are running. Pure.
 *
 * Example: PostgreSQL's lock file does not hold between containers. A second server on the volume `pgdata` starts
 * without an error, and the two overwrite each other's WAL.
 */
import { isWithin } from '../../../../base/paths.ts';
import type { Container, ListedContainer, Mount } from '../../../../supervisor/containers/container.ts';
import { consentAdvice } from '../rules.ts';

export interface MountConflict {
  /** The mount of the test's container. */
  readonly mount: Mount;
  readonly other: ListedContainer;
}

/**
 * Returns the first writable mount of `own` that one of the `others` has too. Folders have no links, and are neither
 * sockets nor single files. A container that has a parent of `newFolder`, such as /tmp, keeps no data in that folder.
 */
export function mountConflict(
  own: readonly Mount[],
  others: readonly ListedContainer[],
  roots: readonly string[],
  newFolder: string | null,
): MountConflict | null {
  const counts = (mount: Mount): boolean => holdsData(mount, roots);
  for (const mount of own.filter((one) => one.isWritable && counts(one))) {
    const isAroundNew = ({ name }: Mount): boolean =>
      newFolder !== null && isWithin(newFolder, mount.name) && !isWithin(newFolder, name);
    const other = others.find(({ mounts }) =>
      mounts.some((one) => counts(one) && overlap(mount, one) && !isAroundNew(one)),
    );
    if (other !== undefined) return { mount, other };
  }
  return null;
}

/** A folder that is or contains one of the `roots` holds the project's sources. */
export function holdsData({ type, name }: Mount, roots: readonly string[]): boolean {
  return type === 'volume' || !roots.some((root) => isWithin(name, root));
}

/** A monitor or a backup may have a whole tree read-only, so a nested folder counts only between two writers. */
function overlap(own: Mount, other: Mount): boolean {
  if (own.type !== other.type) return false;
  if (own.name === other.name) return true;
  return (
    own.type === 'folder' && other.isWritable && (isWithin(own.name, other.name) || isWithin(other.name, own.name))
  );
}

export function mountRefusal(entry: string, { mount, other }: MountConflict): string {
  return [
    `${entry}: the running container ${other.name} has the ${mount.type} ${mount.name}, and a second container could corrupt its data`,
    '  Stop development first, mount it read-only with :ro, or mount a folder below $CLUSTERCTL_STATE_DIR in its place.',
    `  Only if it holds a cache or sources, ${consentAdvice(entry)}.`,
  ].join('\n');
}

/** `holder` says whose the container is, as the end of a sentence. */
export function takeoverRefusal(entry: string, container: string, holder: string): string {
  return [
    `${entry}: the test would take over the container ${container}, ${holder}`,
    '  Stop development first, or give the test its own container, as docker run --rm does with $PORT and $CLUSTERCTL_STATE_DIR.',
  ].join('\n');
}

export function dependencyRefusal(entry: string, container: Container, holder: string, isGuessed: boolean): string {
  const { name, published, composeService } = container;
  const [address] = published;
  const service = `services: { ${composeService?.split('/')[1] ?? name}: "${address?.host}:${address?.port}" }`;
  return [
    `${entry}: the test ${isGuessed ? 'may' : 'would'} depend on the container ${name}, ${holder}`,
    ...(isGuessed
      ? ["  docker compose config has not told the dependencies of the entry's call, as for a piped file."]
      : []),
    '  Stop development first, add --no-deps, or give the test a Compose project of its own with -p.',
    address === undefined
      ? '  To use that container on purpose, publish its port, and declare the address under services in clusterctl.yaml.'
      : `  To use that container on purpose, set ${service} in clusterctl.yaml.`,
  ].join('\n');
}

export function stopCommandRefusal(entry: string, verb: string, container: string, holder: string): string {
  return [
    `${entry}: its command would ${verb} the container ${container}, ${holder}`,
    "  Name only the test's own containers there, as in docker compose down SERVICE. Some of them may be left now.",
  ].join('\n');
}

export function handStartedRefusal(entry: string, container: string): string {
  return [
    `${entry}: the test would take over the container ${container}, which was running before it, and may kill, replace or stop it`,
    '  Stop the container first, or remove the entry and declare the container under services.',
    `  To let tests have the container and its data, ${consentAdvice(entry)}.`,
  ].join('\n');
}
