/** Finds the runs of `clusterctl start` that this user has, and asks what they use. Without one, this only reads a folder. */
import { system } from '../../base/system/system.ts';
import { askSupervisor, mayListen } from '../../supervisor/control/client.ts';
import { type Origin, readOrigins } from '../../supervisor/control/origin.ts';
import { realPath, searchedFolders, socketPath, sourceText } from '../../supervisor/control/path.ts';
import type { Holdings } from '../../supervisor/control/protocol.ts';
import { isAlive } from '../../supervisor/process/alive.ts';

/** How long a `start` may take to respond. It lists containers or sockets first. */
const responseTimeoutMs = 20_000;

export interface DevelopmentRun {
  readonly pid: number;
  readonly socket: string;
  /** Whether it runs the test's Procfile. */
  readonly hasProcfile: boolean;
  /** Whether it runs that Procfile, or was started from the test's folder. */
  readonly isOfProject: boolean;
  /** `silent`: it is suspended, or does not respond. `outdated`: its release does not know the request. */
  readonly holdings: readonly Holdings[] | 'silent' | 'outdated';
}

/** `procfile` is that of the test, or null. Never rejects. */
export async function askDevelopment(procfile: string | null): Promise<readonly DevelopmentRun[]> {
  const origins = readOrigins().filter(({ pid }) => isAlive(pid));
  return (await Promise.all(origins.map((origin) => ask(origin, procfile)))).flat();
}

async function ask({ source, pid, folders }: Origin, procfile: string | null): Promise<readonly DevelopmentRun[]> {
  const hasProcfile = procfile !== null && sourceText(source) === realPath(procfile);
  const isOfProject = hasProcfile || folders.map(realPath).includes(realPath(process.cwd()));

  // The note of an ended run may have the pid of another process.
  for (const socket of searchedFolders().map((folder) => socketPath(folder, source))) {
    if (!(await mayListen(socket))) continue;
    const isSuspended = system.status(pid)?.isSuspended === true;
    const reply = isSuspended ? null : await askSupervisor(socket, { command: 'holdings' }, responseTimeoutMs);
    if (reply === null && !(await mayListen(socket))) continue; // it has ended meanwhile
    const isOutdated = reply?.ok === false && reply.code === 'unknown-command';
    const holdings = (reply?.ok ? reply.holdings : undefined) ?? (isOutdated ? 'outdated' : 'silent');
    return [{ pid, socket, hasProcfile, isOfProject, holdings }];
  }
  return [];
}

/** Resolves to the ports on which each process of the run listens, with its entry. Empty if the run does not respond. */
export async function askPorts({
  socket,
  holdings,
}: DevelopmentRun): Promise<
  readonly { readonly name: string; readonly entry: string; readonly ports: readonly number[] }[]
> {
  const reply = holdings === 'silent' ? null : await askSupervisor(socket, { command: 'ports' }, responseTimeoutMs);
  return (reply?.ok ? reply.status.processes : []).map(({ name, entry, listening = [] }) => {
    const published = typeof holdings === 'string' ? [] : (holdings.find((one) => one.name === name)?.published ?? []);
    return { name, entry, ports: [...new Set([...listening.map(({ port }) => port), ...published])] };
  });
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

/** Returns why a `start` of the test's project cannot tell what it uses, with the remedy. Null if all can. */
export function unknownHoldingsText(runs: readonly DevelopmentRun[]): string | null {
  const run = runs.find(({ isOfProject, holdings }) => isOfProject && typeof holdings === 'string');
  if (run === undefined) return null;
  return run.holdings === 'outdated'
    ? `clusterctl start (process ${run.pid}) is an earlier release, which cannot tell what it uses: stop it, or start it again`
    : `clusterctl start (process ${run.pid}) does not respond, so it cannot tell what it uses: resume it, or stop it`;
}
