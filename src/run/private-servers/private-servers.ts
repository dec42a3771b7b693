/**
 * Gives a test its own data in place of the servers outside its run, or refuses the test. Every run has this, so no entry point can leave
 * it out. Under `start`, it does nothing.
 */
import { randomInt } from 'node:crypto';
import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { type Qualifier, qualifier } from '../../base/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { bindError } from '../../base/system/bind.ts';
import type { Redirect } from '../../faults/proxy/proxy.ts';
import { claimPort, releasePort } from '../../supervisor/ports/claims.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import { isSameAddress } from '../../supervisor/services/connection-string.ts';
import { type Move, movedAddress, movedCommand, movedVariables } from '../../supervisor/services/moved-addresses.ts';
import { protocolOfScheme } from '../../supervisor/services/protocols.ts';
import type { Service } from '../../supervisor/services/service.ts';
import type { OutsideCall } from '../../supervisor/services/undeclared.ts';
import type { RunPlan } from '../plan.ts';
import type { Report } from '../report.ts';
import { addressedText } from '../sharing/address-rules.ts';
import { ciRemedy, sharesAllData } from '../sharing/consent.ts';
import type { DevelopmentCopies } from '../sharing/development-copies.ts';
import type { DumpHandover } from './dumps.ts';
import { configuredHosts } from './other-hosts.ts';
import {
  describeServer,
  kindOf,
  type OutsideServer,
  outsideServers,
  searchedEnvironments,
  testsApplication,
  variablesOf,
} from './outside-servers.ts';
import { consentRemedy, notCopied, refusalText } from './rules.ts';
import type { ServerProcess } from './server-process.ts';
import type { Substitute } from './survey.ts';

/** Above the base ports of tests, and above memcached. The kernel hands none of them out by itself. */
const portMin = 11_300;
const portMax = 12_000;
const host = '127.0.0.1';

export class PrivateServers {
  readonly #report: Report;
  readonly #substitutes: Substitute[] = [];
  readonly #moves: Move[] = [];
  readonly #processes: ServerProcess[] = [];
  /** The servers that have been judged. A reload may add others. */
  readonly #known = new Set<string>();
  #plan: RunPlan | null = null;
  /** Whether PGHOST and PGPORT may lead to the private PostgreSQL, because the files name no other. */
  #hasOnePostgres = false;

  constructor(report: Report) {
    this.#report = report;
  }

  /** Whether a connection that ignores the variables could reach a server of development. */
  get guardsAddresses(): boolean {
    return this.#substitutes.some(({ type }) => type !== 'closed');
  }

  get moves(): readonly Move[] {
    return this.#moves;
  }

  /** What the tap does with connections to development's addresses. */
  get redirects(): readonly Redirect[] {
    const forbidden = this.#substitutes.filter(({ type }) => type === 'forbidden');
    return [...this.#moves, ...forbidden.map(({ address }) => ({ from: address, to: null }))];
  }

  /** Starts the private servers that the plan needs, unless they run. The error is the refusal. */
  async provide(plan: RunPlan): Promise<Result<void, string>> {
    if (!testsApplication(plan)) return ok(undefined);
    this.#plan = plan;
    const all = outsideServers(plan);
    const servers = all.filter((server) => !this.#known.has(describeServer(server)) && !this.#isMoved(server));
    const surveyed = await surveyOf(servers, plan, this.#report);
    if (!surveyed.ok) return surveyed;
    const started = await Promise.all(surveyed.value.map((substitute) => this.#start(substitute)));
    const refused = surveyed.value.flatMap(({ server }, at) => {
      const reason = started[at] ?? null;
      return reason === null ? [] : { server, reason: `its private server does not start (${reason})` };
    });
    if (refused.length > 0) return err(refusalText(refused, [], plan));
    for (const server of servers) this.#known.add(describeServer(server));
    this.#hasOnePostgres =
      this.#substitutes.filter(({ type }) => type === 'postgres').length === 1 &&
      all.every((server) => kindOf(server) !== 'postgres' || this.#isMoved(server)) &&
      !plan.planned.specs.some(({ command }) => protocolOfScheme('postgres')?.programs?.test(command));
    return ok(undefined);
  }

  /** Returns the refusal of a run without the tap, or null. Only the tap can lead a config file's address to a private server. */
  refusalWithoutTap(): string | null {
    const reason = 'no variable holds its address, and there is no tap: name the variable in env of its service';
    const refused = this.#substitutes.flatMap(({ type, server }) =>
      (type === 'postgres' || type === 'redis') && !hasPortVariable(server) ? { server, reason } : [],
    );
    return refused.length === 0 || this.#plan === null ? null : refusalText(refused, [], this.#plan);
  }

  /** Returns the services as the test has them. */
  services(declared: readonly Service[]): readonly Service[] {
    return declared.map((service) => {
      const addresses = service.addresses.map((address) => movedAddress(address, this.#moves));
      if (addresses.every((address, at) => address === service.addresses[at])) return service;
      const fileValues = { ...service.fileValues, ...movedVariables({}, this.#moves, [service]) };
      return { ...service, addresses, sockets: [], fileValues, isPrivate: true };
    });
  }

  /** Returns the variables that must change in `env`. */
  variablesIn(env: EnvironmentVariables): Readonly<Record<string, string>> {
    if (this.#moves.length === 0) return {};
    const moved = movedVariables(env, this.#moves, this.#plan?.services);
    const postgres = this.#substitutes.find(({ type }) => type === 'postgres');
    if (postgres === undefined || !this.#hasOnePostgres || env['PGPORT']) return moved;
    // Otherwise a plain `psql` or `dropdb` would reach development, by its socket.
    return { ...moved, PGHOST: host, PGPORT: String(movedAddress(postgres.address, this.#moves).port) };
  }

  /** Like `variablesIn`, but adds the variables that `env` lacks, for a program that may load the env files itself. */
  variablesFor(env: EnvironmentVariables): Readonly<Record<string, string>> {
    if (this.#plan === null || this.#moves.length === 0) return {};
    const { environment } = this.#plan;
    const ofFiles = searchedEnvironments(this.#plan).flatMap((own) =>
      Object.entries(movedVariables({ ...environment, ...own }, this.#moves)),
    );
    const lacking = ofFiles.filter(([name]) => env[name] === undefined).toReversed();
    return { ...Object.fromEntries(lacking), ...this.variablesIn(env) };
  }

  /** Returns the process with the private addresses. `loadsEnvFiles`: it may read variables that it was not given. */
  lead(spec: ProcessSpec, loadsEnvFiles: boolean): ProcessSpec {
    if (this.#moves.length === 0 || spec.endpoint !== null) return spec;
    const { command, env, ready } = spec;
    return {
      ...spec,
      command: movedCommand(command, this.#moves),
      env: { ...env, ...(loadsEnvFiles ? this.variablesFor(env) : this.variablesIn(env)) },
      ...(ready.type === 'exec' && { ready: { ...ready, command: movedCommand(ready.command, this.#moves) } }),
    };
  }

  /**
   * Resolves to the refusal if an undeclared address is that of a development copy of one of these processes, or to null. The application
   * would use a private server, and the test's own entry would be idle.
   */
  async refusalOfCopies(all: readonly ProcessSpec[], copies: DevelopmentCopies): Promise<string | null> {
    const undeclared = this.#substitutes.filter(({ server, type }) => server.service === null && type !== 'closed');
    for (const spec of undeclared.length === 0 ? [] : all)
      for (const copy of await copies.portsOf(spec)) {
        const found = undeclared.find(({ address }) => address.port === copy.port);
        if (found !== undefined) return addressedText('the test', copy, variablesOf(found.server));
      }
    return null;
  }

  /** Returns why the test must end if this call has gone to a server of development. Otherwise null. */
  harmOf(call: OutsideCall): string | null {
    const substitute = this.#substitutes.find(({ address }) => isSameAddress(address, call));
    if (substitute === undefined || substitute.type === 'closed') return null;
    const { server, type } = substitute;
    const consent = `${consentRemedy([server])}; ${ciRemedy}`;
    if (type === 'forbidden') return `${call.caller} calls ${describeServer(server)}, and ${notCopied}: ${consent}`;
    const variables = variablesOf(server).join(' or ');
    return `${call.caller} calls ${describeServer(server)}, and not the test's private server: make it take the address from ${variables || 'a variable that env of the service names'}; or, ${consent}`;
  }

  /** Returns what may explain a failure before the first fault. */
  failureHints(): readonly Qualifier[] {
    return this.#substitutes.flatMap(({ type, server }) => {
      const name = describeServer(server);
      if (type === 'redis')
        return qualifier(
          'caveat',
          `the test's private server for ${name} starts empty: if the application needs keys, write them with --prepare of a search, setup of a scenario, or a task`,
        );
      if (type !== 'closed' || variablesOf(server).length === 0) return [];
      return qualifier(
        'caveat',
        `${name} was down, so the test got a closed port for it: start it first, or give the entry that listens there the setting port`,
      );
    });
  }

  /** Resolves when the private servers and their data are gone. */
  async close(): Promise<void> {
    await Promise.all(this.#processes.splice(0).map((process) => process.stop()));
    await Promise.all(this.#moves.map(({ to }) => releasePort(to.port)));
  }

  #isMoved({ address }: OutsideServer): boolean {
    return address !== null && movedAddress(address, this.#moves) !== address;
  }

  /** Resolves to why the server does not start, or to null. */
  async #start(substitute: Substitute): Promise<string | null> {
    if (substitute.type !== 'forbidden') {
      const port = await claimFreePort();
      if (port === null) return `no port from ${portMin} to ${portMax} is free`;
      const started =
        substitute.type === 'closed'
          ? null
          : await (await import('./survey.ts')).startServer(substitute.template, port);
      if (started?.ok === false) return releasePort(port).then(() => started.error);
      if (started !== null) this.#processes.push(started.value);
      this.#moves.push({ from: substitute.address, to: { host, port } });
    }
    this.#substitutes.push(substitute);
    return null;
  }
}

/** Makes the dumps for all stacks of a search. The error is the refusal. */
export async function dumpForSearch(
  plan: RunPlan | null,
  onProgress: (text: string) => void,
): Promise<Result<DumpHandover, string>> {
  const none = ok({ env: {}, descriptors: [] });
  if (plan === null || !testsApplication(plan)) return none;
  const surveyed = await surveyOf(outsideServers(plan), plan, (notice) => {
    // Each run reports the hints itself.
    if (typeof notice === 'string') onProgress(notice);
  });
  if (!surveyed.ok) return surveyed;
  return surveyed.value.length === 0 ? none : ok((await import('./survey.ts')).dumpHandover());
}

async function surveyOf(
  all: readonly OutsideServer[],
  plan: RunPlan,
  report: Report,
): Promise<Result<readonly Substitute[], string>> {
  const servers = sharesAllData() ? [] : all;
  const hosts = await configuredHosts(plan);
  if (servers.some(({ service }) => service?.shareData !== true))
    return (await import('./survey.ts')).survey(servers, hosts, plan, report);
  return hosts.length === 0 ? ok([]) : err(refusalText([], hosts, plan));
}

/** Whether a variable holds the port. One with only the host cannot lead to a private server. */
function hasPortVariable({ service, mentions }: OutsideServer): boolean {
  return mentions.some(
    ({ variable, text }) =>
      variable !== null && (text !== null || variable.endsWith('PORT') || service?.env.includes(variable)),
  );
}

async function claimFreePort(): Promise<number | null> {
  const first = randomInt(portMax - portMin);
  for (let attempt = 0; attempt < portMax - portMin; attempt++) {
    const port = portMin + ((first + attempt) % (portMax - portMin));
    if (!(await claimPort(port))) continue;
    if ((await bindError(host, port)) === null) return port;
    await releasePort(port);
  }
  return null;
}
