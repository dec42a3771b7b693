/** Decides which folder of a process its disk faults hit. */
import { locateDataFolder } from '../faults/disk/folder.ts';
import { memberDataDir } from '../supervisor/etcd/cluster-state.ts';
import type { Spec } from '../supervisor/plan.ts';
import type { DataFolder } from '../supervisor/process/spec.ts';
import { stateDirOf } from './options.ts';
import type { RunPlan } from './plan.ts';
import { processSettings, settingPath } from './process-settings.ts';

/** Bundled members need none. One with its own Procfile line and the setting `data` is traced like any program. */
export function dataFolderOf(spec: Spec, { config, options }: RunPlan, isBundled: boolean): DataFolder | null {
  if (options.inProcess !== undefined) return null;
  const { all, port } = processSettings(spec, config, options);
  const stateDir = stateDirOf(options);
  // The run chooses where a generated member keeps its data.
  if (spec.cluster !== null) return isBundled ? null : locateDataFolder(memberDataDir(stateDir, spec.name), stateDir);
  return all.data === null ? null : locateDataFolder(settingPath(all.data, spec, port, options), stateDir);
}
