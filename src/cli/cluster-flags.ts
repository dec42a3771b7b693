/** Carries out `--tls` and `--snapshot`, which only generated clusters can follow. */
import { err, ok, type Result } from '../base/result.ts';
import { stateDirOf } from '../run/options.ts';
import type { RunPlan } from '../run/plan.ts';
import type { Run } from '../run/run.ts';
import { checkSnapshot, notRestorable, restoreMembers } from '../run/snapshot.ts';
import { failed, misused } from './complain.ts';

/** Says why the plan cannot follow the flags, and fails with the exit code. Call this before `--fresh` deletes anything. */
export async function checkClusterFlags({
  options: { tls, snapshot },
  planned,
}: RunPlan): Promise<Result<void, number>> {
  if (!tls && snapshot === null) return ok(undefined);
  const members = planned.specs.filter(({ cluster }) => cluster !== null);
  if (members.length === 0) {
    const flag = tls ? '--tls' : '--snapshot';
    return err(
      misused(`${flag} needs a generated cluster: use --members 3, or the entry \`etcd: etcd\` without addresses`),
    );
  }
  if (snapshot === null) return ok(undefined);
  const names = new Set(members.map(({ name }) => name));
  const missing = members.flatMap(({ clusterMembers }) => clusterMembers).find((name) => !names.has(name));
  if (missing !== undefined) return err(misused(`--snapshot restores a whole cluster: start ${missing} too`));
  const checked = await checkSnapshot(snapshot);
  return checked.ok ? ok(undefined) : err(failed(checked.error));
}

/** Restores the snapshot of the plan, if it has one. The error is a sentence for the user. */
export async function restoreSnapshot({ supervisor }: Run, { options }: RunPlan): Promise<Result<void, string>> {
  const { snapshot } = options;
  if (snapshot === null) return ok(undefined);
  const specs = supervisor.processes.map(({ spec }) => spec);
  const restored = await restoreMembers(specs, snapshot);
  if (restored.ok) return restored;
  const { type, text } = restored.error;
  const advice = 'leave out --snapshot to go on with it, add --fresh to replace it, or choose another --state-dir';
  return err(
    type === 'data' ? `${stateDirOf(options)} has data already (${text}): ${advice}` : notRestorable(snapshot, text),
  );
}
