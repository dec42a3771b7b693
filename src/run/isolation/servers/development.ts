/** Finds the runs of `clusterctl start` that this user has, and asks what those runs use. Without such a run, this only reads folders. */
import { type Qualifier, qualifier } from '../../../base/notices/qualifier.ts';
import { system } from '../../../base/system/system.ts';
import { askSupervisor, mayListen } from '../../../supervisor/control/client.ts';
import { awaitRenewals } from '../../../supervisor/control/living-runs.ts';
import { type Origin, readOrigins } from '../../../supervisor/control/origin.ts';
import { procfileIdentity, realPath, sourceText } from '../../../supervisor/control/path.ts';
import type { FolderMove, Holdings } from '../../../supervisor/control/protocol.ts';
import { isAlive } from '../../../supervisor/process/alive.ts';
import { namesIn } from '../../../supervisor/small-files.ts';

/** How long a `start` may take to respond. The run lists containers or sockets first. */
const responseTimeoutMs = 20_000;

export interface DevelopmentRun {
  readonly pid: number;
  readonly socket: string;
  /** Whether the run uses the test's Procfile. */
  readonly hasProcfile: boolean;
  /** Whether the run uses that Procfile, or was started from the test's folder. */
  readonly isOfProject: boolean;
  /** `silent`: the run is suspended, does not respond, or does not know the request. */
  readonly holdings: readonly Holdings[] | 'silent';
  /** Present if the run's folder has moved. The engine still reports the old paths of the run's mounts. */
  readonly moved?: FolderMove;
  /** The processes that a fault has hit. Their containers come back at the heal. */
  readonly faulted?: readonly string[];
}

/** `procfile` is the Procfile of the test, or null. Never rejects. */
export async function askDevelopment(procfile: string | null): Promise<readonly DevelopmentRun[]> {
  const hidden = await awaitRenewals();
  const noted = readOrigins().filter(({ pid }) => isAlive(pid) && !hidden.some((run) => run.pid === pid));
  const asked = await Promise.all(noted.map((origin) => ask(origin, procfile)));
  return [
    ...asked.flat(),
    ...hidden.map((origin) => ({ ...relationOf(origin, procfile), holdings: 'silent' as const })),
  ];
}

async function ask(origin: Origin, procfile: string | null): Promise<readonly DevelopmentRun[]> {
  const { socket, pid } = origin;
  // The note of an ended run may have the pid of another process.
  if (!(await mayListen(socket))) return [];
  const isSuspended = system.status(pid)?.isSuspended === true;
  const reply = isSuspended ? null : await askSupervisor(socket, { command: 'holdings' }, responseTimeoutMs);
  if (reply === null && !(await mayListen(socket))) return []; // the run has ended meanwhile
  const holdings = (reply?.ok ? reply.holdings : undefined) ?? 'silent';
  const moved = reply?.ok ? reply.status?.moved : undefined;
  const faulted = reply?.ok ? (reply.status?.faults ?? []).flatMap(({ targets }) => targets) : [];
  return [{ ...relationOf(origin, procfile), holdings, faulted, ...(moved && { moved }) }];
}

function relationOf(
  { source, pid, folders, socket }: Origin,
  procfile: string | null,
): Omit<DevelopmentRun, 'holdings'> {
  const hasProcfile = procfile !== null && sourceText(source) === procfileIdentity(procfile);
  return { pid, socket, hasProcfile, isOfProject: hasProcfile || folders.map(realPath).includes(realPath('.')) };
}

/** Resolves to the ports on which each process of the run listens, with its entry. Empty if the run does not respond. */
export async function askPorts({ socket, holdings }: DevelopmentRun): Promise<
  readonly {
    readonly name: string;
    readonly entry: string;
    readonly ports: readonly number[];
    readonly ownPort: number | null;
  }[]
> {
  const reply = holdings === 'silent' ? null : await askSupervisor(socket, { command: 'ports' }, responseTimeoutMs);
  return (reply?.ok ? reply.status.processes : []).map(({ name, entry, port: ownPort, listening = [] }) => {
    const published = typeof holdings === 'string' ? [] : (holdings.find((one) => one.name === name)?.published ?? []);
    return { name, entry, ownPort, ports: [...new Set([...listening.map(({ port }) => port), ...published])] };
  });
}

/** Resolves to a blocker if a run of `start` keeps its data in the state folder of a test. */
export async function sharedStateWarnings(stateDir: string): Promise<readonly Qualifier[]> {
  const runs = namesIn(stateDir).length === 0 ? [] : await askDevelopment(null);
  const warnings = runs.map(async ({ pid, socket, holdings }) => {
    const reply =
      holdings === 'silent' ? null : await askSupervisor(socket, { command: 'environment' }, responseTimeoutMs);
    // A run that the folder identifies is noticed at the control socket.
    const used = reply?.ok && reply.status.source !== realPath(stateDir) ? reply.environment?.stateDir : undefined;
    return used !== undefined && realPath(used) === realPath(stateDir)
      ? qualifier(
          'other-run',
          `clusterctl start (process ${pid}) keeps its data in ${stateDir} too: stop that run, or give the test another state folder`,
        )
      : [];
  });
  return (await Promise.all(warnings)).flat();
}

/** Returns the first run with a process that fits, and that process. */
export function holderOf(
  runs: readonly DevelopmentRun[],
  fits: (holdings: Holdings) => boolean,
): { readonly pid: number; readonly name: string } | null {
  for (const { pid, holdings } of runs) {
    const found = typeof holdings === 'string' ? undefined : holdings.find(fits);
    if (found !== undefined) return { pid, name: found.name };
  }
  return null;
}

/** Returns why a `start` of the test's project cannot tell what that run uses, with the remedy. Null if all runs can. */
export function unknownHoldingsText(runs: readonly DevelopmentRun[]): string | null {
  const run = runs.find(({ isOfProject, holdings }) => isOfProject && holdings === 'silent');
  if (run === undefined) return null;
  return `clusterctl start (process ${run.pid}) does not respond, so it cannot tell what it uses: resume it, or stop it`;
}
