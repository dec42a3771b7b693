import type { CheckReport } from '../../../../src/chaos/result/result.ts';
import { excuseMissedProgress } from '../../../../src/chaos/runner/context/missed-progress.ts';
import type { FaultTimeline } from '../../../../src/chaos/runner/faults/timeline.ts';

export const noStalls = { explain: () => false, within: () => 0 };

/** Returns a report as the runner records it after the last heal. */
export function inTheEnd(report: CheckReport, timeline: FaultTimeline): CheckReport {
  return excuseMissedProgress(report, { stalls: noStalls, faults: { timeline } }, { stage: 'inTheEnd' });
}
