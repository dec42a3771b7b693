/** What a search does about entries that run containers. Pure. */
import { resolve } from 'node:path';
import { isWithin } from '../../base/paths.ts';
import { listed } from '../../base/text/english.ts';
import { hostPath } from '../../supervisor/containers/container.ts';
import { isEmptiedAtExit, keepDataAdvice } from '../../supervisor/containers/container-data.ts';
import { hasContainers } from '../../supervisor/participant.ts';
import { type ContainerData, groupsOf, type ReportedTopology } from '../topology.ts';

/** Returns the user's data in containers. `notData` may name an entry, a container, a volume, or a path from `cwd`. */
export function sharedContainerData(
  { containerData = [], participants }: ReportedTopology,
  notData: readonly string[],
  cwd: string,
): readonly ContainerData[] {
  const isListed = ({ process, type, name }: ContainerData) => {
    const entry = participants.find((participant) => participant.name === process)?.entry;
    return notData.some(
      (item) =>
        [process, entry, name].includes(item) ||
        (type === 'folder' && [item, hostPath(item)].some((path) => isWithin(resolve(cwd, path), name))),
    );
  };
  return containerData.filter((data) => !isListed(data));
}

/** Returns the groups whose containers may lose their files at a kill. */
export function emptiedGroups({ participants }: ReportedTopology): readonly string[] {
  return groupsOf(
    participants.filter(({ process }) => process?.containers?.some((one) => one.isRunning && isEmptiedAtExit(one))),
  );
}

/** Returns a paragraph for each way in which containers limit the search. */
export function containerGaps(topology: ReportedTopology): readonly string[] {
  const contained = groupsOf(topology.participants.filter(hasContainers));
  const emptied = emptiedGroups(topology);
  const gaps: string[] = [];
  if (contained.length > 0)
    gaps.push(
      `what the containers of ${listed(contained, 'and')} call gets no faults: only connections from processes to published ports do`,
    );
  if (emptied.length > 0)
    gaps.push(
      `--rm or a tmpfs empties ${listed(emptied, 'and')} at each kill, stop and restart, so a failure after such a loss is not a finding: ${keepDataAdvice}`,
    );
  return gaps;
}
