/** Finds the links of a run on which the relay sees no calls. */

import { sqliteFiles } from '../../../faults/disk/sqlite-files.ts';
import type { Bypass } from '../../../faults/links/bypasses.ts';
import { groupOf } from '../../../supervisor/participant.ts';
import { sharedTable } from '../../../supervisor/process/parts.ts';
import type { ActionContext } from './action.ts';

/** Names both ends by their entry or cluster, as calls are named. Leaves out the links within one. */
export async function bypassesOf({
  relay,
  supervisor,
  participants,
}: ActionContext['run']): Promise<readonly Bypass[]> {
  const groups = new Map(participants.map((participant) => [participant.name, groupOf(participant)]));
  return ((await relay?.bypasses(processesOf(supervisor))) ?? [])
    .map(({ caller, server, text }) => ({
      caller: groups.get(caller) ?? caller,
      server: groups.get(server) ?? server,
      text,
    }))
    .filter(({ caller, server }) => caller !== server);
}

export type DatabaseFiles = Awaited<ReturnType<typeof sqliteFiles>>;

/** Resolves to the databases that processes write without any call. */
export function databaseFilesOf({ supervisor }: ActionContext['run']): Promise<DatabaseFiles> {
  return sqliteFiles(processesOf(supervisor));
}

function processesOf({ processes }: ActionContext['run']['supervisor']) {
  const table = sharedTable();
  return processes.map(({ spec: { name }, group, isDown }) => {
    const pids = isDown ? [] : (group?.findParts(table) ?? []);
    return { name, pids: () => pids };
  });
}
