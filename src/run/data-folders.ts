/** Notices that the data folder of a running etcd member has disappeared. The member goes on with its open files. */
import { existsSync } from 'node:fs';
import type { SupervisedProcess } from '../supervisor/process/process.ts';

export class DataFolders {
  /** For each member, the instance whose folder has been seen. */
  readonly #seen = new WeakMap<SupervisedProcess, number>();

  /** Writes a note into the log of each member that has lost its folder since the last call. */
  check(processes: readonly SupervisedProcess[]): void {
    for (const process of processes) {
      const { spec, state, starts } = process;
      const folder = spec.endpoint === null ? undefined : (spec.generated?.dataDir ?? spec.data?.path);
      if (folder === undefined || state.type !== 'running' || !process.settled) continue;
      if (existsSync(folder)) this.#seen.set(process, starts);
      else if (this.#seen.get(process) === starts && this.#seen.delete(process))
        process.note(
          `its data folder ${folder} has disappeared, so it loses its data when it exits: ` +
            `clusterctl fault replace ${spec.name} copies them from the other members, and etcdctl snapshot save keeps them`,
        );
    }
  }
}
