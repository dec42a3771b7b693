/** Finds the members of declared clusters that have a UDP socket. The relay does not see their datagrams. */
import { system } from '../../../base/system/system.ts';
import type { Run } from '../../../run/run.ts';
import { sharedTable } from '../../../supervisor/process/parts.ts';

export function udpUsersOf({ supervisor }: Run): readonly string[] {
  const table = sharedTable();
  return supervisor.processes.flatMap(({ spec, group, isDown }) => {
    if (isDown || spec.participant.declared === undefined) return [];
    const pids = group?.findParts(table) ?? [];
    return pids.length > 0 && system.udpUsers(pids).length > 0 ? spec.name : [];
  });
}
