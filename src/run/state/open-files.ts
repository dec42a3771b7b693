/** Finds the files outside its state folder that a run has open for writing. */
import { realpathSync, statSync } from 'node:fs';
import { isWithin } from '../../base/paths.ts';
import { system } from '../../base/system/system.ts';
import { tryOr } from '../../base/try-or.ts';
import { sharedTable } from '../../supervisor/process/parts.ts';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';

export function openFilesOf(
  processes: readonly SupervisedProcess[],
  stateDir: string,
): readonly { readonly spec: ProcessSpec; readonly path: string }[] {
  const table = sharedTable();
  const excluded = [tryOr(() => realpathSync(stateDir), stateDir), '/dev', '/proc', '/sys'];
  return processes.flatMap(({ spec, group, isDown }) => {
    const pids = isDown ? [] : (group?.findParts(table) ?? []);
    return [...new Set(system.writableFiles(pids))]
      .filter((path) => !excluded.some((folder) => isWithin(folder, path)))
      .filter((path) => tryOr(() => statSync(path).isFile(), false))
      .map((path) => ({ spec, path }));
  });
}
