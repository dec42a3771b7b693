/** Estimates which `--for` a search needs. Pure. */
import { counted } from '../../base/text/english.ts';
import type { Deadline } from './deadline.ts';
import type { Driver } from './driver.ts';
import type { TimeAdvice } from './summary.ts';
import type { OpenWork } from './verdict.ts';

/** Allows for a busier machine, and for the stacks that a change of phase costs. */
const safetyFactor = 2;

/** For a search that its deadline has ended. */
export function timeAdviceOf(
  drivers: readonly Driver[],
  deadline: Deadline,
  { unreached, unfinished }: OpenWork,
): TimeAdvice {
  const count = drivers.flatMap(({ unrunSequences = [] }) => unrunSequences).length;
  const withSequences = forText(enoughMsOf(drivers, deadline, sequencesMs(drivers)));
  const ofSequences =
    count === 0
      ? undefined
      : `${counted(count, 'election sequence')} did not run for lack of time: --for ${withSequences} should run each once`;
  if (unreached.length + unfinished.length === 0) return { ofSequences };

  const enoughMs = enoughMsOf(drivers, deadline);
  const ofEssentials = `--for ${forText(enoughMs)} should be enough${count === 0 ? '' : ' for the essential trials'}`;
  return { enoughMs, ofEssentials, ofSequences };
}

/** Returns a `--for` that should be enough for the essential work, and for `moreMs` of other trials. */
function enoughMsOf(drivers: readonly Driver[], deadline: Deadline, moreMs = 0): number {
  return roundedUp(Math.max(deadline.elapsedMs(), deadline.forMs) + safetyFactor * (essentialMs(drivers) + moreMs));
}

/**
 * Says that the waiting sequences cannot end in time with `jobs` stacks at once. Returns null if the sequences can, and
 * in the second half of the search, when the search's last lines will soon say so.
 */
export function crowdedText(drivers: readonly Driver[], deadline: Deadline, jobs: number): string | null {
  const neededMs = sequencesMs(drivers) / jobs;
  if (neededMs <= deadline.leftMs() || deadline.leftMs() < deadline.elapsedMs()) return null;
  const enoughMs = enoughMsOf(drivers, deadline, neededMs);
  return `the election sequences will not fit into the time: shorten the election timeout of your Raft, or search with --for ${forText(enoughMs)}`;
}

function essentialMs(drivers: readonly Driver[]): number {
  return drivers.reduce((sum, driver) => sum + driver.neededMs(), 0);
}

function sequencesMs(drivers: readonly Driver[]): number {
  return drivers.reduce((sum, driver) => sum + (driver.unrunSequences ? driver.neededMs(driver.unrunSequences) : 0), 0);
}

function roundedUp(ms: number): number {
  const unitMs = ms > 60_000 ? 60_000 : 10_000;
  return Math.ceil(ms / unitMs) * unitMs;
}

function forText(ms: number): string {
  return ms < 60_000 ? `${ms / 1_000}s` : `${ms / 60_000}m`;
}
