import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { isQualifier } from '../../base/notice.ts';
import { endedText, type Qualifier, qualifier } from '../../base/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Relay } from '../../faults/links/relay.ts';
import { type Address, unrelayedCaller } from '../../supervisor/participant.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import { isLocalhost } from '../../supervisor/services/connection-string.ts';
import { type Move, movedAddress, movedCommand, movedVariables } from '../../supervisor/services/moved-addresses.ts';
import { isOfThisMachine } from '../../supervisor/services/network.ts';
import type { Service } from '../../supervisor/services/service.ts';
import { namesByPid } from '../addresses/outside-calls.ts';
import { portVariablesOf } from '../addresses/variables.ts';
import type { RunPlan } from '../project/plan.ts';
import { testsApplication } from '../project/tests-application.ts';
import type { Report } from '../report.ts';
import { addressedText } from './policy/address-rules.ts';
import { sharesAllData } from './policy/consent.ts';
import { CallRouter, type GuardedRun } from './routing/call-router.ts';
import type { DevelopmentCopies } from './routing/development-copies.ts';
import { type Leading, ledVariables, noLeading } from './routing/leading.ts';
import type { EntryMove } from './routing/moved-ports.ts';
import { Preloads } from './routing/preloads.ts';
import { Replacements, type TapCoverage } from './routing/replacements.ts';
import type { SandboxRole } from './routing/sandbox/sandbox.ts';
import { type DumpHandover, dumpHandover } from './servers/dumps.ts';
import { implicitService } from './servers/implicit-services.ts';
import { Listeners } from './servers/listeners.ts';
import { describeServer, namedServers, searchedEnvironments, variablesOf } from './servers/named-servers.ts';
import { configuredHosts } from './servers/other-hosts.ts';
import { noPrivateServer, otherHostsRefusal } from './servers/refusals.ts';
import { StandIns } from './servers/stand-ins.ts';

/** Who runs a program beside the processes: the command of `test`, any other command, or the user of the library. */
export type CommandRole = 'test' | 'step' | 'library';

const noTap: TapCoverage = { processes: false, commands: false, sockets: false };

export class PrivateServers {
  /** The processes that do not have the port in their command. Set this before `provide`. */
  entryMoves: readonly EntryMove[] = [];
  readonly router: CallRouter;
  readonly #report: Report;
  readonly #standIns = new StandIns();
  readonly #reported = new Set<string>();
  #plan: RunPlan | null = null;
  #run: GuardedRun | null = null;
  #relay: Relay | null = null;
  #tap = noTap;
  /** Null unless the test is guarded. */
  #replacements: Replacements | null = null;
  #preloads: Preloads | null = null;
  #leadings: Readonly<Record<CommandRole, Leading>> = { test: noLeading, step: noLeading, library: noLeading };

  constructor(report: Report) {
    this.#report = report;
    this.router = new CallRouter({
      standIns: this.#standIns,
      replacements: () => this.#replacements,
      run: () => this.#run,
      isTapped: () => this.#tap.processes,
      entryAt: (address) => this.#entryAt(address),
      services: () => this.services(true),
      report: (item) => this.#reportOnce(item),
    });
  }

  /** Whether the calls of this plan's processes need verdicts. */
  static guards(plan: RunPlan): boolean {
    return testsApplication(plan) && !sharesAllData();
  }

  /** Call this before `provide`, and before any process of the test can listen. */
  async begin(plan: RunPlan): Promise<void> {
    this.#plan = plan;
    if (!PrivateServers.guards(plan)) return;
    const listeners = await Listeners.survey(plan.options.callerPid);
    listeners.partsOfTest = (table) => namesByPid(this.#run?.processes() ?? [], table).keys();
    this.#replacements = new Replacements({
      listeners,
      standIns: this.#standIns,
      report: (notice) => (isQualifier(notice) ? this.#reportOnce(notice) : this.#report(notice)),
      plan: () => this.#plan ?? plan,
      relay: () => this.#relay,
      publishServices: async () => this.#run?.publishServices(),
      judge: (substitute) => this.router.judgeConnection(substitute),
    });
  }

  /** `relay` is null unless the run has faults on links. */
  setLinks(tap: TapCoverage, relay: Relay | null): void {
    [this.#tap, this.#relay] = [tap, relay];
  }

  attach(run: GuardedRun): void {
    this.#run = run;
    this.#standIns.onFolder(run.ownFolder);
  }

  /** Whether the commands beside the processes need verdicts too, because there is an outside store. */
  get guardsCommands(): boolean {
    return this.#replacements !== null && (this.#replacements.hasStore || this.entryMoves.length > 0);
  }

  /** Returns the program that executes a command in the sandbox, or undefined if it needs none. */
  sandboxFor(role: SandboxRole): readonly string[] | undefined {
    return this.#replacements?.sandbox.wrapperFor(role);
  }

  /** Whether a private server of the test has the rows of development. */
  get copiesRows(): boolean {
    return this.#replacements?.substitutes.all.some(({ kind }) => kind !== undefined && !kind.startsEmpty) === true;
  }

  /** Whether a client waits for a copy. */
  get isAwaited(): boolean {
    return this.#replacements?.substitutes.isAwaited === true;
  }

  /** What a command that reads the env files again must replace in them. */
  get leading(): Pick<Leading, 'moves' | 'socketMoves'> {
    return this.#leadings.step;
  }

  /** Starts the private servers that the files name, unless they run. The error says that the reported blockers refuse the test. */
  async provide(plan: RunPlan, onlyDumps = false): Promise<Result<void, string>> {
    this.#plan = plan;
    if (!testsApplication(plan)) return ok(undefined);
    const problem = this.#replacements?.sandbox.choiceProblem ?? null;
    if (problem !== null) return err(problem);
    this.router.forgetVerdicts();
    const named = namedServers(plan).filter(({ address }) => address === null || this.#entryAt(address) === undefined);
    const hosts = await configuredHosts(plan, named);
    const replacements = this.#replacements;
    const refused =
      (await replacements?.provide(named, this.#tap, hosts.length > 0 ? 'nothing' : onlyDumps ? 'dumps' : 'servers')) ??
      [];
    const blockers = [
      ...(hosts.length === 0 ? [] : [otherHostsRefusal(hosts, plan.config.testHosts ?? [])]),
      ...(refused.length === 0 ? [] : [noPrivateServer(refused)]),
    ];
    for (const blocker of blockers) this.#reportOnce(blocker);
    if (blockers.length > 0) return err(endedText(blockers));
    if (replacements === null || onlyDumps) return ok(undefined);

    const leadingOf = async (isTapped: boolean, isGuarded: boolean): Promise<Leading> =>
      this.#withEntryMoves(
        await replacements.leadingOf(unrelayedCaller, { isTapped, isGuarded, isProcess: false, tap: this.#tap }),
      );
    const isTapped = this.#tap.commands;
    this.#leadings = {
      test: await leadingOf(isTapped, false),
      step: await leadingOf(isTapped, true),
      library: plan.options.callerPid === undefined ? noLeading : await leadingOf(false, false),
    };
    if (!this.#tap.processes || (!isTapped && this.guardsCommands))
      this.#preloads ??= await Preloads.open(this.#standIns, (caller, target) =>
        this.router.judgePreloaded(caller, target),
      );
    return ok(undefined);
  }

  /** Returns the services as the test has them. `isListed` leaves out the private servers that no file declares and no client has used. */
  services(isListed: boolean): readonly Service[] {
    const declared = this.#plan?.services ?? [];
    const substitutes = this.#replacements?.substitutes;
    const own = new Map(
      (substitutes?.all ?? []).flatMap((substitute) => {
        const name = substitutes?.serviceOf(substitute) ?? null;
        return name === null ? [] : [[name, substitute] as const];
      }),
    );
    const implicit = [...own].flatMap(([name, { isUsed }]) =>
      (isUsed || !isListed) && !declared.some((service) => service.name === name) ? implicitService(name, []) : [],
    );
    const { moves } = this.#leadings.step;
    return [...declared, ...implicit].map((service) => {
      const substitute = own.get(service.name);
      const closed = service.addresses.map((address) =>
        movedAddress(address, [...this.entryMoves, ...(this.#replacements?.closed ?? [])]),
      );
      if (substitute === undefined && closed.every((address, at) => address === service.addresses[at])) return service;
      const fileValues = { ...service.fileValues, ...movedVariables({}, moves, [service]) };
      return {
        ...service,
        addresses: substitute === undefined ? closed : [substitute.address],
        sockets: [],
        fileValues,
        isPrivate: true,
      };
    });
  }

  /** Returns the variables that must change in `env` for a command, which may also load the env files itself. */
  variablesFor(env: EnvironmentVariables, role: CommandRole): Readonly<Record<string, string>> {
    // The preloaded files end with the test, whereas the library's user may keep the variables.
    const isPreloaded = role !== 'library' && this.guardsCommands && !this.#tap.commands;
    return {
      ...this.#variablesWithFiles(env, this.#leadings[role]),
      ...(isPreloaded && this.#preloads?.variablesFor(env, unrelayedCaller)),
    };
  }

  /** Returns the variables of the library's caller that name a running server which the test replaces, with their new values. */
  replacedIn(env: EnvironmentVariables): Readonly<Record<string, string>> {
    const { moves, socketMoves } = this.#leadings.library;
    const isClosed = ({ from }: Move): boolean => this.#replacements?.closed.some((one) => one.from === from) === true;
    return movedVariables(
      env,
      moves.filter((move) => !isClosed(move)),
      this.#plan?.services,
      socketMoves,
    );
  }

  /** Resolves to the process with the addresses of the stand-ins. `loadsEnvFiles`: it may read variables that it was not given. */
  async lead(spec: ProcessSpec, loadsEnvFiles: boolean): Promise<ProcessSpec> {
    if (this.#replacements === null || spec.endpoint !== null) return spec;
    const { name, command, env, ready } = spec;
    const isTapped = this.#tap.processes;
    const ofServers = await this.#replacements.leadingOf(name, {
      isTapped,
      isGuarded: true,
      isProcess: true,
      tap: this.#tap,
    });
    const leading = this.#withEntryMoves(ofServers, env);
    const led = loadsEnvFiles ? this.#variablesWithFiles(env, leading) : this.#variablesIn(env, leading);
    const added = { ...led, ...(!isTapped && this.#preloads?.variablesFor(env, name)) };
    // Faults do not hit a ready check.
    const ofCheck = {
      ...Object.fromEntries(Object.keys(added).map((key) => [key, env[key]])),
      ...this.variablesFor(env, 'step'),
    };
    const [sandbox, checkLauncher] = [this.sandboxFor('process'), this.sandboxFor('command')];
    return {
      ...spec,
      ...(sandbox && { sandbox }),
      ...(checkLauncher && { checkLauncher }),
      command: movedCommand(command, leading.moves),
      env: { ...env, ...added },
      ...(Object.keys(ofCheck).length > 0 && { readyEnv: { ...ofCheck, ...spec.readyEnv } }),
      ...(ready.type === 'exec' && {
        ready: { ...ready, command: movedCommand(ready.command, this.#leadings.step.moves) },
      }),
    };
  }

  /** Call this with the output of a process. It ends the test if a client has not followed the variables. */
  readOutput(name: string, output: Buffer): void {
    for (const blocker of this.#replacements?.sandbox.deniedCallsIn(name, output) ?? []) this.#reportOnce(blocker);
    for (const { server, kind, address } of this.#replacements?.substitutes.all ?? [])
      if (kind?.defaults?.signsOfMiss(address).some((sign) => output.includes(sign)))
        this.#reportOnce(
          qualifier(
            'reaches-development',
            `${name} has called ${describeServer(server)}, and not the test's private server, so its login has failed: ${kind.defaults.remedy}`,
          ),
        );
  }

  /**
   * Resolves to the refusal if an undeclared address is that of a development copy of one of these processes, or to null. The application
   * would use a private server, and the test's own entry would be idle.
   */
  async refusalOfCopies(all: readonly ProcessSpec[], copies: DevelopmentCopies): Promise<string | null> {
    const undeclared = (this.#replacements?.substitutes.all ?? []).filter(
      ({ server, kind }) => kind !== undefined && server.service === null && server.mentions.length > 0,
    );
    for (const spec of undeclared.length === 0 ? [] : all)
      for (const copy of await copies.portsOf(spec)) {
        const found = undeclared.find(({ server }) => server.address?.port === copy.port);
        if (found !== undefined) return addressedText('the test', copy, variablesOf(found.server));
      }
    return null;
  }

  /** Returns what may explain a failure before the first fault. */
  failureHints(hasRunCommands = false): readonly Qualifier[] {
    const replacements = this.#replacements;
    return replacements === null
      ? []
      : [...replacements.sandbox.failureHints(hasRunCommands), ...replacements.failureHints()];
  }

  /** Resolves when the private servers and their data are gone. */
  async close(): Promise<void> {
    this.#standIns.close();
    await this.#replacements?.close();
  }

  #entryAt({ host, port }: Address): EntryMove | undefined {
    return this.entryMoves.find(({ from }) => from.port === port && (isLocalhost(host) || isOfThisMachine(host)));
  }

  /** Without the tap, the variables in `env` have the ports at which the relay leads its process to the others. */
  #withEntryMoves(leading: Leading, env: EnvironmentVariables = {}): Leading {
    const moves = this.entryMoves.map(({ name, from, to }) => {
      const [variable = ''] = portVariablesOf({ name, entry: name });
      return { from, to: { ...to, port: Number(env[variable] ?? to.port) } };
    });
    return { ...leading, moves: [...moves, ...leading.moves] };
  }

  #variablesIn(env: EnvironmentVariables, leading: Leading): Readonly<Record<string, string>> {
    // A running Spring would fork the application outside the test.
    return {
      ...(this.guardsCommands && { DISABLE_SPRING: '1' }),
      ...ledVariables(env, leading, this.#plan?.services ?? []),
    };
  }

  /** Also adds the variables of the files that `env` lacks. */
  #variablesWithFiles(env: EnvironmentVariables, leading: Leading): Readonly<Record<string, string>> {
    if (this.#plan === null || this.#replacements === null) return {};
    const { environment } = this.#plan;
    const ofFiles = searchedEnvironments(this.#plan).flatMap((own) =>
      Object.entries(movedVariables({ ...environment, ...own }, leading.moves, [], leading.socketMoves)),
    );
    const lacking = ofFiles.filter(([name]) => env[name] === undefined).toReversed();
    return { ...Object.fromEntries(lacking), ...this.#variablesIn(env, leading) };
  }

  #reportOnce(item: Qualifier): void {
    if (!this.#reported.has(item.text)) this.#report(item);
    this.#reported.add(item.text);
  }
}

/** Makes the dumps for all stacks of a search. The error has the blockers that refuse it. */
export async function dumpForSearch(
  plan: RunPlan | null,
  onProgress: (text: string) => void,
): Promise<Result<DumpHandover, readonly Qualifier[]>> {
  if (plan === null || !testsApplication(plan)) return ok({ env: {}, descriptors: [] });
  const blockers: Qualifier[] = [];
  const servers = new PrivateServers((notice) => {
    // Each run reports the hints itself.
    if (typeof notice === 'string') onProgress(notice);
    else if (isQualifier(notice) && notice.level === 'blocker') blockers.push(notice);
  });
  try {
    await servers.begin(plan);
    // Each run refuses what needs the tap.
    servers.setLinks({ processes: true, commands: true, sockets: true }, null);
    const provided = await servers.provide(plan, true);
    return provided.ok ? ok(dumpHandover(plan.environment, onProgress)) : err(blockers);
  } finally {
    await servers.close();
  }
}
