/** What faults do, as plain values: the part of a plan that is carried out, watched and undone. Pure. */
import type { AdminClockRule } from '../etcd/admin-protocol.ts';
import type { AlarmName, Damage, DiskRule, ResourceLimit } from './command.ts';
import type { LinkRule } from './link-backend.ts';
import type { FaultProcess } from './processes.ts';

/** What a fault does, without its time and interval. */
export interface UntimedPlan {
  /** The words that inject the same fault. */
  readonly command: string;
  /** What the fault does, for people. */
  readonly text: string;
  /** Names of processes. */
  readonly targets: readonly string[];
  readonly effect: FaultEffect;
}

export type FaultEffect =
  | { readonly type: 'kill'; readonly name: string; readonly losesUnsynced: boolean; readonly tearsWal: boolean }
  | { readonly type: 'stop' | 'restart' | 'pause'; readonly name: string }
  | { readonly type: 'move-leader'; readonly from: string; readonly to: string }
  | { readonly type: 'links'; readonly rules: readonly LinkRule[] }
  | { readonly type: 'disk'; readonly name: string; readonly rule: DiskRule }
  | { readonly type: 'clock'; readonly name: string; readonly rule: AdminClockRule }
  | { readonly type: 'procedure'; readonly procedure: Procedure };

/** What takes several steps. Each has a file in the folder `procedures`. */
export type Procedure =
  | { readonly type: 'damage'; readonly name: string; readonly what: Damage }
  | { readonly type: 'replace'; readonly name: string; readonly isLearnerFirst: boolean }
  | { readonly type: 'outdate' | 'remove' | 'defrag'; readonly name: string }
  | { readonly type: 'alarm'; readonly name: string; readonly alarm: AlarmName }
  | { readonly type: 'throttle'; readonly name: string; readonly share: number }
  | { readonly type: 'limit'; readonly name: string; readonly limit: ResourceLimit }
  /** About a cluster with these members. */
  | { readonly type: 'compact' | 'rolling-restart'; readonly names: readonly string[] }
  | { readonly type: 'elections'; readonly names: readonly string[]; readonly everyMs: number };

const momentary: ReadonlySet<Procedure['type']> = new Set(['replace', 'defrag', 'compact', 'rolling-restart']);

/** Whether the fault is over as soon as it is done, so that nothing is left to heal. */
export function isMomentary(effect: FaultEffect): boolean {
  if (effect.type === 'procedure') return momentary.has(effect.procedure.type);
  return effect.type === 'restart' || effect.type === 'move-leader';
}

/** Returns the process that the fault is about, or null if it is about several. */
export function processOf(effect: FaultEffect): string | null {
  const subject = effect.type === 'procedure' ? effect.procedure : effect;
  return 'name' in subject ? subject.name : null;
}

/** Returns the process that the fault ends, at once or as soon as it writes. Null if it ends none. */
export function endedBy(effect: FaultEffect): string | null {
  const isEnding =
    isDown(effect) ||
    (effect.type === 'disk' && (effect.rule.error !== null || effect.rule.isFull)) ||
    (effect.type === 'procedure' && (effect.procedure.type === 'damage' || effect.procedure.type === 'remove'));
  return isEnding ? processOf(effect) : null;
}

/**
 * Whether healing the fault starts this process again if it is down. A limit may have ended it, but does not keep it down. Neither a limit nor
 * a disk brings back a process that somebody has stopped.
 */
export function bringsBack(effect: FaultEffect, { name, isWanted, wasEndedByFault }: FaultProcess): boolean {
  if (isLimit(effect)) return processOf(effect) === name && isWanted;
  return endedBy(effect) === name && (effect.type !== 'disk' || isWanted || wasEndedByFault);
}

/** Whether the fault consists of a process that is down. If anything starts that process again, the fault is over. */
function isDown(effect: FaultEffect): boolean {
  if (effect.type === 'procedure') return effect.procedure.type === 'outdate';
  return effect.type === 'kill' || effect.type === 'stop';
}

/** Whether the fault changes or deletes the data of its member in several steps. */
export function changesData(effect: FaultEffect): boolean {
  return bringsNewMember(effect) || (effect.type === 'procedure' && effect.procedure.type === 'damage');
}

/** Whether the members have to agree before the fault is undone, for which they need a quorum. */
export function needsCluster(effect: FaultEffect): boolean {
  return isAlarm(effect) || (effect.type === 'procedure' && effect.procedure.type === 'remove');
}

/** Whether the cluster itself keeps the fault, so that it refuses requests until the fault is undone, even in later runs. */
export function isAlarm(effect: FaultEffect): boolean {
  return effect.type === 'procedure' && effect.procedure.type === 'alarm';
}

/** Whether the fault has its effect until it is undone completely: its member must not run before, or its cluster refuses requests. */
export function lastsUntilUndone(effect: FaultEffect): boolean {
  return needsCluster(effect) || (effect.type === 'procedure' && effect.procedure.type === 'damage');
}

/** Whether the fault limits what its process may open or allocate. */
export function isLimit(effect: FaultEffect): boolean {
  return effect.type === 'procedure' && effect.procedure.type === 'limit';
}

/** Whether the fault is applied and lifted in another way if this process is another kind of etcd, bundled or real. */
export function isTiedToEtcd(effect: FaultEffect, name: string): boolean {
  if (effect.type === 'links') return effect.rules.some(({ from, to }) => from === name || to === name);
  return (effect.type === 'disk' || effect.type === 'clock') && effect.name === name;
}

/** Whether a new member takes the place of another one. It has an id of its own, which the rules of links must name. */
export function bringsNewMember(effect: FaultEffect): boolean {
  return effect.type === 'procedure' && (effect.procedure.type === 'replace' || effect.procedure.type === 'remove');
}

/**
 * Whether somebody has undone a fault in another way than by healing it. `starts` is how often its process had been started before the
 * fault, and `process` is that process now.
 */
export function isUndone(effect: FaultEffect, starts: number, process: FaultProcess | undefined): boolean {
  const hasStarted = process === undefined || process.starts > starts;
  if (effect.type === 'pause') return process?.paused !== true;
  if (effect.type !== 'procedure') return isDown(effect) && hasStarted;
  switch (effect.procedure.type) {
    case 'remove':
      return hasStarted && process?.ready !== false; // a member that was removed is never ready
    case 'damage':
      return process === undefined;
    case 'outdate':
    case 'limit':
      return hasStarted;
    default:
      return false;
  }
}
