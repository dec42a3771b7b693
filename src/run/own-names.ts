/** Lets every request name a process as a fault does: by its role, such as `leader`, or by its name in its etcd cluster, such as `infra1`. */
import { ok, type Result } from '../base/result.ts';
import type { FaultController } from '../faults/controller.ts';
import type { ControlRequest } from '../supervisor/control/protocol.ts';
import type { ProcessSpec } from '../supervisor/process/spec.ts';

const role = /^(?:leader|follower|random)$|^(?:leader|follower|used-by):/;

/** Resolves to the names of the processes that the request means now. Names of entries stay as they are, and so do unknown ones. */
export async function ownNames(
  { command, names }: Pick<ControlRequest, 'command' | 'names'>,
  specs: readonly Pick<ProcessSpec, 'name' | 'entry' | 'etcdName'>[],
  faults: Pick<FaultController, 'processOf'>,
): Promise<Result<readonly string[], string>> {
  const own: string[] = [];
  for (const given of names) {
    const isOwn = specs.some(({ name, entry }) => name === given || entry === given);
    // A process that has a role runs already. So for `start`, such a word names an entry that the run has left out.
    const isOther = specs.some(({ etcdName }) => etcdName === given) || (command !== 'start' && role.test(given));
    const found = !isOwn && isOther ? await faults.processOf(given) : ok(given);
    if (!found.ok) return found;
    own.push(found.value);
  }
  return ok(own);
}
