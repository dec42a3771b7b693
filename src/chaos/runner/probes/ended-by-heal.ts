/** Finds the outages of a probe that a failover should end, and not a heal. Pure. */
import type { Observation } from '../../../supervisor/observe/model.ts';
import { isInCluster } from '../../../supervisor/participant.ts';
import type { Topology } from '../../topology.ts';
import { isExcused } from '../faults/outages.ts';
import { standbysUnder } from '../faults/standbys.ts';
import type { FaultRecord } from '../faults/timeline.ts';
import { type GapJudge, gapEndedByHeal, touchedBy } from '../faults/under-fault.ts';
import { askedBy, type BoundProbe } from './bound-probe.ts';
import type { ProbeGap } from './probe-gaps.ts';

export interface ProbedRun {
  readonly records: readonly FaultRecord[];
  readonly topology: Topology;
  readonly now: Observation;
  /** When `wait: recovered` passed, or the `expect` of a step got a good response from the probe's own URL, port or command. */
  readonly expectedMs: readonly number[];
}

/** A heal is announced when it is complete, so the response that the heal releases may arrive this much earlier. */
const announcementMs = 100;

type JudgedProbe = Pick<BoundProbe, 'name' | 'check' | 'limits' | 'needs' | 'process' | 'ports'>;

/** Returns the judge of a probe's gap: a fault has stopped a member, and the faults would not excuse the probe. */
export function whileProbeCanRecover(probe: JudgedProbe, topology: Topology, now: Observation): GapJudge {
  const { participants } = topology;
  const asked = askedBy(probe, participants);
  const members = participants.filter(isInCluster).map(({ name }) => name);
  return (healed, active) => {
    if (healed.harm !== 'stops' || !touchedBy(healed).some((name) => members.includes(name))) return false;
    // A slow link may excuse a late response, but does not prevent a failover.
    const faults = active.filter(({ harm }) => harm !== 'slows');
    // Without the relay, no call is observed. So the probe's process counts as calling the members that the faults have hit.
    const servers = faults.flatMap(touchedBy).filter((name) => members.includes(name));
    const assumed = asked.flatMap(({ name: caller }) => servers.map((server) => ({ caller, server, connections: 0 })));
    const withCalls = { ...topology, calls: [...topology.calls, ...assumed] };
    return !isExcused(probe, asked, withCalls, faults, standbysUnder(faults, participants, now));
  };
}

/** Returns the clause of `gapEndedByHeal` for the first such gap, or null. */
export function outageEndedByHeal(
  probe: JudgedProbe,
  gaps: readonly ProbeGap[],
  { records, topology, now, expectedMs }: ProbedRun,
): string | null {
  const isAvoidable = whileProbeCanRecover(probe, topology, now);
  for (const gap of gaps) {
    const metMs = expectedMs.find((ms) => gap.fromMs < ms && ms <= gap.toMs + announcementMs);
    const end = metMs === undefined ? { slackMs: announcementMs } : { toMs: Math.min(metMs, gap.toMs) };
    const measured = { ...gap, ...end, check: 'probe' } as const;
    const clause = gapEndedByHeal(measured, records, isAvoidable);
    if (clause !== null) return clause;
  }
  return null;
}
