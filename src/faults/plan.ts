/** Decides what a fault does and whom it hits, given who runs and who leads now. Pure. */
import type { Random } from '../base/ports.ts';
import { ok, type Result } from '../base/result.ts';
import type { Plan } from './kind.ts';
import { type FaultCommand, type Injection, isInjection, kindOf, verbOf } from './table.ts';
import { type Target, TargetResolver, userIn } from './target-resolver.ts';
import type { ProcessView } from './view.ts';
import { formatMs } from './words.ts';

export type FaultPlan = Plan<Injection>;

/** Plans a fault. The error says what is possible instead. */
export function planFault(
  command: Injection,
  processes: readonly ProcessView[],
  random: Random,
): Result<FaultPlan, string> {
  const plan = kindOf(command).plan(command, new TargetResolver(processes, random));
  if (!plan.ok) return plan;
  const { forMs, flapMs } = command;
  const flap = flapMs === undefined ? '' : `, on and off every ${formatMs(flapMs)}`;
  const time = forMs === undefined ? '' : ` for ${formatMs(forMs)}`;
  return ok({
    ...plan.value,
    command: { ...command, ...plan.value.command },
    text: `${plan.value.text}${flap}${time}`,
  });
}

/** Replaces each target of a command, in the order of its words. */
export function retarget(command: FaultCommand, replace: (target: Target) => Target): FaultCommand {
  const own = verbOf(command).retarget?.(command, replace);
  return own ?? ('target' in command ? { ...command, target: replace(command.target) } : command);
}

export function targetsOf(command: FaultCommand): readonly Target[] {
  const targets: Target[] = [];
  retarget(command, (target) => {
    targets.push(target);
    return target;
  });
  return targets;
}

/** Whether a command is a fault on links. Its targets can then be entries of the Procfile as well. */
export function isOnLinks(command: FaultCommand): boolean {
  return verbOf(command).flaps === true;
}

/** Returns the targets whose links a command needs. It needs the relay if one of them is no member. */
export function linkEndsOf(command: FaultCommand): readonly Target[] {
  return targetsOf(command).flatMap((target) => userIn(target) ?? (isOnLinks(command) ? target : []));
}

/** Whether a command can be planned only while a member leads. `resume leader` is not planned: it means whoever was paused as the leader. */
export function needsLeader(command: FaultCommand): boolean {
  return (
    isInjection(command) && (targetsOf(command).includes('leader') || kindOf(command).needsLeader?.(command) === true)
  );
}
