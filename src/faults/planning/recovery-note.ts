/** Tells a user who has not chosen a recovery that a fault was milder than it would be on real etcd. Pure. */
import type { FaultPlan } from './plan.ts';

export const recoveryNote =
  'real etcd recovers from faults more slowly: to test an application, set recovery to etcd (--recovery etcd)';

/** Bundled members have no shortcut for these faults. */
const sameAsEtcd: ReadonlySet<FaultPlan['command']['type']> = new Set([
  'alarm',
  'clock',
  'compact',
  'snapshot',
] as const);

/** Returns whether the effect of a fault depends on the recovery of one of these members. */
export function dependsOnRecovery({ command, targets, links }: FaultPlan, members: readonly string[]): boolean {
  if (sameAsEtcd.has(command.type)) return false;
  const hit = links?.flatMap(({ from, to, isRelayed }) => (isRelayed ? [] : [from, to])) ?? targets;
  return hit.some((name) => members.includes(name));
}
