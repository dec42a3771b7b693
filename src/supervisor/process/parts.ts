/** Finds all processes that a running instance consists of, so that a fault can hit the whole of it. */

import type { EnvironmentTable, ProcessStatus } from '../../base/system/api.ts';
import { withDescendants } from '../../base/system/process-tree.ts';
import { system } from '../../base/system/system.ts';
import { carriersOf, type Instance } from './scan.ts';

export interface RunningInstance extends Instance {
  /** Its daemon, and what has belonged to it earlier. */
  readonly known: readonly number[];
  /** The group of its launcher, which adopts its orphans but is no part of it. Null if it has none. */
  readonly launcherId: number | null;
}

/** Returns the members of its group, its orphans, and all their descendants, in whichever session. */
export function partsOf(instance: RunningInstance, table: EnvironmentTable): Map<number, ProcessStatus> {
  const { groupId, launcherId, known } = instance;
  const all = new Map<number, ProcessStatus>();
  const children = new Map<number, number[]>();
  // The process in a pid file may be older than the supervisor.
  for (const pid of table.ids(known)) {
    const status = pid === process.pid ? null : table.status(pid);
    if (status === null || status.groupId === 0) continue; // the kernel's threads have no group
    all.set(pid, status);
    if (!children.has(status.parentId)) children.set(status.parentId, []);
    children.get(status.parentId)?.push(pid);
  }
  const tree = { children: (pid: number) => children.get(pid) ?? [] };
  // Ready checks carry the tag too. Unlike orphans they are below the supervisor, unless that is the first process of a container.
  const ours = new Set(withDescendants(process.pid === 1 ? [] : [process.pid], tree));
  const orphans = carriersOf(instance, { ...table, ids: () => [...all.keys()].filter((pid) => !ours.has(pid)) });
  const groups = new Set([groupId, launcherId, ...known]);
  const members = [...all].flatMap(([pid, status]) => (groups.has(status.groupId) ? pid : []));
  const parts = new Set(withDescendants([...members, ...known, ...orphans], tree));
  return new Map([...all].filter(([pid, status]) => parts.has(pid) && status.groupId !== launcherId));
}

/** Returns a table that reads nothing before it is used, and nothing twice, so that several searches can share it. */
export function sharedTable(): EnvironmentTable {
  const table = remembered<void, EnvironmentTable>(() => system.environmentsNow());
  const listings = new Map<string | undefined, readonly number[]>();
  return {
    ids(since) {
      return listings.getOrInsertComputed(since?.join(), () => table().ids(since));
    },
    status: remembered((pid: number) => table().status(pid)),
    environment: remembered((pid: number) => table().environment(pid)),
  };
}

function remembered<Key, Value>(read: (key: Key) => Value): (key: Key) => Value {
  const known = new Map<Key, { readonly value: Value }>();
  return (key) => {
    const entry = known.getOrInsertComputed(key, () => ({ value: read(key) }));
    return entry.value;
  };
}
