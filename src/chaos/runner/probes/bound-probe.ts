/** Binds a probe to a run: resolves `ready: NAME`, and finds the ports that the probe checks. */

import { randomInt } from 'node:crypto';
import { invariant } from '../../../base/assert.ts';
import { expand } from '../../../base/shell/expand.ts';
import type { ClusterAddress } from '../../../run/etcd/first-cluster.ts';
import type { Participant } from '../../../supervisor/participant.ts';
import type { ProcessSpec } from '../../../supervisor/process/spec.ts';
import { type Check, isEventCheck, targetOf } from '../../../supervisor/ready/check.ts';
import { expandRequest } from '../../../supervisor/ready/request.ts';
import { commandTiming } from '../../scenario/parse-probes.ts';
import type { PolledProbe, ReadyReference } from '../../scenario/scenario.ts';
import type { StepContext } from '../context/step-context.ts';
import { type TimedAttempt, timedAttempt } from '../context/timed-attempt.ts';
import { ChangeProbe } from './change-probe.ts';
import { KeyWriter } from './key-writer.ts';

export type ProbeContext = Pick<StepContext, 'clock' | 'expand' | 'variable' | 'startAppending' | 'end'>;

export interface BoundProbe extends Omit<PolledProbe, 'check'> {
  readonly check: Check<string | number>;
  /** The process whose ready check this is, if any. */
  readonly process?: string;
  /** The port of the probe's address, or all numbers in the probe's command. */
  readonly ports: readonly number[];
  attempt(signal: AbortSignal): Promise<TimedAttempt>;
  /** Call this after the last attempt. */
  close?(): void;
}

/**
 * All probes share one counter. Its ids have nine digits too, but lie above those of actions, so that the write of a
 * probe is never taken for that of an execution.
 */
let lastId = randomInt(910_000_000, 990_000_000);

export function bindProbe(probe: PolledProbe, context: ProbeContext, specs: readonly ProcessSpec[] = []): BoundProbe {
  const { name, check, timeoutMs, hasStatus } = probe;
  if (check.type === 'ready') return bindReadyProbe(probe, check, context, specs);
  const start = (command: string) => context.startAppending(command, `probe-${name}`);
  const keepsOutput = probe.put !== undefined;
  const attempt = (signal: AbortSignal) =>
    timedAttempt(check, check.type === 'http' ? withNewId(context) : context, {
      timeoutMs,
      signal,
      start,
      hasStatus,
      keepsOutput,
    });
  return { ...probe, check, ports: portsOf(check, context), attempt };
}

/** Makes a probe with `put` write its key before it runs its check. The check never gets the id that it has to show. */
export function withChanges(
  probe: BoundProbe,
  context: ProbeContext,
  address: () => Promise<ClusterAddress>,
): BoundProbe {
  if (probe.put === undefined) return probe;
  const { key, value } = probe.put;
  const writer = new KeyWriter(key, address);
  const changes = new ChangeProbe({
    key,
    writer,
    next() {
      const { expand: expanded } = withNewId(context);
      return { id: expanded('$CLUSTERCTL_ACTION_ID'), value: expanded(value) };
    },
    look: probe.attempt,
    withinMs: probe.limits.outageMs ?? probe.timeoutMs,
    clock: context.clock,
  });
  return { ...probe, attempt: (signal) => changes.attempt(signal), close: () => writer.close() };
}

function withNewId(context: ProbeContext): Omit<ProbeContext, 'startAppending'> {
  const id = String(++lastId);
  const own = (name: string) => (name === 'CLUSTERCTL_ACTION_ID' ? id : undefined);
  return {
    clock: context.clock,
    expand: (text) => context.expand(expand(text, own)),
    variable: (name) => own(name) ?? context.variable(name),
    end: (program) => context.end(program),
  };
}

function bindReadyProbe(
  probe: PolledProbe,
  { process, timing }: ReadyReference,
  context: ProbeContext,
  specs: readonly ProcessSpec[],
): BoundProbe {
  const spec = specs.find(({ name }) => name === process);
  invariant(spec !== undefined, 'lint has checked the name');
  const { ready: check, cwd, env, readyEnv } = spec;
  invariant(!isEventCheck(check) && check.type !== 'etcd', 'lint has checked the type of the ready check');
  const defaults = check.type === 'exec' ? commandTiming : probe;
  const everyMs = timing.intervalMs ?? defaults.everyMs;
  const timeoutMs = timing.timeoutMs ?? Math.max(probe.timeoutMs, defaults.timeoutMs, check.timeoutMs);
  const place = { cwd, env: { ...env, ...readyEnv } };
  const start = (command: string) => context.startAppending(command, `probe-${probe.name}`, {}, place);
  const variable = (name: string) => place.env[name];
  const attempt = async (signal: AbortSignal): Promise<TimedAttempt> => {
    const { result, ...times } = await timedAttempt(check, context, { timeoutMs, signal, start, variable });
    // Any failure of a ready check means that the process is unavailable.
    return { ...times, result: result.type === 'wrong' ? { ...result, type: 'unavailable' } : result };
  };
  return { ...probe, check, process, ports: portsOf(check, context), everyMs, timeoutMs, attempt };
}

/** Returns the processes that the probe sends its requests to. Empty if no port or ready check names a process. */
export function askedBy(
  { process, ports }: Pick<BoundProbe, 'process' | 'ports'>,
  participants: readonly Participant[],
): readonly Participant[] {
  return participants.filter(
    ({ name, addresses }) => name === process || addresses.some(({ port }) => ports.includes(port)),
  );
}

function portsOf(check: BoundProbe['check'], context: ProbeContext): readonly number[] {
  const pattern = check.type === 'http' ? /(?<=:)\d+(?=$|[/?#])/ : /\d+/g;
  const target = check.type === 'http' ? expandRequest(check, context.variable).url : targetOf(check);
  return context.expand(target).match(pattern)?.map(Number) ?? [];
}
