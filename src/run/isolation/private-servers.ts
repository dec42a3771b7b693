/** Keeps the programs of a test from outside servers: it chooses their routing, and gives them its variables and launchers. */
import { join } from 'node:path';
import { isQualifier } from '../../base/notices/notice.ts';
import { endedText, type Qualifier, qualifier } from '../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import type { Relay } from '../../faults/links/relay.ts';
import type { CallJudge } from '../../faults/proxy/tap/call-judge.ts';
import { type Participant, unrelayedCaller } from '../../supervisor/participant.ts';
import type { CommandGuard } from '../../supervisor/process/launcher.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import { movedAddress, movedCommand, movedVariables, schemesOf } from '../../supervisor/services/moved-addresses.ts';
import type { Service } from '../../supervisor/services/service.ts';
import type { OutsideCall } from '../../supervisor/services/undeclared.ts';
import { namesByPid } from '../addresses/outside-calls.ts';
import { portVariablesOf } from '../addresses/variables.ts';
import { stateDirOf } from '../options.ts';
import { implicitService } from '../project/implicit-services.ts';
import type { RunPlan } from '../project/plan.ts';
import { testsApplication } from '../project/tests-application.ts';
import type { Report } from '../report.ts';
import { addressedText } from './policy/address-rules.ts';
import { sharesAllData } from './policy/consent.ts';
import { CallRouter, type RouterContext } from './routing/call-router.ts';
import type { DevelopmentCopies } from './routing/development-copies.ts';
import { type EntryMove, entryAt } from './routing/moved-ports.ts';
import { ledVariables, noRedirects, type Redirects, redirectsOf } from './routing/redirects.ts';
import type { Routing } from './routing/routing.ts';
import { deniedServers } from './routing/sandbox/denied-servers.ts';
import { Sandbox, sandboxChoiceProblem } from './routing/sandbox/sandbox.ts';
import { Survey } from './routing/survey.ts';
import { type Tap, tapRouting } from './routing/tap-routing.ts';
import { VariableRouting } from './routing/variable-routing.ts';
import { CallGuard } from './servers/call-guard.ts';
import { type DumpHandover, dumpHandover } from './servers/dumps.ts';
import { Listeners } from './servers/listeners.ts';
import { describeServer, namedServers, searchedEnvironments, variablesOf } from './servers/named-servers.ts';
import { configuredHosts } from './servers/other-hosts.ts';
import { noPrivateServer, otherHostsRefusal } from './servers/refusals.ts';
import { Replacements } from './servers/replacements.ts';
import { TestSockets } from './servers/test-sockets.ts';

/** Who runs a program beside the processes: the command of `test`, any other command, or the user of the library. */
export type CommandRole = 'test' | 'step' | 'library';

export interface Links {
  readonly tap: Tap | null;
  /** Null unless the run has faults on links. */
  readonly relay: Relay | null;
  /** The members of a cluster that runs elsewhere. */
  readonly remote: readonly Participant[];
}

export interface GuardedRun extends Omit<RouterContext, 'services' | 'report'> {
  /** Has a folder removed even if this process is killed. */
  ownFolder(folder: string): void;
  isEnding(): boolean;
}

interface Guarded {
  readonly survey: Survey;
  readonly router: CallRouter;
  readonly ofProcesses: Routing;
  readonly ofCommands: Routing;
}

export class PrivateServers {
  readonly #report: Report;
  readonly #testSockets = new TestSockets();
  readonly #sandbox = new Sandbox(this.#testSockets);
  readonly #reported = new Set<string>();
  #plan: RunPlan;
  /** Attached later, because the run is created after the variables of its processes. */
  #run: GuardedRun | null = null;
  /** Null unless the calls need verdicts. */
  #guarded: Guarded | null = null;
  #redirects: Readonly<Record<CommandRole, Redirects>> = { test: noRedirects, step: noRedirects, library: noRedirects };

  private constructor(plan: RunPlan, report: Report) {
    [this.#plan, this.#report] = [plan, report];
  }

  /** Whether the calls of this plan's processes need verdicts. */
  static guards(plan: RunPlan): boolean {
    return testsApplication(plan) && !sharesAllData();
  }

  /** Call this before any process of the test can listen. */
  static async open(plan: RunPlan, links: Links, report: Report): Promise<PrivateServers> {
    const servers = new PrivateServers(plan, report);
    if (PrivateServers.guards(plan))
      servers.#guarded = servers.#guard(await Listeners.survey(plan.options.callerPid), links);
    return servers;
  }

  attach(run: GuardedRun): void {
    this.#run = run;
    this.#testSockets.onFolder(run.ownFolder);
  }

  /** The tap asks here. */
  readonly judgeCall: CallJudge = async (caller, target) =>
    this.#guarded?.router.judgeTapped(caller, target) ?? { type: 'direct' };

  /** Whether only their open connections and their output can show that processes have reached an outside server. */
  get needsWatch(): boolean {
    return this.#guarded?.ofProcesses.seesAllCalls === false;
  }

  /** Call this for each connection that a process has open. It ends the test if that has gone to an outside server. */
  async judgeOpenCall(call: OutsideCall): Promise<void> {
    if (this.needsWatch) await this.#guarded?.router.judgeOpenCall(call);
  }

  /** Call this with the output of a process. It ends the test if a client has not followed the variables. */
  readOutput(name: string, output: Buffer): void {
    for (const blocker of this.#guarded?.ofProcesses.readOutput(name, output) ?? []) this.#reportOnce(blocker);
  }

  /** What must start a command. Empty if the rule does not cover commands. */
  get commandGuard(): CommandGuard {
    return this.#ofCommands?.guardFor('command') ?? {};
  }

  /** Whether a private server of the test has the rows of development. */
  get copiesRows(): boolean {
    return this.#guarded?.survey.replacements.all.some(({ kind }) => kind !== undefined && !kind.startsEmpty) === true;
  }

  /** Whether a client waits for a copy. */
  get isAwaited(): boolean {
    return this.#guarded?.survey.replacements.isAwaited === true;
  }

  /** What a command that reads the env files again must replace in them. */
  get redirects(): Pick<Redirects, 'moves' | 'socketMoves'> {
    return this.#redirects.step;
  }

  /** Starts the private servers that the files name, unless they run. The error says that the reported blockers refuse the test. */
  async provide(
    plan: RunPlan,
    entryMoves: readonly EntryMove[],
    work: 'dumps' | 'servers' = 'servers',
  ): Promise<Result<void, string>> {
    this.#plan = plan;
    if (!testsApplication(plan)) return ok(undefined);
    const problem = sandboxChoiceProblem();
    if (problem !== null) return err(problem);
    const named = namedServers(plan).filter(
      ({ address }) => address === null || entryAt(entryMoves, address) === undefined,
    );
    const hosts = await configuredHosts(plan, named);
    const blockers = hosts.length === 0 ? [] : [otherHostsRefusal(hosts, plan.config.testHosts ?? [])];
    if (this.#guarded !== null) {
      const { survey, router, ofProcesses, ofCommands } = this.#guarded;
      router.forgetVerdicts();
      survey.entryMoves = entryMoves;
      const refused = [...(await survey.take(plan, named)), ...(await ofProcesses.prepare('process'))];
      if (ofCommands !== ofProcesses) refused.push(...((await this.#ofCommands?.prepare('command')) ?? []));
      if (refused.length + blockers.length === 0)
        refused.push(...(await survey.prepare(work, (notice) => this.#reportOnce(notice))));
      if (refused.length > 0) blockers.push(noPrivateServer(refused));
    }
    for (const blocker of blockers) this.#reportOnce(blocker);
    if (blockers.length > 0) return err(endedText(blockers));
    if (this.#guarded === null || work === 'dumps') return ok(undefined);

    const { survey, ofCommands } = this.#guarded;
    const ofLibrary = async () => redirectsOf(survey, unrelayedCaller, { sources: ['named', 'default'] });
    this.#redirects = {
      test: this.#withEntryMoves(await ofCommands.redirectsFor(unrelayedCaller, 'command', false)),
      step: this.#withEntryMoves(await ofCommands.redirectsFor(unrelayedCaller, 'command', true)),
      library: plan.options.callerPid === undefined ? noRedirects : this.#withEntryMoves(await ofLibrary()),
    };
    return ok(undefined);
  }

  /** Returns the services as the test has them. `isListed` leaves out the private servers that no file declares and no client has used. */
  services(isListed: boolean): readonly Service[] {
    const declared = this.#plan.services;
    const survey = this.#guarded?.survey;
    const own = new Map(
      (survey?.replacements.all ?? []).flatMap((replacement) => {
        const name = survey?.replacements.serviceOf(replacement) ?? null;
        return name === null ? [] : [[name, replacement] as const];
      }),
    );
    const implicit = [...own].flatMap(([name, { isUsed }]) =>
      (isUsed || !isListed) && !declared.some((service) => service.name === name) ? implicitService(name, []) : [],
    );
    const { moves } = this.#redirects.step;
    return [...declared, ...implicit].map((service) => {
      const replacement = own.get(service.name);
      const closed = service.addresses.map((address) =>
        movedAddress(address, [...(survey?.entryMoves ?? []), ...(survey?.closed.moves ?? [])]),
      );
      if (replacement === undefined && closed.every((address, at) => address === service.addresses[at])) return service;
      const fileValues = { ...service.fileValues, ...movedVariables({}, moves, [service]) };
      return {
        ...service,
        addresses: replacement === undefined ? closed : [replacement.address],
        sockets: [],
        fileValues,
        isPrivate: true,
      };
    });
  }

  /** Returns the variables that must change in `env` for a command, which may also load the env files itself. */
  variablesFor(env: EnvironmentVariables, role: CommandRole): Readonly<Record<string, string>> {
    const redirected = this.#variablesWithFiles(env, this.#redirects[role]);
    // The preloaded files end with the test, whereas the library's user may keep the variables.
    const routing = role === 'library' ? null : this.#ofCommands;
    return { ...redirected, ...routing?.variablesFor(env, unrelayedCaller), ...(routing && this.#ownGradle(env)) };
  }

  /** Returns the variables of the library's caller that name a running server which the test replaces, with their new values. */
  replacedIn(env: EnvironmentVariables): Readonly<Record<string, string>> {
    const { moves, socketMoves } = this.#redirects.library;
    const closed = this.#guarded?.survey.closed.moves.map(({ from }) => from) ?? [];
    const running = moves.filter(({ from }) => !closed.includes(from));
    return movedVariables(env, running, this.#plan.services, socketMoves);
  }

  /** Resolves to the process with the addresses of the replacements. `loadsEnvFiles`: it may read variables that it was not given. */
  async lead(spec: ProcessSpec, loadsEnvFiles: boolean): Promise<ProcessSpec> {
    if (this.#guarded === null) return spec;
    const { launcher, sandbox: checkLauncher = launcher } = this.commandGuard;
    if (spec.endpoint !== null) return { ...spec, ...(checkLauncher && { checkLauncher }) };
    const { ofProcesses } = this.#guarded;
    const { name, command, env, ready, stop } = spec;
    const redirects = this.#withEntryMoves(await ofProcesses.redirectsFor(name, 'process', true), env);
    const led = loadsEnvFiles ? this.#variablesWithFiles(env, redirects) : this.#variablesIn(env, redirects);
    const added = { ...led, ...ofProcesses.variablesFor(env, name), ...this.#ownGradle(env) };
    // Faults do not hit a ready check.
    const ofCheck = {
      ...Object.fromEntries(Object.keys(added).map((key) => [key, env[key]])),
      ...this.variablesFor(env, 'step'),
    };
    const { sandbox } = ofProcesses.guardFor('process');
    const { moves } = this.#redirects.step;
    return {
      ...spec,
      ...(sandbox && { sandbox }),
      ...(checkLauncher && { checkLauncher }),
      command: movedCommand(command, redirects.moves),
      env: { ...env, ...added },
      readyEnv: { ...ofCheck, ...spec.readyEnv },
      ...(ready.type === 'exec' && { ready: { ...ready, command: movedCommand(ready.command, moves) } }),
      ...(stop !== undefined && { stop: movedCommand(stop, moves) }),
    };
  }

  /**
   * Resolves to the refusal if an undeclared address is that of a development copy of one of these processes, or to null. The application
   * would use a private server, and the test's own entry would be idle.
   */
  async refusalOfCopies(all: readonly ProcessSpec[], copies: DevelopmentCopies): Promise<string | null> {
    const undeclared = (this.#guarded?.survey.replacements.all ?? []).filter(
      ({ server, kind }) => kind !== undefined && server.service === null && server.mentions.length > 0,
    );
    for (const spec of undeclared.length === 0 ? [] : all)
      for (const copy of await copies.portsOf(spec)) {
        const found = undeclared.find(({ server }) => server.address?.port === copy.port);
        if (found !== undefined) return addressedText('the test', copy, variablesOf(found.server));
      }
    return null;
  }

  /** Returns what may explain a failure before the first fault. `failure` is what is known of the failed commands. */
  failureHints(failure = ''): readonly Qualifier[] {
    if (this.#guarded === null) return [];
    const { survey, ofProcesses } = this.#guarded;
    const seesAllCalls = this.#ofCommands?.seesAllCalls === true && this.#plan.options.callerPid === undefined;
    const empty = survey.replacements.all.filter(({ kind, isUsed }) => isUsed && kind?.startsEmpty === true);
    return [
      ...ofProcesses.failureHints(failure),
      ...empty.map(({ server }) =>
        qualifier(
          'empty-server',
          `the test's private server for ${describeServer(server)} starts empty: if the application needs keys, write them with --prepare of a search, setup of a scenario, or a task`,
        ),
      ),
      ...survey.replacements.failureHints(),
      ...survey.closed.failureHints(seesAllCalls),
    ];
  }

  /** Refuses a test that has needed a database which its copy lacks, and reports the calls that the sandbox has denied. */
  async look(): Promise<void> {
    await Promise.all([this.#reportDeniedCalls(), this.#guarded?.survey.replacements.look()]);
  }

  /** Says which denied calls `look` may have missed. Call this after the last look. */
  async nameUnreportedCalls(): Promise<void> {
    for (const hint of await this.#sandbox.unreportedCalls()) this.#reportOnce(hint);
  }

  /** Resolves to the lower-case names of a service's tables that have no transactions. Empty unless it is a private MySQL. */
  async tablesWithoutTransactions(service: string): Promise<readonly string[]> {
    return (await this.#guarded?.survey.replacements.serverOf(service)?.tablesWithoutTransactions()) ?? [];
  }

  /** Resolves when the private servers and their data are gone. */
  async close(): Promise<void> {
    // No look follows a failed start, a check or a `stop` command.
    await this.#reportDeniedCalls().catch(() => {});
    this.#testSockets.close();
    const survey = this.#guarded?.survey;
    await Promise.all([this.#sandbox.close(), survey?.replacements.close(), survey?.closed.close()]);
  }

  /** Null if the rule does not cover commands. */
  get #ofCommands(): Routing | null {
    return this.#guarded?.survey.coversCommands ? this.#guarded.ofCommands : null;
  }

  /** This is the only place that asks whether there is a tap. */
  #guard(listeners: Listeners, { tap, relay, remote }: Links): Guarded {
    const testSockets = this.#testSockets;
    const processes = () => this.#run?.processes() ?? [];
    const publishServices = async () => this.#run?.publishServices();
    listeners.partsOfTest = (table) => namesByPid(processes(), table).keys();
    const guard = new CallGuard(listeners, this.#plan);
    const replacements: Replacements = new Replacements({
      guard,
      listeners,
      testSockets,
      relay,
      publishServices,
      report: (notice) => this.#reportOnce(notice),
      plan: () => this.#plan,
      isEnding: () => this.#run?.isEnding() === true,
      serverSandbox: async () => {
        const replaced = replacements.all.map(({ server }) => server);
        return this.#sandbox.wrapperDenying(
          await deniedServers(guard, { role: 'process' }, replaced, listeners.oldPorts),
        );
      },
      judge: (server, role, port) => router.judgeConnection(server, role, port),
    });
    const survey = new Survey(this.#plan, guard, listeners, replacements);
    const router: CallRouter = new CallRouter(survey, {
      processes,
      publishServices,
      participants: () => this.#run?.participants() ?? remote,
      copyText: (caller, port) => this.#run?.copyText(caller, port) ?? null,
      services: () => this.services(true),
      report: (item) => this.#reportOnce(item),
    });
    const byVariables = new VariableRouting(survey, router, testSockets, this.#sandbox);
    const ofProcesses = tap === null ? byVariables : tapRouting(tap, survey);
    return { survey, router, ofProcesses, ofCommands: tap?.commandLauncher === null ? byVariables : ofProcesses };
  }

  /**
   * Gives Gradle its own registry of daemons. In the developer's, it would unregister the daemon that it cannot reach, and the developer's
   * next build would run in the daemon of the test.
   */
  #ownGradle({ GRADLE_OPTS = '' }: EnvironmentVariables): Readonly<Record<string, string>> {
    const option = `"-Dorg.gradle.daemon.registry.base=${join(stateDirOf(this.#plan.options), 'gradle-daemons')}"`;
    return { GRADLE_OPTS: GRADLE_OPTS.includes(option) ? GRADLE_OPTS : `${GRADLE_OPTS} ${option}`.trim() };
  }

  /** Without the tap, the variables in `env` have the ports at which the relay leads its process to the others. */
  #withEntryMoves(redirects: Redirects, env: EnvironmentVariables = {}): Redirects {
    const moves = (this.#guarded?.survey.entryMoves ?? []).map(({ name, from, to }) => {
      const [variable = ''] = portVariablesOf({ name, entry: name });
      return { from, to: { ...to, port: Number(env[variable] ?? to.port) } };
    });
    return { ...redirects, moves: [...moves, ...redirects.moves] };
  }

  #variablesIn(env: EnvironmentVariables, redirects: Redirects): Readonly<Record<string, string>> {
    // A running Spring would fork the application outside the test.
    return {
      ...(this.#ofCommands && { DISABLE_SPRING: '1' }),
      ...ledVariables(env, redirects, this.#plan.services),
    };
  }

  /** Also adds the variables of the files that `env` lacks. */
  #variablesWithFiles(env: EnvironmentVariables, redirects: Redirects): Readonly<Record<string, string>> {
    if (this.#guarded === null) return {};
    const { environment } = this.#plan;
    const ofFiles = searchedEnvironments(this.#plan).flatMap((own) => {
      const all = { ...environment, ...own };
      const moved = movedVariables(all, redirects.moves, [], redirects.socketMoves);
      return Object.entries({ ...schemesOf(moved, all), ...moved });
    });
    const lacking = ofFiles.filter(([name]) => env[name] === undefined).toReversed();
    return { ...Object.fromEntries(lacking), ...this.#variablesIn(env, redirects) };
  }

  async #reportDeniedCalls(): Promise<void> {
    for (const notice of await this.#sandbox.deniedCalls()) this.#reportOnce(notice);
  }

  #reportOnce(notice: Parameters<Report>[0]): void {
    if (!isQualifier(notice) || !this.#reported.has(notice.text)) this.#report(notice);
    if (isQualifier(notice)) this.#reported.add(notice.text);
  }
}

/** Makes the dumps for all stacks of a search. The error has the blockers that refuse it. */
export async function dumpForSearch(
  plan: RunPlan | null,
  onProgress: (text: string) => void,
): Promise<Result<DumpHandover, readonly Qualifier[]>> {
  if (plan === null || !testsApplication(plan)) return ok({ env: {}, descriptors: [] });
  const blockers: Qualifier[] = [];
  // Each run refuses what needs the tap.
  const links = { tap: { commandLauncher: [], redirectsSockets: true }, relay: null, remote: [] };
  const servers = await PrivateServers.open(plan, links, (notice) => {
    // Each run reports the hints itself.
    if (typeof notice === 'string') onProgress(notice);
    else if (isQualifier(notice) && notice.level === 'blocker') blockers.push(notice);
  });
  try {
    const provided = await servers.provide(plan, [], 'dumps');
    return provided.ok ? ok(dumpHandover(plan.environment, onProgress)) : err(blockers);
  } finally {
    await servers.close();
  }
}
