/** Runs the members of a generated cluster as objects of this process, and refuses what only a process can do. Pure. */
import type { StartInProcess } from '../../base/in-process.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { inProcessRefusal } from '../../faults/model/requirements.ts';
import { hasDaemon, type ProcessSpec } from '../../supervisor/process/spec.ts';

/** Returns the member as an in-process object. The error names the unsupported setting. `folder` is our cwd. */
export function asObject(spec: ProcessSpec, start: StartInProcess, folder: string): Result<ProcessSpec, string> {
  if (spec.cwd !== folder) return err(needsProcess('cwd'));
  if (spec.tty) return err(needsProcess('tty'));
  if (hasDaemon(spec)) return err(needsProcess(spec.stop === undefined ? 'pidFile' : 'stop'));
  return ok({ ...spec, inProcess: start });
}

export function needsProcess(what: string): string {
  return `${what} ${inProcessRefusal}`;
}
