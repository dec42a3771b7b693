/** Opens the remote control of a run on a private socket, and on a loopback port if requested. */

import { resolve } from 'node:path';
import type { Activity } from '../../base/async/activity.ts';
import { SerialQueue } from '../../base/async/serial-queue.ts';
import {
  endsTest,
  isQualifierCode,
  type Qualifier,
  qualifier,
  qualifiersOf,
  rowOf,
} from '../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { version } from '../../base/system/version.ts';
import { messageOf } from '../../base/thrown.ts';
import { tryOr } from '../../base/try-or.ts';
import type { FaultController } from '../../faults/control/controller.ts';
import { isSeenGap } from '../../faults/links/link-gaps.ts';
import { checkFaultCommand } from '../../faults/planning/check-command.ts';
import { parseFault } from '../../faults/planning/parse.ts';
import type { FaultCommand } from '../../faults/table.ts';
import type { Warn } from '../../supervisor/commands.ts';
import type { Groups } from '../../supervisor/config/settings.ts';
import { askSupervisor } from '../../supervisor/control/client.ts';
import type { Handler } from '../../supervisor/control/connection.ts';
import { controlFolder, type Source, socketPath, sourceText } from '../../supervisor/control/path.ts';
import type {
  ControlNote,
  ControlReply,
  ControlRequest,
  ControlWarning,
  DashboardSetup,
  FaultRequest,
  InputRequest,
  RunEnvironment,
  RunStatus,
  StartingRequest,
  WaitedRequest,
} from '../../supervisor/control/protocol.ts';
import { ControlServer } from '../../supervisor/control/server.ts';
import { readOrMakeToken, renewToken, tokenFileOf } from '../../supervisor/control/token.ts';
import type { UndeclaredAddress } from '../../supervisor/observe/model.ts';
import type { Observer } from '../../supervisor/observe/observer.ts';
import type { RemoteMember } from '../../supervisor/observe/remote-member.ts';
import type { LogMux } from '../../supervisor/output/log-mux.ts';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import { terminalsOf } from '../../supervisor/process/terminals.ts';
import type { ServiceMonitor } from '../../supervisor/services/monitor.ts';
import { createIfMissing } from '../../supervisor/small-files.ts';
import { unknownProcessText } from '../../supervisor/unknown-process.ts';
import { needsProcess } from '../etcd/in-process.ts';
import type { FolderWatch } from '../folder-watch/folder-watch.ts';
import type { Redirects } from '../isolation/routing/redirects.ts';
import { holdingsOf } from '../isolation/servers/holdings.ts';
import type { ControlOptions, RunOptions } from '../options.ts';
import type { WatchedRun } from '../processes/ready.ts';
import type { Report } from '../report.ts';
import { ControlSocket, type RunPlace } from './control-socket.ts';
import { runEnvironment } from './environment.ts';
import { watchStarts } from './watch-starts.ts';

const role = /^(?:leader|follower|random)$|^(?:leader|follower|used-by):/;

/** What the remote control reaches. */
export interface ControlledRun extends WatchedRun {
  readonly source: Source;
  readonly folders: Pick<FolderWatch, 'move' | 'formerStateFolder' | 'currentPath' | 'warning'>;
  readonly options: RunOptions;
  readonly services: ServiceMonitor;
  readonly redirects: Pick<Redirects, 'moves' | 'socketMoves'>;
  undeclared(): Promise<readonly UndeclaredAddress[]>;
  readonly observer: Observer;
  readonly faults: FaultController;
  readonly requests: Activity;
  readonly dashboardSetup: DashboardSetup;
  readonly groups: Groups;
  /** The folder of the logs, or null if none is kept. */
  readonly history: string | null;
  /** The members that run elsewhere, and the processes. */
  readonly everybody: readonly (RemoteMember | SupervisedProcess)[];
  unreachedVariables(names: readonly string[]): Promise<readonly string[]>;
  execute(request: ControlRequest, warn: Warn): Promise<Result<null, string>>;
  onWaited(request: WaitedRequest): void;
  beforeFaultCommand(command: FaultCommand): Promise<void>;
  reportOnce(item: Qualifier): void;
  chooseEtcd(name: string, etcd: string): Promise<Result<null, string>>;
  scale(counts: Readonly<Record<string, number>>): Promise<Result<null, string>>;
  endpointsOf(name: string): Promise<Result<readonly string[], string>>;
}

export interface RunControl {
  /** True if others can reach the run through this control. */
  readonly isOpen: boolean;
  /** Call this periodically. Reopens the socket if the socket is missing, or if the run that owned the socket has ended. */
  reconcile(): void;
  close(): Promise<void>;
}

interface ControlPort {
  readonly server: ControlServer;
  /** Writes the file of the token again if a cleaner has deleted that file. */
  keepToken(): void;
}

/** Opens the control. If opening fails, says why, and the processes run without the control. */
export async function openControl(
  run: ControlledRun,
  mux: LogMux,
  options: ControlOptions,
  report: Report,
): Promise<RunControl> {
  const handler = handlerOf(run, mux);
  const cwd = process.cwd();
  const place = (): RunPlace => ({
    source: run.source,
    folders: (options.folders ?? []).map((folder) => run.folders.currentPath(folder)),
    cwd: run.folders.currentPath(cwd),
    formerStateFolder: run.folders.formerStateFolder,
  });
  const socket = options.socket ? new ControlSocket(place, handler, report) : null;
  let port: ControlPort | null = null;
  try {
    await socket?.reconcile();
    if (options.tcp !== null) port = await onPort(run.source, options.tcp, options.tokenFile, handler, report);
  } catch (error) {
    const reason = messageOf(error);
    report(qualifier('no-control', `no remote control: ${reason} (--control=false turns it off)`));
  }
  return {
    get isOpen() {
      return port !== null || socket?.isOpen === true;
    },
    reconcile() {
      void socket?.reconcile().catch(() => {}); // the folder may come back later
      port?.keepToken();
    },
    close: async () => {
      await Promise.all([socket?.close(), port?.server.close()]);
    },
  };
}

function handlerOf(run: ControlledRun, mux: LogMux): Handler {
  const { supervisor, observer, faults, requests } = run;
  const startedAt = new Date();
  const resets = new SerialQueue();
  const folderFacts = (): Pick<RunStatus, 'lostFolder' | 'moved'> => {
    const [lostFolder, moved] = [run.folders.warning(), run.folders.move];
    return { ...(lostFolder !== null && { lostFolder }), ...(moved !== undefined && { moved }) };
  };
  const status = (): RunStatus => ({
    version: 1,
    release: version,
    pid: process.pid,
    source: sourceText(run.source),
    startedAt: startedAt.toISOString(),
    history: run.history,
    faults: faults.faults(),
    ...(run.services.facts.length > 0 && { services: run.services.facts }),
    ...(run.groups.size > 0 && { groups: Object.fromEntries(run.groups) }),
    processes: run.everybody.map((participant) => participant.status(new Date())),
    ...folderFacts(),
  });
  const executeFault = async (request: FaultRequest): Promise<ControlReply> => {
    const command = request.fault === undefined ? parseFault(request.words) : checkFaultCommand(request.fault);
    if (!command.ok) return command;
    await run.beforeFaultCommand(command.value);
    const execute = () => faults.execute(command.value);
    const done = await (command.value.type === 'list' ? execute() : requests.track(execute));
    if (!done.ok) return { ok: false, error: done.error };
    const restarted = 'env' in command.value ? done.value.faults.flatMap(({ targets }) => targets) : [];
    const qualifiers = qualifiersOf(
      'partial-fault',
      new Set([...(done.value.gaps ?? []).filter(isSeenGap), ...(await run.unreachedVariables(restarted))]),
    );
    const note = qualifiers.map(({ text }) => text).join('\n');
    return { ok: true, status: status(), fault: { ...done.value, ...(note !== '' && { note, qualifiers }) } };
  };
  const addWarning = (code: string, text: string): ControlReply => {
    if (!run.options.isIsolated) return err('only a test has a list of warnings');
    if (!isQualifierCode(code) || (rowOf(code).level !== 'warning' && !endsTest({ code })))
      return err(`${code} is not the code of a warning`);
    run.reportOnce(qualifier(code, text));
    return run.refusal == null ? { ok: true, status: status() } : { ok: false, error: run.refusal, code: 'test-ended' };
  };
  const called = (name: string) => supervisor.processes.filter(({ spec }) => spec.name === name || spec.entry === name);
  const unknownProcess = (name: string): ControlReply => {
    const error = unknownProcessText(
      name,
      run.everybody.map(({ spec }) => spec),
    );
    return { ok: false, error, code: 'unknown-process' };
  };
  /** Calls `use` with the one process of this name. `use` returns why it has failed, or null. */
  const withOnly = (name: string, use: (process: SupervisedProcess) => string | null): ControlReply => {
    const [process, ...others] = called(name);
    if (process === undefined) return unknownProcess(name);
    if (others.length > 0)
      return err(`${name} has ${others.length + 1} instances: name one of them, such as ${process.spec.name}`);
    const problem = use(process);
    return problem === null ? { ok: true, status: status() } : err(problem);
  };
  const checkTerminal = (name: string) =>
    withOnly(name, ({ terminal }) =>
      terminal.isOpen ? null : `${name} has no terminal: clusterctl run restart --tty ${name} gives it one`,
    );
  const sendInput = ({ name, text }: InputRequest) =>
    withOnly(name, ({ terminal }) =>
      terminal.type(text) ? null : `the input is dropped, because ${name} is not running or does not read it`,
    );
  const replyTo = (done: Result<unknown, string>): ControlReply => (done.ok ? { ok: true, status: status() } : done);
  /** Carries out a change, and replies with its warnings. */
  const change = async (
    { watchMs }: StartingRequest,
    execute: (warn: Warn) => Promise<Result<null, string>>,
  ): Promise<ControlReply> => {
    const warnings: ControlWarning[] = [];
    const notes: ControlNote[] = [];
    const warn: Warn = (added) => {
      if (added.code === 'changed-variables') notes.push(added);
      else if (!warnings.some(({ message }) => message === added.message)) warnings.push(added);
    };
    const done = await (watchMs === undefined ? execute(warn) : watchStarts(run, watchMs, () => execute(warn)));
    if (!done.ok) return done;
    done.value?.forEach(warn);
    if (supervisor.isOver && !supervisor.stopping)
      warn({ code: 'run-ended', message: 'the run has ended, because no process is left' });
    const current = status();
    if (current.lostFolder !== undefined) warn({ code: 'lost-folder', message: current.lostFolder });
    return { ok: true, status: current, ...(warnings.length > 0 && { warnings }), ...(notes.length > 0 && { notes }) };
  };
  const control = async (request: ControlRequest): Promise<ControlReply> => {
    const specs = run.everybody.map(({ spec }) => spec);
    if (request.tty === true && supervisor.processes.some(({ spec }) => spec.inProcess !== undefined))
      return { ok: false, error: needsProcess('a terminal') };
    const names = await ownNames(request, specs, run.groups, faults);
    if (!names.ok) return names;
    const known = [
      ...specs.flatMap(({ name, entry }) => [name, entry, `${entry}.1`]),
      ...run.services.facts.map(({ name }) => name),
    ];
    const unknown = names.value.find((name) => !known.includes(name));
    // `start` may name an entry that the run has left out.
    if (unknown !== undefined && request.command !== 'start') return unknownProcess(unknown);
    const reply = await change(request, (warn) => run.execute({ ...request, names: names.value }, warn));
    return reply.ok && names.value.length > 0 ? { ...reply, names: names.value } : reply;
  };
  return {
    answer: async (request) => {
      if (request.command === 'terminal') return checkTerminal(request.name);
      if (request.command === 'input') return sendInput(request);
      if (request.command === 'dashboard') return { ok: true, status: status(), dashboard: run.dashboardSetup };
      if (request.command === 'events' || request.command === 'lines') return { ok: true, status: status() };
      if (request.command === 'observation') {
        // The Raft messages are left out, because there can be many, and the messages are useful only as they come.
        const observation = { ...(await observer.poll()), messages: [] };
        return { ok: true, status: status(), observation };
      }
      if (request.command === 'environment')
        return { ok: true, status: status(), environment: await currentEnvironment(run) };
      if (request.command === 'waited') {
        run.onWaited(request);
        return { ok: true, status: status() };
      }
      if (request.command === 'warn') return addWarning(request.code, request.text);
      if (request.command === 'holdings')
        return { ok: true, status: status(), holdings: await holdingsOf(supervisor.processes, run.folders.move) };
      if (request.command === 'ports') {
        const [undeclared] = await Promise.all([run.undeclared(), observer.ports.scan(), run.services.refresh(0)]);
        const current = { ...status(), ...(undeclared.length > 0 && { undeclared }) };
        const processes = current.processes.map((process) => ({
          ...process,
          listening: observer.ports.of(process.pid),
        }));
        return { ok: true, status: { ...current, processes } };
      }
      if (request.command === 'fault') return executeFault(request);
      if (request.command === 'scale') return requests.track(() => change(request, () => run.scale(request.counts)));
      if (request.command === 'reset') {
        const { resetOnce } = await import('../etcd/reset.ts');
        const wanted = { rootPassword: request.rootPassword, withinMs: request.timeoutMs, spentMs: 0 };
        return replyTo(await resets.run(() => resetOnce(run, wanted)));
      }
      if (request.command === 'choose-etcd')
        return replyTo(await requests.track(() => run.chooseEtcd(request.name, request.etcd)));
      if (request.command === 'endpoints-of') {
        const endpoints = await run.endpointsOf(request.name);
        return endpoints.ok ? { ok: true, status: status(), endpoints: endpoints.value } : endpoints;
      }
      return request.command === 'status' ? control(request) : requests.track(() => control(request));
    },
    dashboard: { observer, terminals: terminalsOf(supervisor) },
    follow: (sinceMs, listener) => {
      const past = sinceMs === null ? [] : observer.observation().events.filter((event) => event.atMs >= sinceMs);
      for (const event of past) listener(event);
      return observer.follow(listener);
    },
    terminal: (name, viewer) => {
      const [process] = called(name);
      const close = process?.terminal.watch(viewer) ?? null;
      if (process === undefined || close === null) return null;
      return {
        take: (input) =>
          void ('text' in input ? process.terminal.type(input.text) : process.terminal.resizeForViewer(input)),
        close,
      };
    },
    lines: (names, listener) => {
      const isWanted = (name: string) => {
        const entry = supervisor.processes.find((process) => process.spec.name === name)?.spec.entry ?? name;
        return names.length === 0 || names.includes(name) || names.includes(entry);
      };
      return mux.tap((name, records) => {
        if (isWanted(name)) listener(records);
      });
    },
  };
}

/** Returns the environment of the run with today's paths, so that `exec` does not enter another checkout at the old path. */
async function currentEnvironment({
  options,
  folders,
  redirects: { moves, socketMoves },
}: ControlledRun): Promise<RunEnvironment> {
  const environment = await runEnvironment(options);
  const { cwd, procfile, config, envFiles, envFlags, stateDir } = environment;
  const current = (path: string): string => folders.currentPath(path);
  return {
    ...environment,
    cwd: current(cwd),
    procfile: procfile && current(procfile),
    config: config && current(config),
    envFiles: envFiles?.map(current) ?? null,
    ...(envFlags && { envFlags: { ...envFlags, files: envFlags.files?.map((list) => list.map(current)) ?? null } }),
    stateDir: current(stateDir),
    ...(moves.length > 0 && { moves }),
    ...(socketMoves.length > 0 && { socketMoves }),
  };
}

/** Returns the status of another living supervisor of the same source, or null. */
async function otherRun(source: Source): Promise<RunStatus | null> {
  const folder = controlFolder();
  const reply = folder.ok
    ? await askSupervisor(socketPath(folder.value, source), { command: 'status', names: [] })
    : null;
  return reply?.ok === true && reply.status.pid !== process.pid ? reply.status : null;
}

async function onPort(
  source: Source,
  { host, port }: NonNullable<ControlOptions['tcp']>,
  tokenFile: string | null,
  handler: Handler,
  report: Report,
): Promise<ControlPort> {
  const file = tokenFile === null ? tokenFileOf(source) : ok(resolve(tokenFile));
  // Each run has a new token, unless the user keeps a token, or another living run of the same source shares the file.
  const isKept = tokenFile !== null || (await otherRun(source)) !== null;
  const token = file.ok ? (isKept ? readOrMakeToken : renewToken)(file.value) : file;
  if (!token.ok) throw new Error(token.error);
  const answer: Handler['answer'] = async (request) =>
    request.command === 'environment' || request.command === 'holdings'
      ? err(`${request.command} is available only on the control socket`)
      : handler.answer(request);
  const server = await ControlServer.listenTcp(host, port, token.value, { ...handler, answer });
  const shown = host.includes(':') ? `[${host}]` : host;
  report(`control at --control-tcp ${shown}:${server.port} --control-token-file ${file.ok ? file.value : ''}`);
  const restore = () => tokenFile === null && file.ok && createIfMissing(file.value, `${token.value}\n`, 0o600);
  return { server, keepToken: () => void tryOr(restore, false) };
}

/**
 * Resolves groups, roles such as `leader`, and etcd member names such as `infra1` to current process names. Entry names
 * and unknown names are unchanged.
 */
async function ownNames(
  { command, names }: Pick<ControlRequest, 'command' | 'names'>,
  specs: readonly Pick<ProcessSpec, 'name' | 'entry' | 'etcdName'>[],
  groups: Groups,
  faults: Pick<FaultController, 'processOf'>,
): Promise<Result<readonly string[], string>> {
  const own: string[] = [];
  const isOwn = (given: string) => specs.some(({ name, entry }) => name === given || entry === given);
  for (const given of names) {
    const members = groups.get(given)?.filter((member) => command === 'start' || isOwn(member));
    if (members?.length === 0)
      return err(`the run has no process of the group ${given}: clusterctl run start ${given} adds them`);
    if (members !== undefined) {
      own.push(...members);
      continue;
    }
    // A process that has a role runs already. So for `start`, such a word names an entry that the run has left out.
    const isOther = specs.some(({ etcdName }) => etcdName === given) || (command !== 'start' && role.test(given));
    const found = !isOwn(given) && isOther ? await faults.processOf(given) : ok(given);
    if (!found.ok) return found;
    own.push(found.value);
  }
  return ok(own);
}
