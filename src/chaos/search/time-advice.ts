/** Estimates which `--for` a search needs. Pure. */
import { counted } from '../../base/english.ts';
import type { Deadline } from './deadline.ts';
import type { Driver } from './driver.ts';

/** Allows for a busier machine, and for the stacks that a change of phase costs. */
const safetyFactor = 2;

/** Returns a `--for` that should be enough for the essential work, and for `moreMs` of other trials. */
export function enoughMsOf(drivers: readonly Driver[], deadline: Deadline, moreMs = 0): number {
  return roundedUp(Math.max(deadline.elapsedMs(), deadline.forMs) + safetyFactor * (essentialMs(drivers) + moreMs));
}

/** `hasSecondAdvice`: another line names the longer time that the election sequences need. */
export function adviceText(enoughMs: number, hasSecondAdvice: boolean): string {
  return `--for ${forText(enoughMs)} should be enough${hasSecondAdvice ? ' for the essential trials' : ''}`;
}

export function lateSequencesText(drivers: readonly Driver[], deadline: Deadline): string {
  const count = drivers.flatMap(({ important = [] }) => important).length;
  const enoughMs = enoughMsOf(drivers, deadline, sequencesMs(drivers));
  return `${counted(count, 'election sequence')} did not run for lack of time: --for ${forText(enoughMs)} should run each once`;
}

/**
 * Says that the waiting sequences cannot end in time with `jobs` stacks at once. Returns null if they can, and in the
 * second half of the search, when its last lines will soon say so.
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
  return drivers.reduce((sum, driver) => sum + (driver.important ? driver.neededMs(driver.important) : 0), 0);
}

function roundedUp(ms: number): number {
  const unitMs = ms > 60_000 ? 60_000 : 10_000;
  return Math.ceil(ms / unitMs) * unitMs;
}

function forText(ms: number): string {
  return ms < 60_000 ? `${ms / 1_000}s` : `${ms / 60_000}m`;
}
