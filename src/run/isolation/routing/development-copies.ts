/** Keeps a test from the servers with which `start` runs the test's own entries. Other servers stay usable. */
import { realPath } from '../../../supervisor/control/path.ts';
import type { Holdings } from '../../../supervisor/control/protocol.ts';
import type { ProcessSpec } from '../../../supervisor/process/spec.ts';
import { isEventCheck } from '../../../supervisor/ready/check.ts';
import { nextRefusal } from '../files/frameworks/next.ts';
import { type CopyPort, portsNamedBy, readyCheckRefusal, stopRefusal } from '../policy/address-rules.ts';
import { sharesAllData, sharesData } from '../policy/consent.ts';
import {
  askDevelopment,
  askPorts,
  type DevelopmentRun,
  holderOf,
  unknownHoldingsText,
} from '../servers/development.ts';
import { commandDigestOf, stopDigestOf } from '../servers/holdings.ts';

type Copied = Pick<ProcessSpec, 'entry' | 'cwd' | 'command'>;

export interface HeldPort extends Pick<CopyPort, 'port' | 'pid'> {
  /** Whether it is the `$PORT` that `start` has given the entry. */
  readonly isOwn: boolean;
}

/** Asks development once, and only when something depends on it. */
export class DevelopmentCopies {
  readonly #procfile: string | null;
  #runs: Promise<readonly DevelopmentRun[]> | null = null;
  readonly #ports = new Map<DevelopmentRun, ReturnType<typeof askPorts>>();

  constructor(procfile: string | null) {
    this.#procfile = procfile;
  }

  get runs(): Promise<readonly DevelopmentRun[]> {
    this.#runs ??= askDevelopment(this.#procfile);
    return this.#runs;
  }

  /** Resolves to why the process must not start beside development, or to null. */
  async refusalOf(spec: ProcessSpec): Promise<string | null> {
    return (await this.#stopRefusal(spec)) ?? (await this.#buildFolderRefusal(spec)) ?? this.#readyCheckRefusal(spec);
  }

  /** Resolves to the ports of the development copies of this process. */
  async portsOf(spec: ProcessSpec): Promise<readonly CopyPort[]> {
    return (await this.heldPorts(spec)).map(({ port, pid }) => ({ port, pid, spec }));
  }

  /** The same for a process that is not prepared yet. */
  async heldPorts(spec: Copied): Promise<readonly HeldPort[]> {
    const ofRun = async (run: DevelopmentRun): Promise<readonly HeldPort[]> => {
      const { pid, holdings, hasProcfile } = run;
      const names = typeof holdings === 'string' ? [] : holdings.filter(isCopyOf(spec)).map(({ name }) => name);
      if (names.length === 0 && !hasProcfile) return [];
      const listening = this.#ports.getOrInsertComputed(run, () => askPorts(run));
      const copies = (await listening).filter(
        ({ name, entry }) => names.includes(name) || (hasProcfile && entry === spec.entry),
      );
      return copies.flatMap(({ ports, ownPort }) => ports.map((port) => ({ port, pid, isOwn: port === ownPort })));
    };
    return (await Promise.all((await this.runs).map(ofRun))).flat();
  }

  async #stopRefusal(spec: ProcessSpec): Promise<string | null> {
    const digest = stopDigestOf(spec);
    if (digest === null) return null;
    const runs = await this.runs;
    const holder = holderOf(runs, ({ stopDigest }) => stopDigest === digest);
    if (holder !== null)
      return stopRefusal(
        spec.entry,
        `clusterctl start (process ${holder.pid}) runs ${holder.name} with the same command in the same folder`,
      );
    const unknown = spec.stop?.includes('$') ? null : unknownHoldingsText(runs);
    return unknown && stopRefusal(spec.entry, `it is the same in every run; ${unknown}`);
  }

  async #buildFolderRefusal(spec: ProcessSpec): Promise<string | null> {
    const refusal = sharesData(spec) || sharesAllData() ? null : nextRefusal(spec.entry, spec.command);
    return refusal !== null && holderOf(await this.runs, isCopyOf(spec)) !== null ? refusal : null;
  }

  /** A worker's check may ask its database, and a check may go through a proxy. Neither is a copy of the entry itself. */
  async #readyCheckRefusal(spec: ProcessSpec): Promise<string | null> {
    const { ready, env, readyEnv } = spec;
    const named = isEventCheck(ready) || ready.type === 'etcd' ? [] : portsNamedBy(ready, { ...env, ...readyEnv });
    if (named.length === 0) return null;
    const copy = (await this.portsOf(spec)).find(({ port }) => named.includes(port));
    return copy === undefined ? null : readyCheckRefusal(copy);
  }
}

/** Another Procfile of the project may have the same entry, and a scenario's application the same command. */
function isCopyOf(spec: Copied): (holdings: Holdings) => boolean {
  const [folder, digest] = [realPath(spec.cwd), commandDigestOf(spec)];
  return ({ cwd, entry, commandDigest }) => cwd === folder && (entry === spec.entry || commandDigest === digest);
}
