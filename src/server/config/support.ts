/** Lists what this member cannot do: flags that have no effect, and settings that it must refuse. The manual gives the reasons. */
import type { EtcdFlags } from './environment.ts';
import { type EtcdFlagValues, type FlagName, legacyFlags } from './flags.ts';

/** Node has no SO_REUSEPORT on macOS. */
export const canReusePort = process.platform === 'linux';

/** Flags that are accepted but have no effect. A member that is started with any of them names them in one warning. */
export const notYetEffective: ReadonlySet<FlagName> = new Set<FlagName>([
  'backend-bbolt-freelist-type',
  'distributed-tracing-address',
  'distributed-tracing-instance-id',
  'distributed-tracing-sampling-rate',
  'distributed-tracing-service-name',
  'enable-distributed-tracing',
  'memory-mlock',
  ...(canReusePort ? [] : (['socket-reuse-port'] as const)),
]);

/** Returns the flags that were set but have no effect, as "--name". An experimental flag is judged by what replaced it. */
export function withoutEffect(flags: EtcdFlags): readonly string[] {
  const names: ReadonlySet<string> = notYetEffective;
  return [...flags.set].filter((name) => names.has(successorOf(name))).map((name) => `--${name}`);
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
  if (values.discovery === '') return null;
  return '--discovery is v2 discovery, which etcd 3.7 has removed: use v3 discovery, with --discovery-token and --discovery-endpoints';
}
