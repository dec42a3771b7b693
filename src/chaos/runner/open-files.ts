/** Finds the files outside its state folder that a run has open for writing. */
import { realpathSync, statSync } from 'node:fs';
import { groupBy } from '../../base/group-by.ts';
import { isWithin } from '../../base/paths.ts';
import { system } from '../../base/system/system.ts';
import { tryOr } from '../../base/try-or.ts';
import type { Run } from '../../run/run.ts';
import type { OpenFile } from '../topology.ts';

export function openFilesOf({ supervisor }: Run, stateDir: string): readonly OpenFile[] {
  const table = system.processes();
  const children = groupBy(table.ids(), (pid) => table.status(pid)?.parentId);
  const excluded = [tryOr(() => realpathSync(stateDir), stateDir), '/dev', '/proc', '/sys'];
  return supervisor.processes.flatMap((process) => {
    const { name, pid } = process.status(new Date());
    if (pid === null) return [];
    const tree = new Set([pid]);
    for (const parent of tree) for (const child of children.get(parent) ?? []) tree.add(child);
    return [...new Set(system.writableFiles([...tree]))]
      .filter((path) => !excluded.some((folder) => isWithin(folder, path)))
      .filter((path) => tryOr(() => statSync(path).isFile(), false))
      .map((path) => ({ process: name, path }));
  });
}
