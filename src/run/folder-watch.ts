/**
 * Watches what git, cleaners and installers do to the folders of a run. The watch replaces the files that the run can write
 * again, says what is lost, and knows which processes cannot start.
 */
import { statSync } from 'node:fs';
import { listed } from '../base/english.ts';
import { movedPath } from '../base/paths.ts';
import { qualifier } from '../base/qualifier.ts';
import { err, ok, type Result } from '../base/result.ts';
import { tryOr } from '../base/try-or.ts';
import type { FolderMove } from '../supervisor/control/protocol.ts';
import { programWord } from '../supervisor/plan.ts';
import type { SupervisedProcess } from '../supervisor/process/process.ts';
import { renewShims } from '../supervisor/process/shims.ts';
import type { ProcessSpec } from '../supervisor/process/spec.ts';
import { namesIn } from '../supervisor/small-files.ts';
import { DataFolders } from './data-folders.ts';
import type { Etcds } from './etcds.ts';
import type { Report } from './report.ts';
import type { StateFolder } from './state-folder.ts';
import { WorkingFolder } from './working-folder.ts';

export interface WatchedFolders {
  readonly stateFolder: StateFolder;
  readonly etcds: Pick<Etcds, 'restore'>;
  /** A test does not follow its working folder: its state folder names the test, and the library's caller may be anywhere. */
  readonly isTest: boolean;
  processes(): readonly SupervisedProcess[];
  readonly report: Report;
}

/** The disappearance of the state folder. */
interface Loss {
  /** The folder that has disappeared, which may only have been moved away. Null if the folder has stayed, without its files. */
  readonly folderId: string | null;
  /** The number of the instance of each process that was running. */
  readonly starts: ReadonlyMap<SupervisedProcess, number>;
}

export class FolderWatch {
  readonly #run: WatchedFolders;
  readonly #workingFolder: WorkingFolder | null;
  readonly #dataFolders = new DataFolders();
  /** The state folder, if the folder had data at the last check. */
  #filledFolderId: string | null = null;
  #loss: Loss | null = null;
  #wasIncomplete = false;
  #reported: string | null = null;

  constructor(run: WatchedFolders) {
    this.#run = run;
    this.#workingFolder = run.isTest ? null : new WorkingFolder();
  }

  get move(): FolderMove | undefined {
    return this.#workingFolder?.move;
  }

  /** Returns where a path from the start of the run is now. */
  currentPath(path: string): string {
    return movedPath(path, this.move);
  }

  /** Call this about once a second. */
  poll(): void {
    renewShims();
    for (const { containers } of this.#run.processes()) containers.renewSockets();
    const isIncomplete = this.check() && this.#run.stateFolder.isIncomplete;
    // The folder may be in the middle of its deletion, which a new file would make fail.
    if (isIncomplete && this.#wasIncomplete) this.#run.stateFolder.restore();
    this.#wasIncomplete = isIncomplete;
  }

  /** Reports a new loss. Call this also when a process has become ready. Returns false if the working folder has moved or is gone. */
  check(): boolean {
    const problem = this.#workingFolder?.problem ?? null;
    if (problem !== null && problem !== this.#reported) this.#run.report(qualifier('lost-folder', problem));
    this.#reported = problem;
    // Another checkout may have the old paths by now.
    if (problem !== null) return false;
    this.#checkStateFolder();
    this.#dataFolders.check(this.#run.processes());
    return true;
  }

  /** Returns what the user has to know about the folders now, or null. Call this for a request, which may need the certificates. */
  warning(): string | null {
    if (!this.check()) return this.#reported;
    if (this.#run.stateFolder.isIncomplete) this.#run.stateFolder.restore();
    return this.#lossText();
  }

  /** Fails if the run must not touch its paths. Otherwise creates the state folder, for the notes of a fault or of `scale`. */
  prepareChange(): Result<void, string> {
    if (!this.check()) return err(this.#reported ?? '');
    if (this.#loss !== null) this.#run.stateFolder.restore();
    return ok(undefined);
  }

  /** Returns why the process cannot start now, or null. */
  startProblem({ name, command, inProcess }: ProcessSpec): string | null {
    const problem = this.#workingFolder?.problem ?? null;
    if (problem !== null || inProcess !== undefined) return problem;
    const missing = this.#run.etcds.restore(name);
    return programWord(command) === 'etcd' ? missing : null;
  }

  /** Returns why a request must not restart these processes, or null. The processes would not come back, or not with their data. */
  restartProblem(processes: readonly SupervisedProcess[]): string | null {
    if (!this.check()) return this.#reported;
    const affected = this.#affected();
    for (const process of processes) {
      const { spec } = process;
      const problem =
        spec.generated !== null && affected.includes(process) ? this.#lossText() : this.startProblem(spec);
      if (problem !== null) return `${spec.name} is not ${process.isDown ? 'started' : 'restarted'}: ${problem}`;
    }
    return null;
  }

  #checkStateFolder(): void {
    const { stateFolder, report } = this.#run;
    const folderId = folderIdOf(stateFolder.path);
    const isGone = folderId === null || stateFolder.clusters.isFileMissing;
    if (!isGone && folderId === this.#loss?.folderId) this.#loss = null;
    if (isGone && this.#filledFolderId !== null) {
      const running = this.#run.processes().filter(({ state }) => state.type === 'running');
      const starts = new Map(running.map((process) => [process, process.starts]));
      this.#loss = { folderId: folderId === this.#filledFolderId ? null : this.#filledFolderId, starts };
      const text = this.#lossText();
      if (text !== null) report(qualifier('lost-folder', text));
    }
    const hasData = !isGone && namesIn(stateFolder.path).some((name) => name !== '.gitignore');
    this.#filledFolderId = hasData ? folderId : null;
    stateFolder.rememberCertificates();
  }

  /** Returns the processes that have been running since the state folder disappeared. */
  #affected(): readonly SupervisedProcess[] {
    const starts = [...(this.#loss?.starts ?? [])];
    return starts.flatMap(([process, count]) =>
      process.state.type === 'running' && process.starts === count ? process : [],
    );
  }

  #lossText(): string | null {
    const affected = this.#affected();
    if (affected.length === 0) return null;
    const lost = `the state folder ${this.#run.stateFolder.path} has disappeared`;
    const members = affected.flatMap(({ spec }) => (spec.generated === null ? [] : spec.name));
    if (members.length === 0)
      return `${lost}, with all data in it: save what the running processes still have, then stop the run and start it again`;
    return (
      `${lost}, so the data of ${listed(members, 'and')} is lost at the next stop or restart. ` +
      'To keep it, run clusterctl etcdctl snapshot save FILE. Then stop the run, and start it with --fresh --snapshot FILE'
    );
  }
}

/** Returns null if there is no such folder. The system may give a new folder the inode of a deleted folder. */
function folderIdOf(folder: string): string | null {
  return tryOr(() => {
    const { ino, birthtimeNs } = statSync(folder, { bigint: true });
    return `${ino} ${birthtimeNs}`;
  }, null);
}
