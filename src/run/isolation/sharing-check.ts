/**
 * The one check of what a test would share with development: what ran before a test is not the test's. The setting
 * `shareData` and CLUSTERCTL_SHARE_DATA are the consent. Every run has this check, so no entry point can leave the check out.
 *
 * | what                                  | is judged                          | in                    |
 * |---------------------------------------|------------------------------------|-----------------------|
 * | folders and ports of etcd             | before etcd opens them             | folder-check.ts       |
 * | other database files and folders      | as soon as they are known          | database-check.ts     |
 * | stop commands, ports of ready checks  | before the process starts          | development-copies.ts |
 * | containers and their volumes          | while the client's request is held | container-check.ts    |
 * | the removal of a volume               | while the client's request is held | volume-check.ts       |
 * | addresses that the test reaches       | while the test runs                | call-watch.ts         |
 */

import { isQualifier } from '../../base/notices/notice.ts';
import { endsTest, type Qualifier, qualifier } from '../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { answers } from '../../base/system/bind.ts';
import { messageOf } from '../../base/thrown.ts';
import type { ContainerRequest } from '../../supervisor/containers/owned-containers.ts';
import type { VolumeRequest } from '../../supervisor/containers/volume-request.ts';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import type { ServiceMonitor } from '../../supervisor/services/monitor.ts';
import { namesIn } from '../../supervisor/small-files.ts';
import { procfileLocation, type RunOptions, stateDirOf } from '../options.ts';
import type { Report } from '../report.ts';
import { ContainerCheck } from './files/containers/container-check.ts';
import { VolumeCheck } from './files/containers/volume-check.ts';
import { DataRecords } from './files/data-records.ts';
import { DatabaseCheck } from './files/database-check.ts';
import { FolderCheck } from './files/etcd/folder-check.ts';
import { defaultPortHint } from './files/rules.ts';
import { DevelopmentCopies } from './routing/development-copies.ts';
import { defaultPort, type EtcdctlFacts, ofLaterClusters } from './routing/run-addresses.ts';
import type { TestSurroundings } from './routing/test-env.ts';
import { askDevelopment, unknownHoldingsText } from './servers/development.ts';

export class SharingCheck implements TestSurroundings {
  /** Gets the reason if a process that has already started turns out to use what is not the test's. */
  onRefused: (reason: string) => void = () => {};
  readonly copies: DevelopmentCopies;
  readonly #isTest: boolean;
  readonly #report: Report;
  readonly #folders: FolderCheck;
  readonly #records: DataRecords;
  readonly #databases: DatabaseCheck;
  readonly #containers: ContainerCheck;
  readonly #volumes = new VolumeCheck();
  /** The refusals of processes without autostart, by name. A refusal counts once the process starts. */
  readonly #postponed = new Map<string, string>();
  readonly #reported = new Set<string>();
  #isRefused = false;
  #isDefaultPortTaken: boolean | null = null;
  #ofLaterClusters: readonly string[] = [];

  /** `requestFolder` is a private folder of the run. Without that folder, calls of etcd are not observed. */
  constructor(options: RunOptions, requestFolder: string | null, services: ServiceMonitor, report: Report) {
    const procfile = options.members === null ? procfileLocation(options) : null;
    this.#isTest = options.isIsolated;
    this.#report = report;
    this.copies = new DevelopmentCopies(procfile);
    const records = new DataRecords(procfile, (error) =>
      this.reportOnce(
        qualifier(
          'not-saved',
          `cannot record who has written to the data, so later tests may misjudge it: ${messageOf(error)}`,
        ),
      ),
    );
    if (this.#isTest) records.recall();
    this.#records = records;
    this.#databases = new DatabaseCheck(options, {
      records,
      isDeveloping: async () => (await askDevelopment(procfile)).some(({ isOfProject }) => isOfProject),
      reportOnce: (item) => this.reportOnce(item),
    });
    this.#folders = new FolderCheck(options, requestFolder, records, {
      isDefaultPortTaken: () => this.probeDefaultPort(),
      reportOnce: (item) => this.reportOnce(item),
      onRefused: (text) => this.onRefused(text),
      isRefused: () => this.#isRefused,
    });
    this.#containers = new ContainerCheck({
      procfile,
      stateDir: stateDirOf(options),
      isStateDirNew: options.isIsolated && namesIn(stateDirOf(options)).length === 0,
      services: () => services.declared,
      development: () => askDevelopment(procfile),
      oldDataRefusal: (spec, folders) => this.#databases.mountRefusal(spec, folders),
    });
  }

  get etcdctl(): EtcdctlFacts {
    return { isDefaultPortTaken: this.#isDefaultPortTaken === true, ofLaterClusters: this.#ofLaterClusters };
  }

  /** Call this with all processes of the run, before the processes get their variables. The first call precedes their start. */
  async survey(all: readonly ProcessSpec[]): Promise<void> {
    if (!this.#isTest) return;
    if (all.some(({ endpoint }) => endpoint !== null)) await this.probeDefaultPort();
    this.#ofLaterClusters = await ofLaterClusters(all);
    this.#databases.survey(all);
  }

  /** Resolves to whether a server listened on etcdctl's default port at the first call. */
  async probeDefaultPort(): Promise<boolean> {
    this.#isDefaultPortTaken ??= await answers('127.0.0.1', defaultPort);
    return this.#isDefaultPortTaken;
  }

  /** Refuses a test whose processes use a database of the user. `copied` are those of which it has a copy. */
  async lookForDatabases(processes: readonly SupervisedProcess[], copied: readonly string[]): Promise<void> {
    if (this.#isTest && !this.#isRefused) await this.#databases.look(processes, copied);
  }

  /** Resolves to the process as it may start, or to the refusal. `isNew` is false if the run has the process already. */
  async admit(spec: ProcessSpec, isNew: boolean): Promise<Result<ProcessSpec, string>> {
    const admitted = await this.#folders.admit(spec, isNew);
    if (!admitted.ok || !this.#isTest) return admitted;

    const refusal = isNew ? await this.copies.refusalOf(spec) : null;
    if (refusal !== null && spec.isManual !== true) return err(refusal);
    if (refusal !== null) this.#postponed.set(spec.name, refusal);
    return spec.adminSocket === null ? ok({ ...admitted.value, awaitsContainer: true, screensStops: true }) : admitted;
  }

  /** Call this whenever a process may have started or become ready, and about once a second. */
  observe(processes: readonly SupervisedProcess[]): void {
    this.#folders.observe(processes);
    for (const process of this.#postponed.size === 0 ? [] : processes) {
      const refusal = process.dormant ? undefined : this.#postponed.get(process.spec.name);
      if (refusal === undefined) continue;
      this.#postponed.delete(process.spec.name);
      this.onRefused(refusal);
      process.killAlone();
    }
  }

  /** Resolves to whether a client's request may reach the engine. `all` are the processes of the run. Never rejects. */
  async admitsRequest(
    process: SupervisedProcess,
    request: ContainerRequest | VolumeRequest,
    all: readonly SupervisedProcess[],
  ): Promise<boolean> {
    if (!this.#isTest) return true;
    if ('removedVolumes' in request) {
      const refusal = await this.#volumes.refusalOf(process.spec, request);
      if (refusal !== null) this.onRefused(refusal);
      return refusal === null;
    }

    const refusal = await this.#containers.refusalOf(process.spec, request);
    if (refusal === null) return true;

    // On its stop signal, Compose also stops the dependencies that Compose has only used.
    if (process.state.type === 'stopping' && request.isOfStopCommand !== true) {
      process.note(`container ${request.container.name} is not the test's, so its client may not ${request.verb} it`);
      return false;
    }
    // `compose down` would remove the whole project.
    for (const other of all)
      if (other.containers.started.hasProjectOf(request.container.composeService)) other.withholdStop();
    if (isQualifier(refusal)) this.reportOnce(refusal);
    else this.onRefused(refusal);
    process.killAlone();
    return false;
  }

  /** Call this before a command or a scenario begins. `env` is the environment of that command or scenario; null leaves out the hint about etcdctl. */
  async advise(env: EnvironmentVariables | null): Promise<void> {
    if (this.#isDefaultPortTaken === true && env !== null && !env['ETCDCTL_ENDPOINTS'])
      this.reportOnce(qualifier('default-port', defaultPortHint));
    const silent = (await this.copies.runs).filter(({ holdings }) => holdings === 'silent');
    const unknown = unknownHoldingsText(silent);
    if (unknown !== null)
      this.reportOnce(qualifier('unknown-development', `the test may reach development servers; ${unknown}`));
  }

  /** Reports a qualifier, unless this run has reported the same text. */
  reportOnce(item: Qualifier): void {
    this.#isRefused ||= this.#isTest && endsTest(item);
    if (!this.#reported.has(item.text)) this.#report(item);
    this.#reported.add(item.text);
  }

  /** Call this when the processes have ended. */
  close(): void {
    this.#folders.close();
    this.#databases.close();
    this.#records.release();
  }
}
