/** Runs the members of a generated cluster as objects of this process, and refuses what only a process can do. Pure. */
import type { StartInProcess } from '../base/in-process.ts';
import { err, ok, type Result } from '../base/result.ts';
import type { FaultCommand } from '../faults/table.ts';
import type { ProcessSpec } from '../supervisor/process/spec.ts';

const remedy = 'but the members are objects of one process: leave out processes: false';

/** The faults that the system carries out on a process, each with the nearest thing that works without one. */
const onProcesses: Partial<Record<FaultCommand['type'], string>> = {
  kill: ', or use stop',
  pause: ', or isolate the member with partition',
  throttle: ', or slow it down with delay or disk',
  limit: '',
};

/** Returns the same member as an object. The error names the setting that needs a process. `folder` is that of this process. */
export function asObject(spec: ProcessSpec, start: StartInProcess, folder: string): Result<ProcessSpec, string> {
  if (spec.cwd !== folder) return err(needsProcess('cwd'));
  if (spec.tty) return err(needsProcess('tty'));
  if (spec.daemon !== undefined) return err(needsProcess(spec.daemon.stop === null ? 'pidFile' : 'stop'));
  return ok({ ...spec, inProcess: start });
}

/** Fails if the fault needs a process, and the run has objects instead. */
export function checkHasProcesses({ type }: FaultCommand, specs: readonly ProcessSpec[]): Result<void, string> {
  const instead = onProcesses[type];
  const isRefused = instead !== undefined && specs.some(({ inProcess }) => inProcess !== undefined);
  return isRefused ? err(needsProcess(type) + instead) : ok(undefined);
}

export function needsProcess(what: string): string {
  return `${what} needs a process, ${remedy}`;
}
