/** Plans the effect and targets of a fault from the current processes and leaders. Pure. */

import type { Random } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { etcdCluster } from '../../supervisor/config/clusters.ts';
import { isRemoteMember, type Participant } from '../../supervisor/participant.ts';
import type { Plan, Timed } from '../model/kind.ts';
import { routed } from '../model/link-resolver.ts';
import type { LiveParticipant } from '../model/live-state.ts';
import { refusalOf, requirementsOf } from '../model/requirements.ts';
import { groupIn, needsRelay, roleIn, type Target, TargetResolver } from '../model/target-resolver.ts';
import { holdersHitBy } from '../model/used-member.ts';
import { formatMs } from '../model/words.ts';
import { type FaultCommand, type Injection, isInjection, kindOf, verbOf } from '../table.ts';

export type FaultPlan = Plan<Injection>;

/** Plans a fault. The error says what is possible instead. */
export function planFault(
  command: Injection,
  participants: readonly LiveParticipant[],
  random: Random,
): Result<FaultPlan, string> {
  const resolver = new TargetResolver(participants, random);
  const plan = kindOf(command).plan(command, resolver);
  if (!plan.ok) return plan;
  const links = plan.value.links && routed(plan.value.links, resolver);
  if (links?.length === 0 && participants.every(({ relay }) => relay === undefined))
    return err(`faults on the links of processes other than etcd members need the relay: ${needsRelay}`);
  if (links?.length === 0)
    return err(
      'these processes have no link through the relay: without the tap, they must connect through CLUSTERCTL_PORT_NAME',
    );
  const refusal = unmetRequirement({ ...plan.value, ...(links && { links }) }, participants);
  if (refusal !== null) return err(refusal);
  const doubts = [...new Set(targetsOf(command))].flatMap((target) => resolver.doubtAbout(target) ?? []);
  const holders = holdersHitBy(plan.value.targets, links ?? [], participants);
  return ok({
    ...plan.value,
    ...(links && { links }),
    ...(holders.length > 0 && { holders }),
    command: { ...command, ...plan.value.command },
    text: [withTimes(plan.value.text, command), ...doubts].join('; '),
    ...(doubts.length > 0 && { doubt: doubts.join('; ') }),
  });
}

/** Returns why the plan does not meet the requirements of its kind, or null if it does. */
export function unmetRequirement(plan: FaultPlan, participants: readonly Participant[]): string | null {
  const { command, targets } = plan;
  // The user's commands decide what is possible on a member that runs elsewhere.
  if (participants.some((target) => targets.includes(target.name) && isRemoteMember(target))) return null;
  const kind = kindOf(command);
  for (const { requirement, flag } of requirementsOf(kind.requires, command)) {
    const refusal = refusalOf(requirement, plan, participants);
    if (refusal === null) continue;
    const alternative = kind.alternative?.(plan.process ?? 'NAME')[requirement];
    const advice = alternative === undefined ? '' : `; the closest fault is \`${alternative}\``;
    return `${flag ?? command.type} ${refusal}${advice}`;
  }
  return null;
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

/** Whether a command takes exactly one process away from all others, at once and until it is healed. */
export function takesOneAway(command: Injection): boolean {
  if (command.flapMs !== undefined || targetsOf(command).some((target) => groupIn(target) !== null)) return false;
  if (command.type === 'offline') return command.targets.length === 1;
  if (command.type === 'partition') return command.partition.type === 'isolate' && command.messages === null;
  return (
    command.type === 'pause' || command.type === 'stop' || (command.type === 'kill' && command.before === undefined)
  );
}

/** Whether a command is a disk fault or a power failure. */
export function isOnDisk(command: Injection): boolean {
  return requirementsOf(kindOf(command).requires, command).some(({ requirement }) => requirement === 'data');
}

/** Whether a command is a fault on links. Its targets can then be entries of the Procfile as well. */
export function isOnLinks(command: FaultCommand): boolean {
  return isInjection(command) && kindOf(command).family === 'link';
}

/**
 * Returns the clusters that must have a leader before a command can be planned. Null is the main cluster.
 * `resume leader` is not planned: it means whoever was paused as the leader.
 */
export function ledClustersOf(command: FaultCommand): readonly (string | null)[] {
  if (!isInjection(command)) return [];
  const named = targetsOf(command).flatMap((target) => roleIn(target) ?? []);
  const own = kindOf(command).needsLeader?.(command) === true ? [isOnLinks(command) ? null : etcdCluster] : [];
  return [...named.filter(({ role }) => role === 'leader').map(({ cluster }) => cluster), ...own];
}
