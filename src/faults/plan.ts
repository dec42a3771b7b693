/** Decides what a fault does and whom it hits, given who runs and who leads now. Pure. */

import type { Random } from '../base/ports.ts';
import { err, ok, type Result } from '../base/result.ts';
import { etcdCluster } from '../supervisor/config/clusters.ts';
import type { Plan, Timed } from './kind.ts';
import { routed } from './links.ts';
import { type FaultCommand, type Injection, isInjection, kindOf, verbOf } from './table.ts';
import { needsRelay, roleIn, type Target, TargetResolver, userIn } from './target-resolver.ts';
import type { ProcessView } from './view.ts';
import { formatMs } from './words.ts';

export type FaultPlan = Plan<Injection>;

/** Plans a fault. The error says what is possible instead. */
export function planFault(
  command: Injection,
  processes: readonly ProcessView[],
  random: Random,
): Result<FaultPlan, string> {
  const resolver = new TargetResolver(processes, random);
  const plan = kindOf(command).plan(command, resolver);
  if (!plan.ok) return plan;
  const links = plan.value.links && routed(plan.value.links, resolver);
  if (links?.length === 0 && processes.every(({ relay }) => relay === undefined))
    return err(`faults on the links of processes that are no etcds need the relay: ${needsRelay}`);
  if (links?.length === 0)
    return err('these processes have no addresses for each other in their CLUSTERCTL_ variables');
  const doubts = [...new Set(targetsOf(command))].flatMap((target) => resolver.doubtAbout(target) ?? []);
  return ok({
    ...plan.value,
    ...(links && { links }),
    command: { ...command, ...plan.value.command },
    text: [withTimes(plan.value.text, command), ...doubts].join('; '),
    ...(doubts.length > 0 && { doubt: doubts.join('; ') }),
  });
}

/** Completes the text of a fault with how often it comes, and how long it lasts. */
export function withTimes(text: string, { forMs, flapMs }: Timed): string {
  const flap = flapMs === undefined ? '' : `, on and off every ${formatMs(flapMs)}`;
  return `${text}${flap}${forMs === undefined ? '' : ` for ${formatMs(forMs)}`}`;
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

/** Returns the targets whose links a command needs. Without a target, that is `leader` for its whole cluster. */
export function linkEndsOf(command: FaultCommand): readonly Target[] {
  const targets = targetsOf(command);
  if (targets.length === 0 && isOnLinks(command)) return ['leader'];
  return targets.flatMap((target) => userIn(target) ?? (isOnLinks(command) ? target : []));
}

/**
 * Returns the clusters that must have a leader before a command can be planned. Null is the main cluster. `resume leader` is not planned: it
 * means whoever was paused as the leader.
 */
export function ledClustersOf(command: FaultCommand): readonly (string | null)[] {
  if (!isInjection(command)) return [];
  const named = targetsOf(command).flatMap((target) => roleIn(target) ?? []);
  const own = kindOf(command).needsLeader?.(command) === true ? [isOnLinks(command) ? null : etcdCluster] : [];
  return [...named.filter(({ role }) => role === 'leader').map(({ cluster }) => cluster), ...own];
}
