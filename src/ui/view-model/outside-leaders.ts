/** Finds the leaders that the run does not supervise, such as a member restarted under a debugger. Pure. */
import { isEtcd, type Observation } from '../../supervisor/observe/model.ts';
import { namesIn } from '../../supervisor/observe/process-names.ts';

/**
 * Returns the stopped etcds that were elected after their process had exited, and that a running member follows. The
 * followers of a killed leader also name it until their timers run out, but its election precedes its exit.
 */
export function outsideLeaders(observation: Observation): readonly string[] {
  const etcds = observation.processes.filter(isEtcd);
  const nameOf = namesIn(observation);

  return etcds.flatMap(({ name, state, member: { memberId, clusterId } }) => {
    if (state !== 'stopped') return [];

    const lastLife = observation.events.findLast((event) => 'name' in event && event.name === name);
    const lastChange = observation.events.findLast(
      (event) => (event.type === 'leader-changed' || event.type === 'leader-lost') && event.cluster === clusterId,
    );
    if (lastLife?.type !== 'member-exited' || lastChange?.type !== 'leader-changed') return [];
    if (nameOf(lastChange.to) !== name || lastChange.atMs <= lastLife.atMs) return [];

    return etcds.some((peer) => peer.state === 'running' && peer.member.leader === memberId) ? name : [];
  });
}
