/**
 * Checks the folders and ports of a test's etcds. `start` records the folders of its etcds, and a test compares its own folders
 * with those records.
 *
 * A folder is learned at the earliest of three moments:
 * 1. Before anything starts, from the flags, variables and config file of an entry that runs etcd.
 * 2. In a test, when a script or a shell expression calls the `etcd` on its PATH (etcd-shim.ts).
 * 3. When any other member is ready, from the member's open files. etcd has then written to the folder, but no client has.
 */

import { isQualifier, type Notice } from '../../../../base/notices/notice.ts';
import { type Qualifier, qualifier } from '../../../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../../../base/result.ts';
import { messageOf } from '../../../../base/thrown.ts';
import { locateDataFolder } from '../../../../faults/disk/folder.ts';
import { realPath } from '../../../../supervisor/control/path.ts';
import { proxyAddress, runsEtcdMember } from '../../../../supervisor/etcd/endpoint.ts';
import type { SupervisedProcess } from '../../../../supervisor/process/process.ts';
import type { ProcessSpec } from '../../../../supervisor/process/spec.ts';
import type { EtcdCall } from '../../../etcd/process-endpoint.ts';
import { type RunOptions, stateDirOf } from '../../../options.ts';
import { ciRemedy, sharesAllData, sharesData } from '../../policy/consent.ts';
import type { DataRecords } from '../data-records.ts';
import { isCreatedSince } from '../databases.ts';
import { consentAdvice, type EtcdFolder, folderNotice } from '../rules.ts';
import { configuredFolders, dataIn, isLiteralEtcd, openFolders, showsEtcdFolder } from './etcd-folders.ts';
import { etcdShimEnv, respondToShims } from './etcd-shim.ts';
import { busyListenPorts, busyProxyPort, liveEndpointProblem } from './live-etcd.ts';

const shimPollMs = 100;
/** How long after its readiness a member's files are looked for. A ready check of the user's may pass before etcd runs. */
const observationMs = 10_000;
const observationIntervalMs = 1_000;
/** With these arguments etcd opens no folder. */
const helpFlag = /\s--?(?:version|h|help)(?:\s|$)/;

export interface FolderEvents {
  /** Gets the reason if a process that has already started turns out to use what is not the test's. */
  onRefused(reason: string): void;
  reportOnce(item: Qualifier): void;
  /** Whether a blocker has ended the test, so that no further etcd may open its folder. */
  isRefused(): boolean;
  /** Resolves to whether a server outside the test listens on etcdctl's default port. */
  isDefaultPortTaken(): Promise<boolean>;
}

export class FolderCheck {
  readonly #options: RunOptions;
  readonly #requestFolder: string | null;
  readonly #events: FolderEvents;
  readonly #records: DataRecords;
  readonly #startMs = Date.now();
  readonly #specs = new Map<string, ProcessSpec>();
  /** The processes whose folders are known exactly, or are no longer looked for. */
  readonly #settled = new Set<string>();
  /** The folders that the test may use. A member that restarts finds its own data there. */
  readonly #accepted = new Set<string>();
  /** When the open files of a process were first and last listed. */
  readonly #observations = new Map<string, { readonly firstMs: number; readonly lastMs: number }>();
  #shimTimer: NodeJS.Timeout | undefined;
  #isClosed = false;
  /** Data that a process of this run has created, as by copying a fixture, is the test's own. */
  readonly #hasOldData = (folder: EtcdFolder): boolean => hasDataSince(folder, this.#startMs);

  /** `requestFolder` is a private folder of the run. Without that folder, calls of etcd are not observed. */
  constructor(options: RunOptions, requestFolder: string | null, records: DataRecords, events: FolderEvents) {
    this.#options = options;
    this.#requestFolder = requestFolder;
    this.#events = events;
    this.#records = records;
  }

  /** Resolves to the process as it may start, or to the refusal. `isNew` is false if the run has the process already. */
  async admit(spec: ProcessSpec, isNew: boolean): Promise<Result<ProcessSpec, string>> {
    const { name, command } = spec;
    const { isIsolated } = this.#options;
    this.#specs.set(name, spec);

    const portProblems = isIsolated && isNew ? await portProblemsOf(spec) : [];
    if (portProblems.length > 0) return err(portProblems.map((problem) => `${name}: ${problem}`).join('\n'));

    // A process without autostart may never run, so its folders count only once the process runs.
    const isEtcd = (runsEtcdMember(command) || showsEtcdFolder(command)) && spec.isManual !== true;
    const refusal = isEtcd ? this.#use(spec, spec.cwd, await configuredFolders(spec), hasData) : null;
    if (refusal !== null) return err(refusal);

    const isExact = spec.inProcess !== undefined || (isEtcd && isLiteralEtcd(command));
    if (isExact) this.#settle(spec);
    return ok(isExact || !isIsolated ? spec : this.#withShim(spec));
  }

  /** Call this whenever a process may have become ready, and about once a second. */
  observe(processes: readonly SupervisedProcess[]): void {
    for (const process of processes) {
      const { spec, ready } = process;
      if (spec.endpoint !== null && ready && !this.#settled.has(spec.name)) this.#observeFiles(process);
    }
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#shimTimer);
  }

  #observeFiles(process: SupervisedProcess): void {
    const { spec } = process;
    const nowMs = Date.now();
    const { firstMs, lastMs } = this.#observations.get(spec.name) ?? { firstMs: nowMs, lastMs: 0 };
    if (nowMs - lastMs < observationIntervalMs) return;
    this.#observations.set(spec.name, { firstMs, lastMs: nowMs });

    const folders = openFolders(process);
    if (folders.length > 0) {
      const refusal = this.#use(spec, spec.cwd, folders, this.#hasOldData);
      this.#settle(spec);
      if (refusal !== null) this.#events.onRefused(`${refusal}\n  The folder was not known until etcd had opened it.`);
      return;
    }

    if (spec.ready.type === 'etcd' || nowMs - firstMs > observationMs) this.#settled.add(spec.name);
    if (
      this.#options.isIsolated &&
      !sharesData(spec) &&
      spec.data?.isInStateDir !== true &&
      !this.#hasOwnContainers(process)
    )
      this.#events.reportOnce(
        qualifier(
          'unseen-data',
          `${spec.entry}: cannot see where its etcd keeps its data, so the test may share it with clusterctl start: ` +
            `if tests may change that data, ${consentAdvice(spec.entry)}, or ${ciRemedy}`,
        ),
      );
  }

  /** Whether the process runs containers that can write to nothing outside the state folder. */
  #hasOwnContainers({ containers: { running } }: SupervisedProcess): boolean {
    const isOwn = (folder: string): boolean => locateDataFolder(folder, stateDirOf(this.#options)).isInStateDir;
    return running.length > 0 && running.every(({ volumes, folders }) => volumes.length === 0 && folders.every(isOwn));
  }

  #withShim(spec: ProcessSpec): ProcessSpec {
    const folder = this.#requestFolder;
    if (folder === null) return spec;
    if (this.#shimTimer === undefined) this.#pollShims(folder);
    return { ...spec, env: { ...spec.env, ...etcdShimEnv(folder, spec.name, spec.env['PATH'] ?? '') } };
  }

  #pollShims(folder: string): void {
    if (this.#isClosed) return;
    this.#shimTimer = setTimeout(() => {
      respondToShims(folder, (name, call) => this.#acceptsCall(name, call)).then(
        () => this.#pollShims(folder),
        (error: unknown) => this.#events.onRefused(`cannot check the folders of an etcd: ${messageOf(error)}`),
      );
    }, shimPollMs).unref();
  }

  async #acceptsCall(name: string, call: EtcdCall): Promise<boolean> {
    const spec = this.#specs.get(name);
    if (spec === undefined || !runsEtcdMember(call.command) || helpFlag.test(call.command)) return true;

    const hasNoMember = this.#specs.values().every(({ endpoint }) => endpoint === null);
    if (hasNoMember && !sharesAllData() && (await this.#events.isDefaultPortTaken()))
      this.#events.reportOnce(
        qualifier(
          'stray-etcdctl',
          `${spec.entry} runs an etcd that the test does not know as a member, so etcdctl would reach the server on port 2379: ` +
            `give its client URL as processes: { ${spec.entry}: { etcd: { endpoint: URL } } } in clusterctl.yaml`,
        ),
      );

    // At a restart, the previous instance may still hold the ports.
    const [busy] = this.#settled.has(name) ? [] : await busyListenPorts(call);
    const folders = await configuredFolders(call);
    const refusal = busy === undefined ? this.#use(spec, call.cwd, folders, this.#hasOldData) : `${name}: ${busy}`;
    this.#settle(spec);
    if (refusal !== null) this.#events.onRefused(refusal);
    return refusal === null && !this.#events.isRefused();
  }

  /** Records the folders of `start`, or judges the folders of a test. Returns the refusal, if any. */
  #use(
    spec: ProcessSpec,
    cwd: string,
    folders: readonly EtcdFolder[],
    hadData: (folder: EtcdFolder) => boolean,
  ): string | null {
    const refusals: string[] = [];
    for (const folder of folders) {
      // The list of known clusters has the data folders of generated members.
      if (this.#accepted.has(folder.path) || (spec.generated !== null && folder.flag === 'data-dir')) continue;
      if (!this.#options.isIsolated) {
        this.#records.setUsedByStart(folder.path);
        continue;
      }

      const notice = this.#judge(spec, cwd, folder, hadData(folder));
      if (notice !== null && !isQualifier(notice)) {
        refusals.push(notice);
        continue;
      }
      if (notice !== null) this.#events.reportOnce(notice);
      this.#accepted.add(folder.path);
    }
    return refusals.length === 0 ? null : refusals.join('\n');
  }

  #judge(spec: ProcessSpec, cwd: string, folder: EtcdFolder, hadData: boolean): Notice | null {
    if (sharesData(spec) || locateDataFolder(folder.path, stateDirOf(this.#options)).isInStateDir) return null;
    const owner = hadData ? this.#records.ownerOf(folder.path, spec.name) : null;
    const refusal = folderNotice({ ...folder, entry: spec.entry, cwd: realPath(cwd), owner });
    if (refusal === null) this.#records.claim(folder.path);
    return refusal;
  }

  #settle({ name, generated }: ProcessSpec): void {
    this.#settled.add(name);
    if (!this.#options.isIsolated && generated === null) this.#records.setComplete(name);
  }
}

async function portProblemsOf(spec: ProcessSpec): Promise<readonly string[]> {
  const proxy = spec.isManual === true ? null : proxyAddress(spec.command, spec.env);
  if (proxy !== null) return busyProxyPort(proxy);
  if (spec.endpoint === null || spec.generated !== null) return [];
  const busy = runsEtcdMember(spec.command) ? await busyListenPorts(spec) : [];
  if (busy.length > 0) return busy;
  const live = await liveEndpointProblem(spec.endpoint);
  return live === null ? [] : [live];
}

function hasData(folder: EtcdFolder): boolean {
  return dataIn(folder).length > 0;
}

function hasDataSince(folder: EtcdFolder, timeMs: number): boolean {
  return dataIn(folder).some((path) => !isCreatedSince(path, timeMs));
}
