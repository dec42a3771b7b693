/** Decides what a fault does, given who runs and who leads now: its targets, its rules, and how it is described. Pure. */
import { unreachable } from '../base/assert.ts';
import type { Random } from '../base/ports.ts';
import { err, ok, type Result } from '../base/result.ts';
import type { FaultCommand, Target } from './command.ts';
import type { UntimedPlan } from './effects.ts';
import { planLinkFault } from './plan-links.ts';
import { planClock, planDisk, planKill, planProcess } from './plan-members.ts';
import { planProcedure } from './plan-procedures.ts';
import { TargetResolver } from './target-resolver.ts';
import type { ProcessView } from './view.ts';
import { formatMs } from './words.ts';

/** A fault that has been decided. Who `leader` is does not change any more. */
export interface FaultPlan extends UntimedPlan {
  readonly type: PlannedCommand['type'];
  /** How much later messages arrive. Null if it delays none. */
  readonly delayMs: number | null;
  /** The time after which the fault heals by itself. Null if somebody has to heal it. */
  readonly forMs: number | null;
  /** The time for which the fault is there, and then absent, in turn. Null if it stays. */
  readonly flapMs: number | null;
}

/** The commands that inject a fault. */
export type PlannedCommand = Exclude<FaultCommand, { type: 'heal' | 'list' | 'resume' }>;

/** Plans a fault. The error says what is possible instead. */
export function planFault(
  command: PlannedCommand,
  processes: readonly ProcessView[],
  random: Random,
): Result<FaultPlan, string> {
  const planned = planUntimed(command, new TargetResolver(processes, random));
  if (!planned.ok) return planned;
  const { forMs = null, flapMs = null } = command;
  const flap = flapMs === null ? '' : formatMs(flapMs);
  const time = forMs === null ? '' : formatMs(forMs);
  return ok({
    ...planned.value,
    type: command.type,
    delayMs: command.type === 'delay' ? command.delayMs : null,
    command: `${planned.value.command}${flap === '' ? '' : ` --flap ${flap}`}${time === '' ? '' : ` --for ${time}`}`,
    text: `${planned.value.text}${flap === '' ? '' : `, on and off every ${flap}`}${time === '' ? '' : ` for ${time}`}`,
    forMs,
    flapMs,
  });
}

function planUntimed(command: PlannedCommand, resolver: TargetResolver): Result<UntimedPlan, string> {
  switch (command.type) {
    case 'kill':
      return planKill(command, resolver);
    case 'stop':
    case 'restart':
    case 'pause':
      return planProcess(command.type, command.target, resolver);
    case 'move-leader':
      return planMove(command.to, resolver);
    case 'partition':
    case 'delay':
    case 'loss':
      return planLinkFault(command, resolver);
    case 'disk':
      return planDisk(command.target, command.rule, resolver);
    case 'clock':
      return planClock(command.target, command.rule, resolver);
    case 'damage':
    case 'replace':
    case 'outdate':
    case 'remove':
    case 'alarm':
    case 'compact':
    case 'defrag':
    case 'rolling-restart':
    case 'elections':
    case 'throttle':
    case 'limit':
      return planProcedure(command, resolver);
    default:
      return unreachable(command);
  }
}

function planMove(to: Target | null, resolver: TargetResolver): Result<UntimedPlan, string> {
  const wanted = to === null ? null : resolver.member(to);
  if (wanted !== null && !wanted.ok) return wanted;
  const cluster = wanted === null ? resolver.cluster() : ok(resolver.clusterOf(wanted.value.name));
  if (!cluster.ok) return cluster;
  const running = cluster.value.filter(({ state, paused }) => state === 'running' && !paused);
  const leader = running.find(({ member }) => member?.leads === true);
  if (leader === undefined) return err('no member leads now');
  const others = running.filter((one) => one !== leader);
  const heir = wanted?.value ?? others.find(({ name }) => leader.cutFrom?.has(name) !== true) ?? others[0];
  if (heir === undefined) return err(`${leader.name} is the only member that runs`);
  if (heir.name === leader.name) return err(`${leader.name} leads already`);
  if (!running.includes(heir)) return err(`${heir.name} does not run`);
  return ok({
    command: `move-leader ${heir.name}`,
    text: `${leader.name} hands leadership to ${heir.name}`,
    targets: [leader.name, heir.name],
    effect: { type: 'move-leader', from: leader.name, to: heir.name },
  });
}
