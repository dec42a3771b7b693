/** Turns `load` into the plan of its kind, and finds the errors that its schema cannot. */
import type { Complaint } from '../../base/files/checked-yaml.ts';
import { durationMs } from '../../supervisor/config/value-schemas.ts';
import type { LoadPlan } from '../load/etcd/api.ts';
import { defaultLoad, loadPlan, operations } from '../load/etcd/plan.ts';
import { guaranteeKeys, type RawEtcdLoad, rateOf } from './load-schema.ts';
import { keyComplaint, workloadComplaints, workloadPlanOf } from './parse-workload.ts';
import { type LoadChoice, promises } from './scenario.ts';
import type { RawScenario } from './schema.ts';

export function loadOf({ load, expect = {} }: RawScenario): LoadChoice {
  if (load === undefined) return { type: 'plan', plan: loadPlan(defaultLoad), isDefault: true };
  if (load === false) return { type: 'none' };
  if ('workload' in load) return { type: 'workload', plan: workloadPlanOf(load, expect) };
  if ('command' in load) return { type: 'command', command: load.command };
  return { type: 'plan', plan: etcdPlanOf(load), isDefault: false };
}

function etcdPlanOf({ timeout, ...amounts }: RawEtcdLoad): LoadPlan {
  const numbers = Object.entries(amounts).map(([name, amount]) => [name, rateOf(amount)]);
  return loadPlan({
    ...Object.fromEntries(numbers),
    timeoutMs: timeout === undefined ? undefined : durationMs(timeout),
  });
}

export function* loadComplaints({ load, expect = {} }: RawScenario): Generator<Complaint> {
  if (load && 'workload' in load) return yield* workloadComplaints(load, expect);
  for (const key of Object.keys(guaranteeKeys))
    if (key in expect) yield keyComplaint(['expect', key], 'this requires load.workload');
  const untested = [...promises, 'writeGap' as const].find((key) => (expect[key] ?? false) !== false);
  if (load === false && untested !== undefined)
    yield keyComplaint(['expect', untested], 'this requires a load', `remove either ${untested} or load: false`);
  if (load && !('command' in load) && operations.every((key) => rateOf(load[key]) === 0)) {
    const hint = 'name operations, as in { puts: 50/s }, or write load: false';
    yield { path: ['load'], target: 'value', message: 'load: no operation has a rate above 0', hint };
  }
}
