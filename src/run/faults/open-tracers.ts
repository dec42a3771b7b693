/** Decides whose disks a run traces, and builds the tracer only if there are any. */
import { asHint, qualifier } from '../../base/notices/qualifier.ts';
import { err } from '../../base/result.ts';
import type { Feature } from '../../base/system/platform.ts';
import { DiskTracers, tracingIsOff } from '../../faults/disk/tracers.ts';
import { tracedBy } from '../../faults/planning/dry-run.ts';
import { hasDataFolder } from '../../supervisor/participant.ts';
import type { Etcds } from '../etcd/etcds.ts';
import { stateDirOf } from '../options.ts';
import { programsFolder } from '../programs/programs.ts';
import type { RunPlan } from '../project/plan.ts';
import type { Report } from '../report.ts';
import { diskFaults } from './features.ts';
import { plannedParticipants } from './inventory.ts';

interface OpenTracers {
  readonly tracers: DiskTracers;
  /** Empty if the run traces nothing. */
  readonly features: readonly Feature[];
}

export async function openTracers(plan: RunPlan, etcds: Etcds, report: Report): Promise<OpenTracers> {
  const { disks, plannedFaults } = plan.options;
  const participants = disks || plannedFaults.length > 0 ? plannedParticipants(plan, etcds) : [];
  const traced = disks
    ? participants.filter(hasDataFolder)
    : plannedFaults.flatMap((command) => tracedBy(command, participants));
  const entries = new Set(traced.map(({ entry }) => entry));
  const warn = (message: string) => report(qualifier('no-tracer', `disks: ${message}`));
  const options = { entries: disks ? 'all' : entries, stateDir: stateDirOf(plan.options), warn } as const;
  if (!disks && entries.size === 0)
    return { tracers: new DiskTracers({ ...options, program: err(tracingIsOff) }), features: [] };
  const program = await (await import('../programs/c-program.ts')).openCProgram(programsFolder, 'disk-tracer');
  // With `disks`, no fault is known to need the tracer.
  const advise = (message: string) => report(asHint(qualifier('no-tracer', `disks: ${message}`)));
  const warnOfStart = disks && plan.options.isIsolated ? advise : warn;
  if (!program.ok) warnOfStart(`no tracer (${program.error}): disk faults work only on bundled members`);
  else if (entries.size === 0) warnOfStart('nothing to trace: set `data` of a process in clusterctl.yaml');
  else report(`disks: tracing the writes and syncs of ${[...entries].join(', ')}`);
  return { tracers: new DiskTracers({ ...options, program }), features: [diskFaults(program)] };
}
