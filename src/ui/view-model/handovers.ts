/** A handover of leadership is injected like a fault, but breaks nothing, so the timeline does not show it as one. Pure. */
import type { FaultFacts, RunEvent } from '../../supervisor/observe/model.ts';

export function isHandover({ type }: Pick<FaultFacts, 'type'>): boolean {
  return type === 'move-leader';
}

/** Omits that a handover became effective, and that it was healed. */
export function withoutHandoverEnds(events: readonly RunEvent[]): readonly RunEvent[] {
  const ids = new Set(
    events.flatMap((one) => (one.type === 'fault-injected' && isHandover(one.fault) ? one.fault.id : [])),
  );
  if (ids.size === 0) return events;
  return events.filter((one) => !((one.type === 'fault-effective' || one.type === 'fault-healed') && ids.has(one.id)));
}
