/** Changes which etcd a process of a run starts. */
import { err, ok, type Result } from '../../base/result.ts';
import type { FaultController } from '../../faults/control/controller.ts';
import { programWord } from '../../supervisor/plan.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import type { Supervisor } from '../../supervisor/supervisor.ts';
import type { Etcds } from '../etcd/etcds.ts';
import { needsProcess } from '../etcd/in-process.ts';
import type { RunOptions } from '../options.ts';
import type { SourceFiles } from './files.ts';

interface ChangedRun {
  readonly supervisor: Supervisor;
  readonly faults: FaultController;
  readonly options: RunOptions;
}

export async function chooseEtcd(
  name: string,
  etcd: string,
  run: ChangedRun,
  etcds: Etcds,
  files: SourceFiles,
): Promise<Result<null, string>> {
  const process = run.supervisor.processes.find(({ spec }) => spec.name === name);
  if (process === undefined) return err(`there is no process ${name}`);
  if (process.spec.inProcess !== undefined && etcd !== 'bundled') return err(needsProcess('another etcd'));
  // The TCP token must not allow a client to start arbitrary programs.
  if (run.options.control.tcp !== null) return err('cannot change the etcd binary while --control-tcp is on');
  if (programWord(process.spec.command) !== 'etcd')
    return err(`the command of ${name} names etcd by a path: replace the path with etcd`);
  const chosen = etcds.choose(name, etcd);
  if (!chosen.ok) return err(`${name}: ${chosen.error}`);
  const again = await files.again(name);
  const next = again.ok ? checkChange(process.spec, again.value, run, etcds) : again;
  if (next.ok) process.adopt(next.value);
  else chosen.value();
  return next.ok ? ok(null) : next;
}

/** Returns `next`, or why the process cannot go on with the etcd that has been chosen for it. */
function checkChange(
  { name, adminSocket }: ProcessSpec,
  next: ProcessSpec,
  run: ChangedRun,
  etcds: Etcds,
): Result<ProcessSpec, string> {
  if (next.env['PATH']?.includes(etcds.of(name).path) !== true)
    return err(`the settings of ${name} have a PATH, which decides which etcd it runs: remove it there`);
  const isOtherKind = (next.adminSocket === null) !== (adminSocket === null);
  const fault = isOtherKind ? run.faults.faultTiedTo(name) : null;
  if (fault === null) return ok(next);
  return err(
    `${name} cannot change between bundled and real etcd under a fault: heal ${fault.id} first (${fault.text})`,
  );
}
