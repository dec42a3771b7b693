/**
 * A run: supervised processes with their log, remote control and faults. A run does not use the terminal, and only forwards signals to its processes.
 */

import { Activity } from '../base/async/activity.ts';
import { SerialQueue } from '../base/async/serial-queue.ts';
import { launch } from '../base/launch/handover.ts';
import { type Qualifier, type QualifierLevel, qualifier } from '../base/notices/qualifier.ts';
import { err, ok, type Result } from '../base/result.ts';
import type { EnvironmentVariables } from '../base/shell/environment-variables.ts';
import type { Platform } from '../base/system/platform.ts';
import { displayWidth } from '../base/text/display-width.ts';
import { plainText } from '../base/text/plain-text.ts';
import type { FaultController } from '../faults/control/controller.ts';
import { removalWarnings } from '../faults/declared/removal-notes.ts';
import { testEnd } from '../faults/links/direct-connections.ts';
import { healBeforeEnd, newRunFaults } from '../faults/run-faults.ts';
import type { FaultCommand } from '../faults/table.ts';
import type { Warn } from '../supervisor/commands.ts';
import type { Groups } from '../supervisor/config/settings.ts';
import { containerAddresses, withContainers } from '../supervisor/containers/container-addresses.ts';
import { resolvedSource, type Source, withPath } from '../supervisor/control/path.ts';
import type { ControlRequest, DashboardSetup, WaitedRequest } from '../supervisor/control/protocol.ts';
import { filledIn } from '../supervisor/env-file/template.ts';
import { eventText } from '../supervisor/observe/event-text.ts';
import type { UndeclaredAddress } from '../supervisor/observe/model.ts';
import { Observer } from '../supervisor/observe/observer.ts';
import type { RemoteMember } from '../supervisor/observe/remote-member.ts';
import type { OutputStyle } from '../supervisor/output/line-format.ts';
import { LogMux, type UnfinishedLine } from '../supervisor/output/log-mux.ts';
import { runEventRecord } from '../supervisor/output/ndjson-format.ts';
import type { Output } from '../supervisor/output/output.ts';
import { observedCaller, type Participant, remoteParticipant } from '../supervisor/participant.ts';
import type { Exit, Signal } from '../supervisor/process/machine.ts';
import type { SupervisedProcess } from '../supervisor/process/process.ts';
import type { ProcessSpec } from '../supervisor/process/spec.ts';
import { serviceParticipant } from '../supervisor/services/service.ts';
import { type OutsideCall, undeclaredAddresses } from '../supervisor/services/undeclared.ts';
import { type RunResult, Supervisor } from '../supervisor/supervisor.ts';
import { openCalls, openOutsideCalls, servedCalls } from './addresses/outside-calls.ts';
import { clientEndpoints } from './addresses/own-addresses.ts';
import { runVariable } from './addresses/variables.ts';
import { chooseEtcd } from './changes/choose-etcd.ts';
import { SourceFiles } from './changes/files.ts';
import { giveNewAddress } from './changes/move-member.ts';
import { unreachedVariables } from './changes/unreached-variables.ts';
import { openControl, type RunControl } from './control/control.ts';
import { explainRemovals } from './etcd/removed-members.ts';
import { platformWith, terminals } from './faults/features.ts';
import { FolderWatch } from './folder-watch/folder-watch.ts';
import type { HarmGuard } from './harm-guard.ts';
import type { Isolation } from './isolation/isolation.ts';
import type { Redirects } from './isolation/routing/redirects.ts';
import { openHistory } from './logs/history.ts';
import { RunLogs } from './logs/run-logs.ts';
import { type RunOptions, sourceOf, stateDirOf } from './options.ts';
import { type Prepared, publishServices } from './processes/process-specs.ts';
import type { RunPlan } from './project/plan.ts';
import { settingsEnv } from './project/process-settings.ts';
import type { Reader } from './project/read-config.ts';
import type { RemoteCluster } from './remote/remote-cluster.ts';
import type { Report } from './report.ts';
import type { OpenResources } from './resources.ts';
import { renewedCertificates } from './state/certificates.ts';

/** How often a run checks whether others can still reach the run. */
const pollMs = 1_000;
/** The interval at which services are polled while the run is observed. */
const serviceRefreshMs = 5_000;
/** These signals are forwarded to the processes, as foreman does. */
const forwardedSignals = ['SIGUSR1', 'SIGUSR2'] as const;

export interface RunHost extends Reader {
  /** Where the lines of the processes go. */
  readonly output: Output;
  /** How the lines are written: for people, or as records for programs. */
  readonly style: Omit<OutputStyle, 'nameWidth'> | 'ndjson';
}

export class Run {
  readonly folders: FolderWatch;
  readonly supervisor: Supervisor;
  readonly observer: Observer;
  readonly faults: FaultController;
  /** Null unless the cluster runs elsewhere. */
  readonly remote: RemoteCluster | null;
  /** The in-flight requests that change the run. */
  readonly requests = new Activity();
  /** Why the run has stopped itself: one of its processes would share data or a port with development. */
  refusal: string | null = null;
  /** The command of `test`, once it runs. */
  commandPid: number | undefined;
  /** Whether the process that calls the library runs its load, which connects to the members directly on purpose. */
  hasCallerLoad = false;
  /** Gets each timed `clusterctl wait` that has just succeeded. */
  onWaited: (request: WaitedRequest) => void = () => {};
  /** Is awaited before each fault command that comes through the control socket. */
  beforeFaultCommand: (command: FaultCommand) => Promise<void> = async () => {};
  readonly isolation: Isolation;
  /** Tells the user. Unlike the host's own `report`, this function ends a test at a harmful blocker. */
  readonly report: Report;
  readonly #plan: RunPlan;
  /** The source at the start. */
  readonly #source: Source;
  readonly #resources: OpenResources;
  readonly #files: SourceFiles;
  readonly #logs: RunLogs;
  readonly #ending = new AbortController();
  /** Functions that the next change calls. */
  readonly #waiting = new Set<() => void>();
  readonly #exitListeners: ((process: SupervisedProcess, exit: Exit) => void)[] = [];
  #opening: Promise<RunControl> | null = null;
  /** Null until the control is open. */
  #control: RunControl | null = null;
  /** How many processes were ready at the last change. */
  #readyCount = 0;
  #reconciling: NodeJS.Timeout | undefined;
  #isOver = false;
  #hasHadFault = false;
  #closing: Promise<void> | null = null;
  readonly #killNow = () => this.supervisor.killNow();
  readonly #forward = (signal: Signal) => this.supervisor.forward(signal);

  /** Only `openRun` calls this. */
  constructor(
    plan: RunPlan,
    prepared: readonly Prepared[],
    resources: OpenResources,
    { output, style, checkKeys }: RunHost,
    guard: HarmGuard,
  ) {
    const { report } = guard;
    const { options } = plan;
    const specs = prepared.map(({ spec }) => spec);
    this.#plan = plan;
    this.report = report;
    this.#resources = resources;
    this.isolation = resources.isolation;
    this.#source = resolvedSource(sourceOf(options));
    const processes = () => this.supervisor.processes;
    const { stateFolder, etcds } = resources;
    this.folders = new FolderWatch({ stateFolder, etcds, isTest: options.isIsolated, processes, report });
    this.#files = new SourceFiles(plan, specs, resources, { report, checkKeys });
    this.#files.readProblem = () => this.folders.restartProblem([]);
    const { remote } = resources;
    this.remote = remote;
    const nameWidth = Math.max(
      ...[...specs, ...this.#remoteSpecs(), ...resources.services.facts].map((spec) => displayWidth(spec.name)),
    );
    this.#logs = new RunLogs(new LogMux(output, style === 'ndjson' ? style : { ...style, nameWidth }, report), {
      openHistory: () => openHistory(this.#source, options.history, report),
      colourIndexOf: (name) => this.#colourIndexOf(name),
      readerOf: (name) => this.observer.logReader(name),
      isDeclared: (name) => this.supervisor.processes.some(({ spec }) => spec.name === name && spec.membership),
      report,
    });
    this.observer = new Observer({
      watchesPorts: !options.isIsolated,
      colourIndexOf: (name) => this.#colourIndexOf(name),
      calls: () => (resources.relay === null ? undefined : resources.proxy.calls),
      services: () => {
        void resources.services.refresh(serviceRefreshMs);
        return resources.services.facts;
      },
      troubles: () => ({
        historyError: this.#logs.history.error(),
        warnings: this.#logs.warnings,
        lostFolder: this.folders.knownLoss ?? undefined,
      }),
      openProbe: async () => remote?.probe ?? new (await import('../etcd/client/member-probe.ts')).MemberProbe(),
    });
    this.supervisor = new Supervisor(
      prepared.map(({ process }) => process),
      (spec) => this.#logs.channelOf(spec.name),
      {
        exitOnError: options.exitOnError,
        exitOnAny: options.exitOnAny,
        exitOnStop: options.exitOnStop && remote === null,
        stopSignal: this.#signalFor('SIGTERM'),
        restartsEarly: !options.isIsolated,
      },
      this.#files,
      {
        started: (spec, pid) => this.#started(spec, pid),
        exited: (spec, exit) => this.#exited(spec, exit),
        isUnderFault: (name) =>
          this.faults
            .faults()
            .some(
              ({ targets, links }) =>
                targets.includes(name) || links.some(({ from, to }) => from === name || to === name),
            ),
        mayStart: () => this.#mayStart(),
        folders: this.folders,
        admitsRequest: (process, request) =>
          this.isolation.sharing.admitsRequest(process, request, this.supervisor.processes),
        changed: () => this.#changed(),
        // Nothing else would ever heal a cluster that runs elsewhere, so healing gets all the time that it needs.
        ending: () => (remote === null ? healBeforeEnd(this.faults) : this.faults.close()),
      },
    );
    guard.onHarm = (reason) => this.#refuse(reason);
    if (resources.tap?.folder) this.supervisor.ownFolders([resources.tap.folder]);
    const publishing = new SerialQueue();
    this.isolation.attach({
      processes,
      participants: () => this.participants,
      calls: async () => [...(await this.#tappedCalls()), ...(await openCalls(this.supervisor.processes))],
      publishServices: () => publishing.run(() => publishServices(resources)),
      ownFolder: (folder) => this.supervisor.ownFolders([folder]),
      listen: (onOutput) => this.listen(onOutput, this.ending),
      refuse: (reason) => this.#refuse(reason),
      isRefused: () => this.refusal !== null,
      isEnding: () => this.ending.aborted,
      onExit: (listener) => this.onExit(({ spec }) => listener(spec.name)),
    });
    resources.services.onChanged = () => this.#servicesChanged();
    this.supervisor.servicesChanged(resources.services.facts);
    this.observer.watch(() => this.supervisor.processes);
    this.faults = newRunFaults({
      supervisor: this.supervisor,
      inventory: () => this.participants,
      observer: this.observer,
      proxy: resources.proxy,
      fabric: resources.fabric,
      tracers: resources.tracers,
      relay: resources.relay,
      remote,
      note: (name, text) => this.#logs.note(name, text),
      testEnd: () => testEnd(options.callerPid ?? this.commandPid, !this.hasCallerLoad),
      variables: options.isIsolated ? { [runVariable]: stateDirOf(options) } : {},
      onEvent: (event) => {
        this.#hasHadFault ||= event.type === 'fault-injected';
        this.observer.record(event);
      },
      prepareInjection: () => this.folders.prepareChange(),
      ofRun: {
        chooseRelease: (name, release) => resources.etcds.chooseRelease(name, release, this.supervisor.processes),
        newCertificates: () => renewedCertificates(stateDirOf(options)),
        giveNewAddress: (name) =>
          giveNewAddress(name, {
            options,
            clusters: stateFolder.clusters,
            processes: this.supervisor.processes,
            files: this.#files,
            ports: resources.ports,
          }),
      },
    });
    if (style === 'ndjson') {
      const sinceStartMs = (atMs: number) => Math.max(0, performance.now() - (Date.now() - atMs));
      this.observer.follow((event) => output.write(runEventRecord(event, sinceStartMs(event.atMs))));
    }
    if (remote !== null) this.#follow(remote);
    process.on('exit', this.#killNow);
    for (const signal of forwardedSignals) process.on(signal, this.#forward);
    void this.ended.then(() => {
      this.#isOver = true;
    });
  }

  /** The identifier by which other commands find the run. The identifier follows a renamed folder. */
  get source(): Source {
    return withPath(this.#source, (path) => this.folders.currentPath(path));
  }

  /** The members that run elsewhere, and the processes. */
  get everybody(): readonly (RemoteMember | SupervisedProcess)[] {
    const { processes } = this.supervisor;
    return this.remote === null ? processes : [...this.remote.members, ...processes];
  }

  /** The inventory of the run, as its files were last read. */
  get participants(): readonly Participant[] {
    return [
      ...this.#remoteSpecs().map(remoteParticipant),
      ...this.supervisor.processes.map(({ spec, containers }) => withContainers(spec, containers.known)),
      ...this.services.declared.map(serviceParticipant),
    ];
  }

  /** Resolves to a warning for each variable that a fault has set for these processes, but that cannot have its effect. */
  async unreachedVariables(names: readonly string[]): Promise<readonly string[]> {
    const warnings = this.supervisor.processes
      .filter(({ spec }) => names.includes(spec.name))
      .map(({ spec, variables, pid }) => unreachedVariables(this.#plan, spec.name, Object.keys(variables), pid));
    return (await Promise.all(warnings)).flat();
  }

  get options(): RunOptions {
    return this.#plan.options;
  }

  get services(): OpenResources['services'] {
    return this.#resources.services;
  }

  /** Resolves to the called addresses that faults do not reach. Empty without the relay. */
  async undeclared(): Promise<readonly UndeclaredAddress[]> {
    if (this.relay === null) return [];
    const { processes } = this.supervisor;
    const calls = await servedCalls([...(await this.#tappedCalls()), ...(await openOutsideCalls(processes))]);
    return undeclaredAddresses(
      calls,
      this.participants,
      processes.map(({ spec }) => spec),
    );
  }

  /** Resolves to the ports to which a process has tried to connect. Null unless the tap has seen all its attempts. */
  async calledPorts({ spec, containers }: SupervisedProcess): Promise<readonly number[] | null> {
    const { proxy } = this.#resources;
    if (spec.launcher === undefined || this.#resources.tap === null) return null;
    if (containers.owned !== null || proxy.missedCallers.has(spec.name)) return null;
    const ports = await proxy.ask('calledPorts', spec.name);
    return ports.ok ? ports.value : null;
  }

  /** The addresses of development that the test has replaced. */
  get redirects(): Pick<Redirects, 'moves' | 'socketMoves'> {
    return this.isolation.servers.redirects;
  }

  /** Whether a client of the test waits for its private server or for a copy of a database. */
  get awaitsCopy(): boolean {
    return this.isolation.servers.isAwaited;
  }

  /** The launcher of a command beside the processes. Undefined unless the tap or the sandbox must keep it from an outside store. */
  get commandLauncher(): readonly string[] | undefined {
    const { launcher, sandbox } = this.isolation.servers.commandGuard;
    return launcher ?? sandbox;
  }

  /** Call this when a test has failed. If no fault came before, says how its servers differ from those of development. `failure` is what is known of the failed commands. */
  explainFailure(failure = ''): void {
    if (this.#hasHadFault || this.refusal !== null) return;
    for (const hint of this.isolation.servers.failureHints(failure)) this.reportOnce(hint);
  }

  /** Resolves to the connections to servers outside the run that the tap has seen. */
  async #tappedCalls(): Promise<readonly OutsideCall[]> {
    const tapped = this.relay === null ? null : await this.#resources.proxy.ask('outsideCalls');
    return tapped?.ok ? tapped.value.filter(({ caller }) => caller !== observedCaller) : [];
  }

  /** Call this before the first step or command of a test, and after the last. Refuses a test that uses what is not its own. */
  async lookForHarm(moment: 'before' | 'after'): Promise<void> {
    await this.isolation.lookForHarm(this.ending);
    if (moment === 'after' && this.refusal === null) await this.isolation.servers.nameUnreportedCalls();
  }

  /** Reports a qualifier, unless the run has reported the same text. */
  reportOnce(item: Qualifier): void {
    this.isolation.sharing.reportOnce(item);
  }

  /** Adds a warning or hint that the user has been shown to the log history, and to the dashboard. */
  keepWarning(line: string, level: QualifierLevel): void {
    this.#logs.keepWarning(line, level);
    this.observer.changed();
  }

  get groups(): Groups {
    return this.#files.groups;
  }

  get dashboardSetup(): DashboardSetup {
    const writePrefix = this.remote === null ? '' : this.remote.prefix;
    return { source: this.source, config: this.#plan.config.dashboard, writePrefix };
  }

  /** True if other programs can reach the run. */
  get hasControl(): boolean {
    return this.#control?.isOpen === true;
  }

  /** The folder of the logs, or null if none is kept. */
  get history(): string | null {
    return this.#logs.history.folder;
  }

  /** Aborted when the run begins to shut down, for any reason. */
  get ending(): AbortSignal {
    return this.#ending.signal;
  }

  /** Resolves when the run is over and none of its processes is alive. */
  get ended(): Promise<RunResult> {
    return this.supervisor.ended;
  }

  /** The process of the application that the options add, if any. */
  get application(): SupervisedProcess | undefined {
    return this.supervisor.processes.find(({ spec }) => spec.name === this.#plan.planned.application?.name);
  }

  /** Opens the remote control, and starts these processes and their dependencies. Does nothing while closing. */
  async start(processes = this.supervisor.processes): Promise<void> {
    if (this.#closing !== null) return;
    this.#opening = openControl(this, this.#logs.mux, this.#plan.options.control, this.report);
    this.#control = await this.#opening;
    this.#reconciling = setInterval(() => this.#reconcile(), pollMs).unref();
    await this.faults.prepare();
    this.supervisor.run(processes);
    void this.faults.settle();
    explainRemovals(this);
    this.#warnOfMissingMembers();
    launch().warmedUp();
  }

  /** Stops all processes. Forwards `signal`, which this process received, unless the options specify a stop signal. */
  stop(signal: Signal = 'SIGTERM'): void {
    this.supervisor.stopAll(this.#signalFor(signal));
  }

  /** Stops the remaining processes, and closes all resources of the run. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  /** Carries out a request about processes. A request cannot start or stop members that run elsewhere. */
  async execute(request: ControlRequest, warn?: Warn): Promise<Result<null, string>> {
    const { command, names } = request;
    const service = this.services.facts.find(({ name }) => names.includes(name));
    if (service !== undefined)
      return err(
        `${service.name} is a service outside the run: only faults on links reach it, such as partition --isolate ${service.name}`,
      );
    const elsewhere = this.#remoteSpecs().map(({ name }) => name);
    if (command === 'status')
      return this.supervisor.execute({ ...request, names: names.filter((name) => !elsewhere.includes(name)) });
    if (command === 'stop-all') {
      const stopped = await this.supervisor.execute(request);
      const unhealed = this.remote?.faults.unhealed ?? [];
      return unhealed.length === 0 ? stopped : err(unhealed.join('\n'));
    }
    const isOnAll = names.length === 0 && command.includes('restart') && this.supervisor.processes.length === 0;
    const meant = elsewhere.find((name) => isOnAll || names.includes(name));
    return meant === undefined
      ? this.supervisor.execute(request, 'user', warn)
      : err(`${meant} runs elsewhere, so only faults can stop or start it: see clusterctl help fault`);
  }

  /** Changes how many instances of these entries run. */
  async scale(counts: Readonly<Record<string, number>>): Promise<Result<null, string>> {
    const prepared = this.folders.prepareChange();
    if (!prepared.ok) return prepared;
    const { scale } = await import('./changes/scale.ts');
    const { supervisor, faults, ending } = this;
    return scale(counts, {
      supervisor,
      faults,
      ending,
      files: this.#files,
      options: this.#plan.options,
      clusters: this.#resources.stateFolder.clusters,
      report: this.report,
    });
  }

  /** Lets a process find another etcd from its next start on: `bundled`, `system` or an absolute path. */
  chooseEtcd(name: string, etcd: string): Promise<Result<null, string>> {
    return chooseEtcd(name, etcd, this, this.#resources.etcds, this.#files);
  }

  /** The machine, with the features that this run uses. */
  get platform(): Platform {
    const hasTerminal = this.supervisor.processes.some(({ spec }) => spec.tty);
    return platformWith([...this.#resources.features, ...(hasTerminal ? [terminals(ok(null))] : [])]);
  }

  /** Null unless the processes reach each other through the relay. */
  get relay(): OpenResources['relay'] {
    return this.#resources.relay;
  }

  /** Resolves to the members' client URLs through the relay, for an outside client of this name. */
  endpointsOf(name: string): Promise<Result<readonly string[], string>> {
    const specs = this.supervisor.processes.map(({ spec }) => spec);
    return clientEndpoints(name, specs, this.#resources.relay);
  }

  /** Passes what the processes print to `onOutput`, in blocks of whole lines, until `signal` aborts. */
  listen(onOutput: (name: string, block: Buffer) => void, signal: AbortSignal): void {
    this.#logs.listen(onOutput, signal);
  }

  /** Returns the environment that all processes share, with these variables, for a command beside the processes. */
  sharedEnvironment(variables: EnvironmentVariables): EnvironmentVariables {
    const { environment, config, options } = this.#plan;
    const { path } = this.#resources.etcds.usual;
    const ofRun = { ...this.remote?.variables, PATH: path, ...variables };
    // Without a Procfile, the files of the project apply only to the members.
    if (options.procfile === null) return this.isolation.commandEnvironment({ ...process.env, ...ofRun });
    const base = { ...environment, ...ofRun };
    const settings = settingsEnv(config.defaults, base);
    return this.isolation.commandEnvironment({ ...base, ...filledIn(settings, base), ...variables });
  }

  /** Calls `listener` whenever a process exits. The process's state is then still `running`, unless the process was being stopped. */
  onExit(listener: (process: SupervisedProcess, exit: Exit) => void): void {
    this.#exitListeners.push(listener);
  }

  /** Returns everything that processes have printed after their last newline. */
  allUnfinished(): readonly UnfinishedLine[] {
    return this.#logs.mux.allUnfinished();
  }

  /** Returns the ends of the unfinished lines that are worth showing, because no output has followed those lines for a moment. */
  unfinished(): readonly UnfinishedLine[] {
    return this.#logs.mux.unfinished();
  }

  /** Resolves when the state of a process may have changed, at the latest after `timeoutMs`. */
  changed(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = () => {
        clearTimeout(timer);
        this.#waiting.delete(wake);
        resolve();
      };
      const timer = setTimeout(wake, timeoutMs);
      this.#waiting.add(wake);
    });
  }

  async #close(): Promise<void> {
    if (!this.#isOver) {
      this.stop();
      await this.ended;
    }
    if (this.remote !== null) await this.faults.close();
    for (const fault of this.remote?.faults.unhealed ?? []) this.report(fault);
    if (this.faults.absentMembers.length > 0) this.#warnOfMissingMembers();
    clearInterval(this.#reconciling);
    await this.isolation.calls.close();
    await (await this.#opening)?.close();
    this.#logs.endObserving();
    this.observer.close();
    await this.#logs.history.close();
    await this.#resources.close();
    this.folders.close();
    process.off('exit', this.#killNow);
    for (const signal of forwardedSignals) process.off(signal, this.#forward);
  }

  /**
   * The state folder of an isolated run ends with the run, and so does a cluster that has its data there. With
   * `discardsData`, only a declared data folder elsewhere is worth a repair.
   */
  #warnOfMissingMembers(): void {
    const members = this.participants.filter(
      ({ declared, process }) =>
        declared !== undefined &&
        !(this.options.isIsolated && (process?.data?.isInStateDir ?? this.options.discardsData)),
    );
    const names = members.map(({ name }) => name);
    for (const text of removalWarnings(stateDirOf(this.options), names, this.options.isIsolated))
      this.report(qualifier('missing-member', text));
  }

  /** Watches the members all the time. Remote members have no output, so their logs show what is observed of the members. */
  #follow({ members }: RemoteCluster): void {
    for (const member of members) {
      const { spec } = member;
      const log = this.#logs.channelOf(spec.name);
      member.onChanged = (silence) => {
        log.note(silence === null ? 'answers again' : `does not answer: ${plainText(silence)}`);
        this.#changed();
      };
      log.note(`runs elsewhere, and ${member.isSilent ? 'does not answer' : 'answers'} at ${spec.endpoint.url}`);
    }
    this.observer.watchRemote(members);
    this.observer.follow((event) => {
      if (event.type === 'leader-changed') this.#logs.note(event.to, eventText(event));
      if (event.type === 'leader-lost') this.#logs.note(event.from, eventText(event));
    });
  }

  /** Logs the services that have gone down or come up, before the processes that wait for those services start. */
  #servicesChanged(): void {
    const { facts } = this.services;
    for (const { name, address, isUp, error } of facts) {
      const wasUp = !this.supervisor.downServices.some((service) => service.name === name);
      if (isUp !== wasUp)
        this.#logs.channelOf(name).note(isUp ? `service is up at ${address}` : `service is down: ${error}`);
    }
    this.supervisor.servicesChanged(facts);
  }

  #remoteSpecs(): readonly RemoteMember['spec'][] {
    return this.remote?.members.map(({ spec }) => spec) ?? [];
  }

  #started(spec: ProcessSpec, pid: number): void {
    this.#resources.relay?.started(spec.name, pid, spec.endpoint !== null);
    this.observer.started(spec, pid);
  }

  #exited(spec: ProcessSpec, exit: Exit): void {
    this.#resources.relay?.exited(spec.name);
    this.observer.exited(spec, exit);
    const process = this.supervisor.processes.find((candidate) => candidate.spec === spec);
    if (process !== undefined) for (const listener of this.#exitListeners) listener(process, exit);
  }

  #refuse(reason: string): void {
    if (this.refusal !== null) return;
    this.refusal = reason;
    this.report(reason);
    // The supervisor may be in the middle of a change.
    queueMicrotask(() => this.stop());
  }

  /** A migration that waits for a member must not start before the member's folders have been checked. */
  #mayStart(): boolean {
    this.isolation.sharing.observe(this.supervisor.processes);
    return this.refusal === null;
  }

  #changed(): void {
    this.observer.changed();
    // A folder may disappear before the first poll has seen the folder's data.
    const wasReady = this.#readyCount;
    this.#readyCount = this.supervisor.processes.filter(({ ready }) => ready).length;
    if (this.#readyCount > wasReady) this.folders.check();
    for (const { spec, containers } of this.relay === null ? [] : this.supervisor.processes)
      if (containers.running.length > 0) this.relay?.publish(spec.name, containerAddresses(containers.running, spec));
    // Stopping processes must not wait for messages that a fault holds forever.
    if (this.supervisor.stopping) {
      void this.faults.close();
      this.#ending.abort();
    } else this.faults.reconcile();
    for (const wake of [...this.#waiting]) wake();
  }

  /** Takes over what another run had when this run began, and replaces or reports files that are gone. */
  #reconcile(): void {
    this.#control?.reconcile();
    if (this.#resources.admin?.restore() === true) this.faults.rewriteOrders();
    this.isolation.sharing.observe(this.supervisor.processes);
    this.folders.poll();
    this.#logs.reconcile();
  }

  #signalFor(received: Signal): Signal {
    const { stopSignal } = this.#plan.options;
    if (stopSignal !== null) return stopSignal === 'same' ? received : stopSignal;
    // Most programs dump core on SIGQUIT, without cleaning up.
    return received === 'SIGQUIT' ? 'SIGTERM' : received;
  }

  #colourIndexOf(name: string): number {
    const { specs } = this.#files;
    const own = specs.find((spec) => spec.name === name)?.colourIndex;
    const at = this.#remoteSpecs().findIndex((spec) => spec.name === name);
    return own ?? (at < 0 ? 0 : specs.length + at);
  }
}
