/** Notices that the data folder of a running etcd member has disappeared. The member goes on with its open files. */
import { existsSync } from 'node:fs';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';

export class DataFolders {
  /** For each member, the instance whose folder has been seen. */
  readonly #seen = new WeakMap<SupervisedProcess, number>();
  /** For each member, the instance that has lost its folder. */
  readonly #lost = new WeakMap<SupervisedProcess, { readonly starts: number; readonly text: string }>();

  /** Returns what the first running member that has lost its folder has been told, or null. */
  warning(processes: readonly SupervisedProcess[]): string | null {
    for (const process of processes) {
      const loss = this.#lost.get(process);
      if (loss?.starts === process.starts && process.state.type === 'running')
        return `${process.spec.name}: ${loss.text}`;
    }
    return null;
  }

  /** Writes a note into the log of each member that has lost its folder since the last call. */
  check(processes: readonly SupervisedProcess[]): void {
    for (const process of processes) {
      const { spec, state, starts } = process;
      const folder = spec.endpoint === null ? undefined : (spec.generated?.dataDir ?? spec.data?.path);
      if (folder === undefined || state.type !== 'running' || !process.settled) continue;
      if (existsSync(folder)) {
        this.#seen.set(process, starts);
        this.#lost.delete(process);
      } else if (this.#seen.get(process) === starts && this.#seen.delete(process)) {
        const text =
          `its data folder ${folder} has disappeared, so it loses its data when it exits: ` +
          `clusterctl fault replace ${spec.name} copies them from the other members, and etcdctl snapshot save keeps them`;
        this.#lost.set(process, { starts, text });
        process.note(text);
      }
    }
  }
}
