/** Decides which keys and views apply to a run. Without a cluster, those about leaders are hidden. Pure. */
import { isMember, type Observation } from '../../supervisor/observe/model.ts';
import type { AnyBinding } from '../input/bindings.ts';

const ofClusters: readonly AnyBinding[] = [
  'leadership',
  'links',
  'freeze',
  'kill-leader',
  'move-leader',
  'partition',
  'delay',
  'loss',
  'disk',
  'load',
  'earlier',
  'later',
  'first',
  'live',
  'closer',
  'wider',
];

/** The bindings that also work on services and ordinary processes, through the relay. */
export const linkBindings = ['partition', 'delay', 'loss'] as const;

export function hasCluster({ processes }: Observation): boolean {
  return processes.some(isMember);
}

/** Whether the tabs, the palette and the help show a binding. With `--links`, ordinary processes have links too. */
export function isOffered(binding: AnyBinding, observation: Observation): boolean {
  if (binding === 'disk' && observation.processes.some(({ hasData }) => hasData)) return true;
  const hasLinkTargets = observation.calls !== undefined || observation.services !== undefined;
  if (hasLinkTargets && linkBindings.some((name) => name === binding)) return true;
  return (
    !ofClusters.includes(binding) || hasCluster(observation) || (binding === 'links' && observation.calls !== undefined)
  );
}
