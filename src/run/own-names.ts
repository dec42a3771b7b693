/** Lets every request name processes by their group, by their role, such as `leader`, or by their name in an etcd cluster, such as `infra1`. */
import { err, ok, type Result } from '../base/result.ts';
import type { FaultController } from '../faults/controller.ts';
import type { Groups } from '../supervisor/config/settings.ts';
import type { ControlRequest } from '../supervisor/control/protocol.ts';
import type { ProcessSpec } from '../supervisor/process/spec.ts';

const role = /^(?:leader|follower|random)$|^(?:leader|follower|used-by):/;

/** Resolves to the names of the processes that the request means now. Names of entries stay as they are, and so do unknown ones. */
export async function ownNames(
  { command, names }: Pick<ControlRequest, 'command' | 'names'>,
  specs: readonly Pick<ProcessSpec, 'name' | 'entry' | 'etcdName'>[],
  groups: Groups,
  faults: Pick<FaultController, 'processOf'>,
): Promise<Result<readonly string[], string>> {
  const own: string[] = [];
  const isOwn = (given: string) => specs.some(({ name, entry }) => name === given || entry === given);
  for (const given of names) {
    const members = groups.get(given)?.filter((member) => command === 'start' || isOwn(member));
    if (members?.length === 0)
      return err(`the run has no process of ${given}: clusterctl run start ${given} adds them`);
    if (members !== undefined) {
      own.push(...members);
      continue;
    }
    // A process that has a role runs already. So for `start`, such a word names an entry that the run has left out.
    const isOther = specs.some(({ etcdName }) => etcdName === given) || (command !== 'start' && role.test(given));
    const found = !isOwn(given) && isOther ? await faults.processOf(given) : ok(given);
    if (!found.ok) return found;
    own.push(found.value);
  }
  return ok(own);
}
