/**
 * Watches what git, cleaners and installers do to the folders of a run. The watch replaces the files that the run can write
 * again, says what is lost, and knows which processes cannot start.
 */
import { closeSync, existsSync, openSync, statSync } from 'node:fs';
import { qualifier } from '../../base/notices/qualifier.ts';
import { movedPath } from '../../base/paths.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { listed } from '../../base/text/english.ts';
import { tryOr } from '../../base/try-or.ts';
import type { FolderMove } from '../../supervisor/control/protocol.ts';
import { programWord } from '../../supervisor/plan.ts';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';
import { renewShims } from '../../supervisor/process/shims.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import { namesIn } from '../../supervisor/small-files.ts';
import type { Etcds } from '../etcd/etcds.ts';
import type { Report } from '../report.ts';
import type { StateFolder } from '../state/state-folder.ts';
import { DataFolders } from './data-folders.ts';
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
  /** By id: a descriptor of each state folder that had data. While it is open, no new folder gets the same inode. */
  readonly #descriptors = new Map<string, number | null>();
  #loss: Loss | null = null;
  #wasIncomplete = false;
  #isClosed = false;
  #reported: string | null = null;

  constructor(run: WatchedFolders) {
    this.#run = run;
    this.#workingFolder = run.isTest ? null : new WorkingFolder();
  }

  get move(): FolderMove | undefined {
    return this.#workingFolder?.move;
  }

  /** The state folder that the processes still use, although the run has moved. Null unless the run has. */
  get formerStateFolder(): string | null {
    const { path } = this.#run.stateFolder;
    return this.#workingFolder?.problem == null || this.currentPath(path) === path ? null : path;
  }

  close(): void {
    for (const descriptor of this.#descriptors.values()) if (descriptor !== null) closeSync(descriptor);
    this.#descriptors.clear();
    this.#isClosed = true;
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
    if (problem !== null) {
      this.#killMembersInOtherCheckout();
      return false;
    }
    this.#checkStateFolder();
    this.#dataFolders.check(this.#run.processes());
    return true;
  }

  /** Returns what the user has to know about the folders now, or null. Call this for a request, which may need the certificates. */
  warning(): string | null {
    if (!this.check()) return this.#reported;
    if (this.#run.stateFolder.isIncomplete) this.#run.stateFolder.restore();
    return this.knownLoss;
  }

  /** The same as of the last check, without touching a file. */
  get knownLoss(): string | null {
    return this.#reported ?? this.#lossText() ?? this.#dataFolders.warning(this.#run.processes());
  }

  /** Fails if the run must not touch its paths, or if a member could not come back. Otherwise creates the state folder, for the notes of a fault or of `scale`. */
  prepareChange(): Result<void, string> {
    if (!this.check()) return err(this.#reported ?? '');
    const [missing] = this.#run.processes().flatMap(({ spec }) => this.startProblem(spec) ?? []);
    if (missing !== undefined) return err(missing);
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

  /**
   * A member opens new files by their old paths, also when it stops. So the member would overwrite the data of a
   * checkout that has taken the old path. A kill loses no acknowledged write.
   */
  #killMembersInOtherCheckout(): void {
    for (const process of this.#run.processes()) {
      const dataDir = process.spec.generated?.dataDir;
      if (dataDir === undefined || process.isDown || this.currentPath(dataDir) === dataDir) continue;
      if (!existsSync(dataDir)) continue;
      process.note(`killed, because its data folder has moved, and ${dataDir} now has the data of another checkout`);
      process.kill();
    }
  }

  #checkStateFolder(): void {
    const { stateFolder, report } = this.#run;
    const folderId = folderIdOf(stateFolder.path);
    const isGone = folderId === null || stateFolder.clusters.isFileMissing;
    const returnedId = !isGone && folderId === this.#loss?.folderId ? folderId : undefined;
    if (returnedId !== undefined) this.#loss = null;
    // `git stash -a; git stash pop` may replace the folder between two checks.
    if (this.#filledFolderId !== null && (isGone || folderId !== this.#filledFolderId) && folderId !== returnedId) {
      const running = this.#run.processes().filter(({ state }) => state.type === 'running');
      const starts = new Map(running.map((process) => [process, process.starts]));
      this.#loss = { folderId: folderId === this.#filledFolderId ? null : this.#filledFolderId, starts };
      const text = this.#lossText();
      if (text !== null) report(qualifier('lost-folder', text));
    }
    const hasData = !isGone && namesIn(stateFolder.path).some((name) => name !== '.gitignore');
    this.#filledFolderId = hasData ? folderId : null;
    if (folderId !== null && hasData && !this.#isClosed && !this.#descriptors.has(folderId))
      this.#descriptors.set(
        folderId,
        tryOr(() => openSync(stateFolder.path, 'r'), null),
      );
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
      'To keep it, run clusterctl etcdctl snapshot save FILE. Then stop the run, and add --fresh --snapshot FILE to its next start'
    );
  }
}

/** Returns null if there is no such folder. */
function folderIdOf(folder: string): string | null {
  return tryOr(() => {
    const { dev, ino } = statSync(folder, { bigint: true });
    return `${dev} ${ino}`;
  }, null);
}
