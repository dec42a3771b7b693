/** The target `all`, which makes one command a fault on each member. Pure. */
import type { Random } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { hasDataFolder } from '../../supervisor/participant.ts';
import type { LiveParticipant } from '../model/live-state.ts';
import { TargetResolver } from '../model/target-resolver.ts';
import { type FaultCommand, type Injection, verbOf } from '../table.ts';
import { type FaultPlan, isOnDisk, isOnLinks, planFault, retarget, targetsOf, unmetRequirement } from './plan.ts';

/** All members of the main cluster, or without one all processes. A process with this name has priority. */
export const allTarget = 'all';

/** Returns why this command cannot have the target `all`, or null if it can. */
function allProblem(command: FaultCommand): string | null {
  const isIsolation = command.type === 'partition' && command.partition.type === 'isolate';
  if (verbOf(command).takesAll || isIsolation) return null;
  return isOnLinks(command)
    ? 'all is not an end of a link: write etcd for all members, as in --link web=etcd, or use partition --isolate all'
    : `${command.type} does not accept the target all: name one member`;
}

/** Plans one fault, or with `all` one for each process. Skips processes that are already down. */
export function planFaults(
  command: Injection,
  processes: readonly LiveParticipant[],
  random: Random,
): Result<readonly FaultPlan[], string> {
  const isAll =
    targetsOf(command).includes(allTarget) && !processes.some(({ name, entry }) => [name, entry].includes(allTarget));
  const commands = isAll ? onEach(command, processes, random) : ok([command]);
  if (!commands.ok) return commands;
  const plans = commands.value.map((single) => planFault(single, processes, random));
  const possible = plans.flatMap((plan) => (plan.ok ? [plan.value] : []));
  return possible.length > 0
    ? ok(possible)
    : (plans.find((plan) => !plan.ok) ?? err('no process is running: start one, or heal the active faults'));
}

function onEach(
  command: Injection,
  processes: readonly LiveParticipant[],
  random: Random,
): Result<readonly Injection[], string> {
  const problem = allProblem(command);
  if (problem !== null) return err(problem);
  const resolver = new TargetResolver(processes, random);
  const withDisks = isOnDisk(command) ? processes.filter(hasDataFolder) : [];
  const meant = resolver.hasCluster ? resolver.mainCluster() : ok(withDisks.length > 0 ? withDisks : resolver.awake());
  if (!meant.ok) return meant;
  const targets = meant.value.map(({ name }) => name);
  // A power failure that spares one disk would prove nothing.
  const refusal = isOnDisk(command) ? unmetRequirement({ command, targets, text: '' }, processes) : null;
  if (refusal !== null) return err(refusal);
  // A command keeps its type when its targets are replaced.
  return ok(targets.map((name) => retarget(command, () => name) as Injection));
}
