/** Gives a test's web server or Redis its `$PORT` if the literal port in its command is taken, as by `start` or by another test. */
import { relative } from 'node:path';
import { qualifier } from '../../../base/qualifier.ts';
import { system } from '../../../base/system/system.ts';
import type { Address } from '../../../supervisor/participant.ts';
import type { Spec } from '../../../supervisor/plan.ts';
import { claimPort, releasePort } from '../../../supervisor/ports/claims.ts';
import { serverPort, withServerPort } from '../../../supervisor/ports/server-port.ts';
import type { ProcessSpec } from '../../../supervisor/process/spec.ts';
import { isLocalhost } from '../../../supervisor/services/connection-string.ts';
import { type Move, movedAddress, movedCommand } from '../../../supervisor/services/moved-addresses.ts';
import { isOfThisMachine } from '../../../supervisor/services/network.ts';
import { readIfThere } from '../../../supervisor/small-files.ts';
import { procfileLocation } from '../../options.ts';
import type { RunPlan } from '../../project/plan.ts';
import { processSettings } from '../../project/process-settings.ts';
import { readProcfile } from '../../project/read-procfile.ts';
import type { Report } from '../../report.ts';
import { redisPort, withRedisPort } from '../files/frameworks/redis.ts';
import { sharesData } from '../policy/consent.ts';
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
  readonly #claimed: number[] = [];

  constructor(report: Report) {
    this.#report = report;
  }

  get moves(): readonly EntryMove[] {
    return [...this.#moves.values()].filter((move) => move !== null);
  }

  /** Resolves to the specs with the ports that the test can have. */
  async move(specs: readonly Spec[], { config, options }: RunPlan): Promise<readonly Spec[]> {
    const moved: Spec[] = [];
    for (const spec of specs) {
      const { name, command } = spec;
      const { all, cwd, port } = processSettings(spec, config, options);
      // Two servers must not have one folder.
      const keepsFolder = sharesData({ shareData: all.shareData === true }) || all.data !== null;
      const ofRedis = keepsFolder ? null : redisPort({ command, cwd }, readIfThere);
      const literal = serverPort(command) ?? ofRedis;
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

  /** Returns the process with a ready check that asks the test's server, and not the one that has the literal port. */
  lead(spec: ProcessSpec): ProcessSpec {
    const { ready } = spec;
    const { moves } = this;
    if (moves.length === 0) return spec;
    if (ready.type === 'port') {
      const { port } = movedAddress({ host: ready.host ?? 'localhost', port: ready.port }, moves);
      return { ...spec, ready: { ...ready, port } };
    }
    return ready.type === 'http' ? { ...spec, ready: { ...ready, url: movedCommand(ready.url, moves) } } : spec;
  }

  /** Names the line of each command that still has a port at which `start` runs the same entry. */
  async reportUnmoved(all: readonly ProcessSpec[], { options }: RunPlan, copies: DevelopmentCopies): Promise<void> {
    for (const spec of options.isIsolated && options.members === null ? all : []) {
      // The default in `${PORT:-3000}` is not used.
      const command = spec.command.replace(/\$\{(\w+):?[-=][^}]*\}/g, (text, name: string) =>
        spec.env[name] ? '' : text,
      );
      const named = (command.match(/\b\d{4,5}\b/g) ?? []).map(Number);
      const isOpen = named.length > 0 && spec.endpoint === null && this.#moves.get(spec.name) == null;
      const copy = isOpen ? (await copies.portsOf(spec)).find(({ port }) => named.includes(port)) : undefined;
      if (copy === undefined) continue;
      const file = procfileLocation(options);
      const procfile = readProcfile(file, () => {}, true);
      const entry = procfile.ok ? procfile.value.entries.find(({ name }) => name === spec.entry) : undefined;
      const place = entry === undefined ? '' : `${relative('.', file)}:${entry.line}: `;
      this.#report(
        qualifier(
          'port-in-use',
          `${place}${spec.entry} has port ${copy.port}, at which clusterctl start runs it, and a test cannot move it: write $PORT there`,
        ),
      );
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#claimed.map(releasePort));
  }

  /** The claim keeps two tests that start together from both finding the port free. */
  async #decide(name: string, literal: number, port: number): Promise<EntryMove | null> {
    if ((await system.listening([literal])).length === 0 && (await claimPort(literal))) {
      this.#claimed.push(literal);
      return null;
    }
    this.#report(`${name} gets port ${port} for this test, because ${literal} is taken`);
    return { name, from: { host: 'localhost', port: literal }, to: { host: '127.0.0.1', port } };
  }
}
