/** Keeps the fault of a step with `until: failover`, and says what the cluster has done meanwhile. */
import { qualifier } from '../../../base/notices/qualifier.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';
import { fromUnixMs } from '../../clock.ts';
import type { Failover } from '../clusters/failovers.ts';
import type { StepContext } from '../context/step-context.ts';
import { pause } from '../waits.ts';
import type { Done } from './done.ts';

type HoldContext = Pick<StepContext, 'clock' | 'interrupted' | 'stalls' | 'recoveringProbes' | 'isFromSearch'>;

const probePollMs = 100;

/**
 * Resolves when the fault may be healed: after the failover, but within these bounds. Stalls extend `maxMs`. If the
 * successor has ended the excuse of a probe, the fault also lasts until that probe is back or has missed its limit.
 */
export async function untilFailover(
  failover: Failover,
  { minMs, maxMs }: { readonly minMs: number; readonly maxMs: number },
  { clock, interrupted, stalls, recoveringProbes, isFromSearch }: HoldContext,
): Promise<Pick<Done, 'detail' | 'failover' | 'warning'>> {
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
  while (!interrupted.aborted && recoveringProbes.values().some((isRecovering) => isRecovering()))
    await pause(probePollMs, interrupted, clock);

  const { cluster, fault, leader, problem, hasWritten, isOfLeader } = failover;
  if (problem !== null || leader === null) {
    const detail = `nobody took over within ${durationText(maxMs)}: ${problem}`;
    const text = `${cluster} did not fail over under \`${fault.command}\` (${detail}): check that a member is promoted, or raise \`for\``;
    // A search judges the failovers of all its trials together.
    const isInDoubt = isOfLeader && !isFromSearch && !interrupted.aborted;
    return {
      detail,
      failover: { cluster, electionMs: null },
      ...(isInDoubt && { warning: qualifier('no-successor', text) }),
    };
  }
  const electionMs = Math.round(leader.sinceMs - fromUnixMs(fault.injectedMs, clock));
  const write = hasWritten ? ', and has acknowledged a write' : '';
  return {
    detail: `${leader.name} leads after ${durationText(electionMs)}${write}`,
    failover: { cluster, electionMs },
  };
}
