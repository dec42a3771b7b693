/**
 * Gives a test's web server or Redis its `$PORT` if the literal port in its command is taken, as by `start` or by another test. So it does
 * with a variable such as `APP_PORT`, if `start` runs the entry there. port-collisions.ts ends the test for a port that stays.
 */
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { ok } from '../../../base/result.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { system } from '../../../base/system/system.ts';
import { dotenvFiles } from '../../../supervisor/env-file/rules.ts';
import { runsEtcdMember } from '../../../supervisor/etcd/endpoint.ts';
import type { Address } from '../../../supervisor/participant.ts';
import type { Spec } from '../../../supervisor/plan.ts';
import { claimPort, releasePort } from '../../../supervisor/ports/claims.ts';
import { serverPort, withServerPort } from '../../../supervisor/ports/server-port.ts';
import type { ProcessSpec } from '../../../supervisor/process/spec.ts';
import { usesContainers } from '../../../supervisor/ready/container-command.ts';
import { isLocalhost } from '../../../supervisor/services/connection-string.ts';
import { type Move, movedAddress, movedCommand } from '../../../supervisor/services/moved-addresses.ts';
import { isOfThisMachine } from '../../../supervisor/services/network.ts';
import { protocolsOfVariable } from '../../../supervisor/services/protocols.ts';
import { readIfThere } from '../../../supervisor/small-files.ts';
import type { RunPlan } from '../../project/plan.ts';
import { processSettings } from '../../project/process-settings.ts';
import type { Report } from '../../report.ts';
import { redisPort, withRedisPort } from '../files/frameworks/redis.ts';
import { sharesData } from '../policy/consent.ts';
import { claimFreePort } from '../servers/free-port.ts';
import { searchedEnvironments } from '../servers/named-servers.ts';
import type { DevelopmentCopies } from './development-copies.ts';

/** Calls to `from` belong to the process of this name, which listens at `to`. */
export interface EntryMove extends Move {
  readonly name: string;
}

/** Returns the move of the test's entry whose command names this address. */
export function entryAt(moves: readonly EntryMove[], { host, port }: Address): EntryMove | undefined {
  return moves.find(({ from }) => from.port === port && (isLocalhost(host) || isOfThisMachine(host)));
}

export class MovedPorts {
  readonly #report: Report;
  /** By the name of the process, or null if its port stays. A reload keeps the decision. */
  readonly #moves = new Map<string, EntryMove | null>();
  /** The variables with moved ports, by the name of the process. */
  readonly #variables = new Map<string, Readonly<Record<string, string>>>();
  readonly #claimed: number[] = [];

  constructor(report: Report) {
    this.#report = report;
  }

  get moves(): readonly EntryMove[] {
    return [...this.#moves.values()].filter((move) => move !== null);
  }

  /** Resolves to the specs with the ports that the test can have. */
  async move(specs: readonly Spec[], plan: RunPlan, copies: DevelopmentCopies): Promise<readonly Spec[]> {
    const { config, options } = plan;
    const moved: Spec[] = [];
    for (const spec of specs) {
      const { name, command } = spec;
      const { all, cwd, port } = processSettings(spec, config, options);
      // Two servers must not have one folder.
      const keepsFolder = sharesData({ shareData: all.shareData === true }) || all.data !== null;
      const ofRedis = keepsFolder ? null : redisPort({ command, cwd }, readIfThere);
      const literal = serverPort(command) ?? ofRedis;
      const isOpen = options.isIsolated && options.members === null && literal === null && !this.#variables.has(name);
      if (isOpen && port !== null)
        this.#variables.set(name, await this.#moveVariables({ ...spec, cwd, port }, plan, copies));
      if (!options.isIsolated || literal === null || port === null || port === literal) {
        moved.push(spec);
        continue;
      }
      if (!this.#moves.has(name)) this.#moves.set(name, await this.#decide(name, literal, port));
      const withPort = ofRedis === null ? withServerPort : withRedisPort;
      moved.push(this.#moves.get(name) === null ? spec : { ...spec, command: withPort(command, port) });
    }
    return moved;
  }

  /** Returns the process with its moved variables, and a ready check that asks the test's server, and not the one that has the literal port. */
  lead(unled: ProcessSpec): ProcessSpec {
    const spec = { ...unled, env: { ...unled.env, ...this.#variables.get(unled.name) } };
    const { ready } = spec;
    const { moves } = this;
    if (moves.length === 0) return spec;
    if (ready.type === 'port') {
      const { port } = movedAddress({ host: ready.host ?? 'localhost', port: ready.port }, moves);
      return { ...spec, ready: { ...ready, port } };
    }
    return ready.type === 'http' ? { ...spec, ready: { ...ready, url: movedCommand(ready.url, moves) } } : spec;
  }

  isMoved(name: string): boolean {
    return this.#moves.get(name) != null;
  }

  async close(): Promise<void> {
    await Promise.all(this.#claimed.map(releasePort));
  }

  /** The first port becomes the entry's `$PORT`, unless the entry listens there too. Further ones, as for metrics, get free ports. */
  async #moveVariables(
    spec: Pick<ProcessSpec, 'name' | 'entry' | 'command' | 'cwd'> & { readonly port: number },
    plan: RunPlan,
    copies: DevelopmentCopies,
  ): Promise<Readonly<Record<string, string>>> {
    const { name, command, cwd } = spec;
    const held = runsEtcdMember(command) || usesContainers(command) ? [] : await copies.heldPorts(spec);
    // The application may load these files itself, and a variable that is set wins over them.
    const ofFiles = held.length === 0 ? [] : dotenvFiles.map((file) => parseEnv(readIfThere(join(cwd, file))));
    const named = portVariablesIn([...searchedEnvironments(plan), ...ofFiles]);
    const own = held.find(({ isOwn }) => isOwn)?.port;
    const variables: Record<string, string> = {};
    for (const [from, names] of named) {
      if (!held.some(({ port }) => port === from) || (from === own && names.join() === 'PORT')) continue;
      const isMain = own === undefined ? !this.isMoved(name) : from === own;
      const to = isMain ? ok(spec.port) : await claimFreePort();
      if (!to.ok) continue;
      if (isMain) this.#moves.set(name, entryMove(name, from, to.value));
      else this.#claimed.push(to.value);
      for (const variable of names) variables[variable] = String(to.value);
      this.#report(`${name} gets ${names[0]}=${to.value} for this test, because clusterctl start has port ${from}`);
    }
    return variables;
  }

  /** The claim keeps two tests that start together from both finding the port free. */
  async #decide(name: string, literal: number, port: number): Promise<EntryMove | null> {
    if ((await system.listening([literal])).length === 0 && (await claimPort(literal))) {
      this.#claimed.push(literal);
      return null;
    }
    this.#report(`${name} gets port ${port} for this test, because ${literal} is taken`);
    return entryMove(name, literal, port);
  }
}

function entryMove(name: string, from: number, to: number): EntryMove {
  return { name, from: { host: 'localhost', port: from }, to: { host: '127.0.0.1', port: to } };
}

/** Returns the names of PORT and `*_PORT` by their ports, that of PORT first. A store rarely takes its port from its clients' variable. */
function portVariablesIn(environments: readonly EnvironmentVariables[]): ReadonlyMap<number, readonly string[]> {
  const isOfApplication = (name: string): boolean =>
    /(?:^|_)PORT$/.test(name) && !name.startsWith('CLUSTERCTL_') && protocolsOfVariable(name).length === 0;
  const variables = environments.flatMap((env) => Object.entries(env)).filter(([name]) => isOfApplication(name));
  const byPort = Map.groupBy(
    variables.toSorted(([a], [b]) => Number(b === 'PORT') - Number(a === 'PORT')),
    ([, value]) => Number(value),
  );
  return new Map(byPort.entries().map(([port, own]) => [port, [...new Set(own.map(([name]) => name))]]));
}
