/** Lists what this member does not support yet: flags that have no effect, and settings that it must refuse. */
import type { EtcdFlags } from './environment.ts';
import type { FeatureGate } from './feature-gates.ts';
import { type EtcdFlagValues, type FlagName, legacyFlags } from './flags.ts';
import { gateOf } from './migration.ts';

/**
 * Flags that are accepted but have no effect yet. A member that is started with any of them names them in one warning. Remove a flag
 * from this list when its feature works.
 */
export const notYetEffective: ReadonlySet<FlagName> = new Set<FlagName>([
  'backend-bbolt-freelist-type',
  'distributed-tracing-address',
  'distributed-tracing-instance-id',
  'distributed-tracing-sampling-rate',
  'distributed-tracing-service-name',
  'enable-distributed-tracing',
  'enable-log-rotation',
  'enable-pprof',
  'memory-mlock',
  'raft-read-timeout',
  'raft-write-timeout',
  'socket-reuse-address',
  'socket-reuse-port',
  'warning-unary-request-duration',
]);

/** Feature gates that have no effect yet. */
const gatesNotYetEffective: ReadonlySet<FeatureGate> = new Set<FeatureGate>(['SetMemberLocalAddr']);

/** Returns the flags that were set but have no effect yet, as "--name". An experimental flag is judged by what replaced it. */
export function withoutEffect(flags: EtcdFlags): readonly string[] {
  const names: ReadonlySet<string> = notYetEffective;
  return [...flags.set].flatMap((name) => {
    if (name === 'feature-gates') return gatesWithoutEffect(flags).map((gate) => `--feature-gates=${gate}`);
    const gate = gateOf(name);
    const isWithout = gate === null ? names.has(successorOf(name)) : gatesNotYetEffective.has(gate);
    return isWithout ? [`--${name}`] : [];
  });
}

function gatesWithoutEffect(flags: EtcdFlags): readonly FeatureGate[] {
  return [...flags.values['feature-gates'].keys()].filter((gate) => gatesNotYetEffective.has(gate));
}

function successorOf(name: string): string {
  if (!name.startsWith('experimental-') || Object.hasOwn(legacyFlags, name)) return name;
  return name.slice('experimental-'.length);
}

/**
 * Returns why this member must not start with these settings, or null if it may. If it ignored them, it would do something other than
 * what the user asked for.
 */
export function refusal(values: EtcdFlagValues): string | null {
  if (values.proxy !== 'off') return `the v2 proxy is gone from etcd 3.6: --proxy=${values.proxy} cannot be served`;
  for (const flag of ['discovery', 'discovery-srv', 'discovery-token'] as const) {
    if (values[flag] !== '') return `--${flag} is not supported yet: list the members in --initial-cluster`;
  }
  return null;
}
