/** Decides how long the application is watched after the last heal, by default: until its connections have resumed, and a moment longer. */
import { listed } from '../../../base/text/english.ts';
import type { Relay } from '../../../faults/links/relay.ts';
import { isPartition } from '../../../supervisor/observe/links.ts';
import { isEtcd, type Participant } from '../../../supervisor/participant.ts';
import { settledAtMs } from '../../scenario/ending.ts';
import type { StepContext } from '../context/step-context.ts';
import type { FaultRecord } from '../faults/timeline.ts';
import { grpcBackOffMs } from '../probes/fairness.ts';

export interface SettlingContext extends Pick<StepContext, 'clock' | 'interrupted'> {
  readonly faults: { readonly timeline: { readonly records: readonly FaultRecord[] } };
  readonly run: {
    readonly participants: readonly Participant[];
    readonly relay: Pick<Relay, 'retransmittingCalls'> | null;
    readonly remote: object | null;
  };
}

const pollMs = 250;
/** The timers of TCP are coarse. */
const timerSlackMs = 1_000;

/** Returns the time on the run's clock until which the application is watched, unless a connection still has to resume. */
export function watchEndMs({ clock, faults, run }: SettlingContext, settleMs: number | null): number {
  const members = new Set(run.participants.filter(isEtcd).map(({ name }) => name));
  const periods = faults.timeline.records.map(({ fault: { type, links }, fromMs, heal }) => {
    const toMs = heal?.atMs ?? clock.monotonicMs();
    if (!isPartition(type)) return { toMs };
    // The user's commands have dropped the packets, on sockets that cannot be observed.
    if (run.remote !== null) return { toMs, backOffMs: toMs - fromMs };
    const hasCutClients = links.some(({ from, to }) => members.has(from) !== members.has(to));
    return { toMs, backOffMs: hasCutClients ? grpcBackOffMs(toMs - fromMs) : 0 };
  });
  return settledAtMs(periods, settleMs);
}

/**
 * Waits while TCP holds back what a cut has dropped. It doubles its timeout, so that can take as long as the cut has lasted. `wait` gets a
 * duration, and the links that it is for. Resolves to whether there were any.
 */
export async function untilResumed(
  { clock, faults, run, interrupted }: SettlingContext,
  wait: (ms: number, links: string) => Promise<void>,
): Promise<boolean> {
  const limitsMs = faults.timeline.records.flatMap(({ heal }) =>
    heal !== null && heal.backOffEndMs > heal.atMs ? heal.backOffEndMs + timerSlackMs : [],
  );
  const endMs = limitsMs.reduce((lastMs, limitMs) => Math.max(lastMs, limitMs), 0);
  let hasWaited = false;
  while (clock.monotonicMs() < endMs && !interrupted.aborted) {
    const calls = (await run.relay?.retransmittingCalls()) ?? [];
    if (calls.length === 0) break;
    hasWaited = true;
    await wait(
      pollMs,
      listed(
        calls.map(({ caller, server }) => `${caller} → ${server}`),
        'and',
      ),
    );
  }
  return hasWaited;
}
