/** Binds a probe to a run: resolves `ready: NAME`, and finds the ports that the probe checks. */

import { invariant } from '../../../base/assert.ts';
import type { Participant } from '../../../supervisor/participant.ts';
import type { ProcessSpec } from '../../../supervisor/process/spec.ts';
import { type Check, isEventCheck, targetOf } from '../../../supervisor/ready/check.ts';
import { expandRequest } from '../../../supervisor/ready/request.ts';
import { commandTiming } from '../../scenario/parse-probes.ts';
import type { PolledProbe, ReadyReference } from '../../scenario/scenario.ts';
import type { StepContext } from '../context/step-context.ts';
import { type TimedAttempt, timedAttempt } from '../context/timed-attempt.ts';

export type ProbeContext = Pick<StepContext, 'clock' | 'expand' | 'variable' | 'startAppending' | 'end'>;

export interface BoundProbe extends Omit<PolledProbe, 'check'> {
  readonly check: Check<string | number>;
  /** The process whose ready check this is, if any. */
  readonly process?: string;
  /** The port of the probe's address, or all numbers in the probe's command. */
  readonly ports: readonly number[];
  attempt(signal: AbortSignal): Promise<TimedAttempt>;
}

export function bindProbe(probe: PolledProbe, context: ProbeContext, specs: readonly ProcessSpec[] = []): BoundProbe {
  const { name, check, timeoutMs } = probe;
  if (check.type === 'ready') return bindReadyProbe(probe, check, context, specs);
  const start = (command: string) => context.startAppending(command, `probe-${name}`);
  const attempt = (signal: AbortSignal) => timedAttempt(check, context, { timeoutMs, signal, start });
  return { ...probe, check, ports: portsOf(check, context), attempt };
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
