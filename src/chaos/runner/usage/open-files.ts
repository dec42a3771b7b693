/** Finds the files outside its state folder that a run has open for writing. */
import { realpathSync, statSync } from 'node:fs';
import { isWithin } from '../../../base/paths.ts';
import { system } from '../../../base/system/system.ts';
import { tryOr } from '../../../base/try-or.ts';
import type { Run } from '../../../run/run.ts';
import { sharedTable } from '../../../supervisor/process/parts.ts';
import type { OpenFile } from '../../topology.ts';

export function openFilesOf({ supervisor }: Run, stateDir: string): readonly OpenFile[] {
  const table = sharedTable();
  const excluded = [tryOr(() => realpathSync(stateDir), stateDir), '/dev', '/proc', '/sys'];
  return supervisor.processes.flatMap(({ spec: { name }, group, isDown }) => {
    const pids = isDown ? [] : (group?.findParts(table) ?? []);
    return [...new Set(system.writableFiles(pids))]
      .filter((path) => !excluded.some((folder) => isWithin(folder, path)))
      .filter((path) => tryOr(() => statSync(path).isFile(), false))
      .map((path) => ({ process: name, path }));
  });
}
