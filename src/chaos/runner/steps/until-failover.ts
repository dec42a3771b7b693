/** Keeps the fault of a step with `until: failover`, and says what the cluster has done meanwhile. */
import { durationText } from '../../../supervisor/observe/event-text.ts';
import { fromUnixMs } from '../../clock.ts';
import type { StepResult } from '../../result/result.ts';
import type { Failover } from '../clusters/failovers.ts';
import type { StepContext } from '../context/step-context.ts';
import { pause } from '../waits.ts';

/** Resolves when the fault may be healed: after the failover, but within these bounds. Stalls extend `maxMs`. */
export async function untilFailover(
  failover: Failover,
  { minMs, maxMs }: { readonly minMs: number; readonly maxMs: number },
  { clock, interrupted, stalls }: Pick<StepContext, 'clock' | 'interrupted' | 'stalls'>,
): Promise<Pick<StepResult, 'detail' | 'failover'>> {
  const startMs = clock.monotonicMs();
  const over = new AbortController();
  const signal = AbortSignal.any([interrupted, over.signal]);
  const leftMs = () => stalls.extendedEndMs(failover.fromMs, maxMs) - clock.monotonicMs();
  const timeout = async () => {
    for (let ms = leftMs(); ms > 0 && !signal.aborted; ms = leftMs()) await pause(ms, signal, clock);
  };
  await Promise.race([failover.ended, timeout()]);
  over.abort();
  await pause(startMs + minMs - clock.monotonicMs(), interrupted, clock);
  const { cluster, fault, leader, problem, hasWritten } = failover;
  if (problem !== null || leader === null)
    return {
      detail: `nobody took over within ${durationText(maxMs)}: ${problem}`,
      failover: { cluster, electionMs: null },
    };
  const electionMs = Math.round(leader.sinceMs - fromUnixMs(fault.injectedMs, clock));
  const write = hasWritten ? ', and has acknowledged a write' : '';
  return {
    detail: `${leader.name} leads after ${durationText(electionMs)}${write}`,
    failover: { cluster, electionMs },
  };
}
