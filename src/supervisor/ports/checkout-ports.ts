/**
 * Reserves a range of ports for each checkout, for `--base-port auto`. Reservations are files in the user's state
 * folder, so a copy of a checkout does not inherit a reservation, and checkouts avoid each other even while they do not run.
 */
import { createHash } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pollUntil } from '../../base/async/poll-until.ts';
import { anyListOf, anyText, atLeast, integerFrom, parseObject } from '../../base/json/json-check.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Release } from '../../base/system/api.ts';
import { system } from '../../base/system/system.ts';
import { messageOf } from '../../base/thrown.ts';
import { makeFolder } from '../make-folder.ts';
import { autoBasePortMin, portStep } from '../plan.ts';
import { isAlive } from '../process/alive.ts';
import { namesIn, readIfThere, removeIfThere } from '../small-files.ts';
import { holderText } from './holder.ts';

export interface PortRequest {
  /** See `procfileIdentity`. */
  readonly procfile: string;
  /** Releases up to 0.10.0 reserved the ports of a link within the folder by the link's own path. Such a reservation stays in use. */
  readonly formerKey?: string;
  /** The distance of each needed port from the base port. Not empty. */
  readonly offsets: readonly number[];
  /** The ports that the settings fix, which the needed ports must avoid. */
  readonly fixedPorts: readonly number[];
}

interface Reservation {
  readonly procfile: string;
  readonly basePort: number;
  readonly lastPort: number;
  /** The supervisors that have used the reservation last. These supervisors may have exited. */
  readonly pids: readonly number[];
}

type Warn = (message: string) => void;

/** The relay and the kernel hand out ports above this. */
const portMax = 27_999;
/** Room for two more entries, so that a growing Procfile keeps its ports. */
const sparePorts = 2 * portStep;
const lockTimeoutMs = 10_000;

const checkReservation = atLeast<Reservation>({
  procfile: anyText,
  basePort: integerFrom(1, portMax),
  lastPort: integerFrom(1, 65_535),
  pids: anyListOf(integerFrom(1, 2 ** 31 - 1)),
});

/** Resolves to the base port of a checkout: the base port of the last start, unless one of the checkout's ports is in use. */
export async function reserveBasePort(
  request: PortRequest,
  folder: string,
  warn: Warn,
): Promise<Result<number, string>> {
  const release = await lock(folder).catch(() => null); // the write below reports an unusable folder
  try {
    const reservations = readReservations(folder);
    const procfile = reservations.find(({ procfile }) => procfile === request.formerKey)?.procfile ?? request.procfile;
    const own = reservations.find((reservation) => reservation.procfile === procfile);
    const others = reservations.filter((reservation) => reservation !== own);
    const livePids = own?.pids.filter(isAlive) ?? [];
    // `start web` and `start worker` in two terminals share the ports.
    const conflict =
      own === undefined || livePids.length > 0
        ? null
        : await conflictAt(own.basePort, request, others.filter(isRunning));
    const basePort = own !== undefined && conflict === null ? own.basePort : await findBasePort(request, others);
    if (basePort === null)
      return err(`no free range of ports from ${autoBasePortMin} to ${portMax}: give --base-port a number`);
    if (conflict !== null)
      warn(`port ${conflict} is in use${holderText(conflict)}: the base port of this checkout is now ${basePort}`);
    const reservation: Reservation = {
      procfile,
      basePort,
      lastPort: basePort + spanOf(request),
      pids: [...livePids, process.pid],
    };
    try {
      writeFileSync(join(folder, `${hashOf(procfile)}.json`), `${JSON.stringify(reservation)}\n`, { mode: 0o600 });
    } catch (error) {
      warn(`cannot save the base port, so it may change at the next start: ${messageOf(error)}`);
    }
    return ok(basePort);
  } finally {
    await release?.();
  }
}

/** Resolves to null after the timeout: a suspended supervisor must not block all others. */
async function lock(folder: string): Promise<Release | null> {
  makeFolder(folder, 0o700);
  const attempt = async () => {
    const release = await system.lock(folder, 'exclusive');
    return { ok: release !== null, release };
  };
  return (await pollUntil(attempt, { timeoutMs: lockTimeoutMs })).release;
}

/** Skips invalid files, and removes the files of deleted checkouts. */
function readReservations(folder: string): readonly Reservation[] {
  return namesIn(folder).flatMap((name) => {
    const read = checkReservation(parseObject(readIfThere(join(folder, name))), name);
    if (!read.ok) return [];
    if (existsSync(dirname(read.value.procfile))) return [read.value];
    removeIfThere(join(folder, name));
    return [];
  });
}

/** Takes the range of a checkout that does not run only if no other is left. */
async function findBasePort(request: PortRequest, others: readonly Reservation[]): Promise<number | null> {
  const span = spanOf(request);
  const count = Math.floor((portMax - autoBasePortMin - span) / portStep) + 1;
  // The hash keeps the choice stable without a state folder, and spreads the checkouts of different users.
  const first = Number.parseInt(hashOf(request.procfile).slice(0, 8), 16);
  for (const avoided of [others, others.filter(isRunning)]) {
    for (let index = 0; index < count; index++) {
      const basePort = autoBasePortMin + portStep * ((first + index) % count);
      const overlaps = avoided.some((other) => other.basePort <= basePort + span && basePort <= other.lastPort);
      if (!overlaps && (await conflictAt(basePort, request, [])) === null) return basePort;
    }
  }
  return null;
}

/** Resolves to a needed port that is not available with this base port, or to null. */
async function conflictAt(
  basePort: number,
  request: PortRequest,
  others: readonly Reservation[],
): Promise<number | null> {
  const ports = request.offsets.map((offset) => basePort + offset);
  const isReserved = (port: number) =>
    request.fixedPorts.includes(port) ||
    others.some((other) => other.basePort <= port && port <= other.lastPort - sparePorts);
  return ports.find(isReserved) ?? (await system.listening(ports))[0] ?? null;
}

function spanOf({ offsets }: PortRequest): number {
  return offsets.reduce((max, offset) => Math.max(max, offset)) + sparePorts;
}

function isRunning({ pids }: Reservation): boolean {
  return pids.some(isAlive);
}

function hashOf(procfile: string): string {
  return createHash('sha256').update(procfile).digest('hex').slice(0, 16);
}
