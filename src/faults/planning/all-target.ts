/** The targets `all`, `majority` and `minority`, which make one command a fault on each member. Pure. */
import type { Random } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { hasDataFolder } from '../../supervisor/participant.ts';
import type { LiveParticipant } from '../model/live-state.ts';
import { type GroupTarget, TargetResolver } from '../model/target-resolver.ts';
import { type Injection, verbOf } from '../table.ts';
import { type FaultPlan, isOnDisk, isOnLinks, planFault, retarget, targetsOf, unmetRequirement } from './plan.ts';

/** Plans one fault, or with a group one for each process. Skips processes that are already down. */
export function planFaults(
  command: Injection,
  processes: readonly LiveParticipant[],
  random: Random,
): Result<readonly FaultPlan[], string> {
  const commands = onEach(command, new TargetResolver(processes, random));
  if (!commands.ok) return commands;
  const plans = commands.value.map((single) => planFault(single, processes, random));
  const possible = plans.flatMap((plan) => (plan.ok ? [plan.value] : []));
  return possible.length > 0
    ? ok(possible)
    : (plans.find((plan) => !plan.ok) ?? err('no process is running: start one, or heal the active faults'));
}

/** Returns the command for each member of its group, or the command itself if it has none. */
function onEach(command: Injection, resolver: TargetResolver): Result<readonly Injection[], string> {
  const target = targetsOf(command).find((one) => resolver.groupOf(one) !== null);
  const group = target === undefined ? null : resolver.groupOf(target);
  if (group === null || command.type === 'offline') return ok([command]);
  const isIsolation = command.type === 'partition' && command.partition.type === 'isolate';
  if (!verbOf(command).takesAll && !isIsolation) {
    if (!isOnLinks(command) || command.type === 'elect')
      return err(`${command.type} does not accept the target ${target}: name one member`);
    // A group is one end of the links.
    return target === 'all'
      ? err(
          'all is not an end of a link: write etcd for all members, as in --link web=etcd, or use partition --isolate all',
        )
      : ok([command]);
  }
  const meant = membersOf(group, command, resolver);
  if (!meant.ok) return meant;
  const targets = meant.value.map(({ name }) => name);
  // A power failure that spares one disk would prove nothing.
  const refusal = isOnDisk(command) ? unmetRequirement({ command, targets, text: '' }, resolver.everybody) : null;
  if (refusal !== null) return err(refusal);
  // A command keeps its type when its targets are replaced.
  return ok(targets.map((name) => retarget(command, () => name) as Injection));
}

/** Without a cluster, `all` is every process. */
function membersOf(
  group: GroupTarget,
  command: Injection,
  resolver: TargetResolver,
): Result<readonly LiveParticipant[], string> {
  if (resolver.hasCluster || group.share !== 'all' || group.cluster !== null) return resolver.group(group);
  const withDisks = isOnDisk(command) ? resolver.everybody.filter(hasDataFolder) : [];
  return ok(withDisks.length > 0 ? withDisks : resolver.awake());
}
