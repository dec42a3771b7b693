import { qualifier } from '../base/notices/qualifier.ts';
import { err, ok, type Result } from '../base/result.ts';
import { movedRunProblem } from '../supervisor/control/living-runs.ts';
import { portConflicts } from '../supervisor/ports/preflight.ts';
import { HarmGuard } from './harm-guard.ts';
import { sharedStateWarnings } from './isolation/servers/development.ts';
import { inheritHistory } from './logs/former-history.ts';
import { sourceOf, stateDirOf } from './options.ts';
import { type Prepared, prepare, warningsOf } from './processes/process-specs.ts';
import { filePortWarnings, inheritedWarnings } from './project/changed-values.ts';
import { takenFixedPorts } from './project/isolated.ts';
import type { RunPlan } from './project/plan.ts';
import { deleteClusterData, portOptions } from './project/planned-specs.ts';
import { processSettings } from './project/process-settings.ts';
import { ownEnvFiles } from './project/read-config.ts';
import { unusedLineWarnings } from './project/read-env.ts';
import { type Refusal, type Report, reportAll } from './report.ts';
import { openResources } from './resources.ts';
import { Run, type RunHost } from './run.ts';

/** Gets everything ready for the processes of the plan, and starts none. */
export async function openRun(plan: RunPlan, host: RunHost): Promise<Result<Run, Refusal>> {
  const guard = new HarmGuard(plan.options, host.report);
  const { report } = guard;
  const failed = (message: string): Result<never, Refusal> => {
    report(message);
    return err('failed');
  };
  // Node can wait only for children that it has started itself.
  if (process.pid === 1)
    report(
      qualifier(
        'cleanup',
        'as process 1, clusterctl cannot reap orphans, which stay as zombies: use `docker run --init`',
      ),
    );
  const moved = plan.options.isIsolated ? null : await movedRunProblem(stateDirOf(plan.options));
  if (moved !== null) return failed(moved);
  if (plan.options.isIsolated) reportAll(await sharedStateWarnings(stateDirOf(plan.options)), report);
  if (plan.options.history !== null) inheritHistory(sourceOf(plan.options), report);
  const resources = await openResources(plan, report);
  if (!resources.ok) return failed(resources.error);
  let run: Run | null = null;
  try {
    if (plan.options.fresh) {
      const { options, planned } = plan;
      const links = { route: resources.value.fabric.route, tls: options.tls };
      const { clusters } = resources.value.stateFolder;
      const renewed = await deleteClusterData(planned.specs, clusters, links, portOptions(options), report);
      if (!renewed.ok) return failed(renewed.error);
    }
    const prepared = await prepare(plan, [], resources.value);
    if (!prepared.ok) return failed(prepared.error);
    const taken = plan.options.isIsolated ? await takenFixedPorts(plan.config, plan.planned.specs) : [];
    const ownFiles = plan.planned.specs.flatMap((spec) =>
      ownEnvFiles(processSettings(spec, plan.config, plan.options).all, plan.options),
    );
    const ports = prepared.value.flatMap(({ process }) => process.port ?? []);
    const ofEnvFiles = [
      ...unusedLineWarnings(plan.fileVariables, ownFiles),
      ...inheritedWarnings(plan),
      ...(plan.options.isIsolated ? [] : filePortWarnings(plan, ports)),
    ];
    reportAll([...ofEnvFiles, ...warningsOf(prepared.value), ...taken], report);
    if (taken.length > 0 || !(await portsAreFree(prepared.value, plan.options.isIsolated, report)))
      return err('failed');
    if (guard.reason !== null) return failed(guard.reason);
    run = new Run(plan, prepared.value, resources.value, host, guard);
    return ok(run);
  } finally {
    if (run === null) await resources.value.close();
  }
}

/** Reports port conflicts, and returns false if a conflict is fatal. Generated clusters have been checked already. */
async function portsAreFree(prepared: readonly Prepared[], isTest: boolean, report: Report): Promise<boolean> {
  const others = prepared.filter(
    ({ spec, process }) => process.isManual !== true && (spec.cluster === null || process.port !== null),
  );
  if (others.length === 0) return true;
  const { refused, warnings } = await portConflicts(
    others.map(({ process }) => process),
    isTest,
  );
  for (const text of warnings) report(qualifier('port-in-use', text));
  for (const [name, reasons] of refused) for (const reason of reasons) report(`${name}: ${reason}`);
  return refused.size === 0;
}
