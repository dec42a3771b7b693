/** Finds the members that a step with `on` talks to. Pure. */
import { err, ok, type Result } from '../../base/result.ts';
import { followedLeaders } from '../../supervisor/observe/cluster-progress.ts';
import type { Observation } from '../../supervisor/observe/model.ts';
import type { Addressee } from './scenario.ts';
import { sidesOf } from './sides.ts';

/**
 * Returns their names, or what is missing. The majority counts only once it follows a leader of its own. Until then it would pass writes on
 * to the leader that it has lost, and the step would fail by chance.
 */
export function addresseesOf(on: Addressee, now: Observation): Result<readonly string[], string> {
  const { majority, minority } = sidesOf(now);
  if (on === 'minority')
    return minority.length > 0
      ? ok(minority)
      : err('no running member is in the minority: inject a partition first, or remove on');
  const led = followedLeaders(now).find(({ name }) => majority.includes(name));
  const leader = now.processes.find(({ name }) => name === led?.name);
  if (leader === undefined)
    return err(
      `the largest group of members (${majority.join(', ') || 'none runs'}) has no quorum with a leader: heal a fault first, or remove on`,
    );
  if (on === 'leader') return ok([leader.name]);
  const following = now.processes
    .filter(({ member }) => member?.leader === leader.member?.memberId)
    .map(({ name }) => name);
  return ok(majority.filter((name) => following.includes(name)));
}
