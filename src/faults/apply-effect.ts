/**
 * Applies the effects of faults to processes, links and disks, and lifts them again. `active` are always the effects of all active faults.
 */
import { unreachable } from '../base/assert.ts';
import { err, ok, type Result } from '../base/result.ts';
import { messageOf } from '../base/thrown.ts';
import { composeClocks, composeDisks, composeLinks } from './compose.ts';
import type { Baseline } from './effect.ts';
import {
  bringsBack,
  changesData,
  endedBy,
  type FaultEffect,
  needsCluster,
  type Procedure,
  processOf,
} from './effects.ts';
import type { LinkBackend } from './link-backend.ts';
import type { MemberBackend } from './member-backend.ts';
import { tearWal } from './member-files.ts';
import { type FaultProcess, type FaultProcesses, notGenerated } from './processes.ts';

export interface EffectTargets {
  readonly processes: FaultProcesses;
  readonly links: LinkBackend;
  readonly members: MemberBackend;
  readonly procedures: {
    begin(procedure: Procedure): Promise<string | null>;
    end(procedure: Procedure): Promise<string | null>;
    close(): void;
    disarm(name: string, memberId: bigint): Promise<void>;
  };
  /** Resolves when the leadership has moved. */
  moveLeader(from: string, to: string): Promise<Result<void, string>>;
}

const nothing = Promise.resolve(null);

/** Returns why the effect cannot be applied beside the active ones, or null if it can. */
export function refusalOf(
  effect: FaultEffect,
  active: readonly FaultEffect[],
  { processes, links }: EffectTargets,
): string | null {
  if (effect.type === 'procedure') return strangerIn(effect, processes) ?? conflictOf(effect.procedure, active);
  if (effect.type !== 'links') return null;
  if (links.tellsMessages !== true && effect.rules.some(({ messages }) => messages !== undefined)) {
    return 'only bundled members tell types of messages apart: leave out --messages, or use --etcd bundled';
  }
  for (const { from, to } of effect.rules) {
    const why = links.unsupported(from);
    if (why !== null && links.unsupported(to) !== null) return why;
  }
  return null;
}

/** Returns why a fault may not change the data of its member, or null if it may, or need not. */
function strangerIn(effect: FaultEffect, processes: FaultProcesses): string | null {
  const member = processes.all().find(({ name }) => name === processOf(effect));
  if (!changesData(effect) || member === undefined || member.generated !== null) return null;
  return notGenerated(member.name);
}

/** Returns why a fault cannot be added to an active one: data that are damaged twice could not be put back one fault at a time. */
function conflictOf(wanted: Procedure, active: readonly FaultEffect[]): string | null {
  for (const effect of active) {
    if (effect.type !== 'procedure') continue;
    const { procedure } = effect;
    if (!('name' in procedure) || !('name' in wanted) || procedure.name !== wanted.name) continue;
    const { name } = procedure;
    if (wanted.type === 'damage' && procedure.type === 'damage') {
      return `the data of ${name} are damaged already: heal that fault first`;
    }
    if ((wanted.type === 'damage' || wanted.type === 'remove') && procedure.type === 'remove') {
      return `${name} is removed from its cluster already: heal that fault first`;
    }
  }
  return null;
}

/**
 * Applies an effect, which must be among the active ones unless it is momentary. The promise in the result is for work that goes on by
 * itself: it resolves to null when that is done, or to the reason why it is not.
 */
export async function applyEffect(
  effect: FaultEffect,
  active: readonly FaultEffect[],
  targets: EffectTargets,
): Promise<Result<Promise<string | null>, string>> {
  const { processes, links } = targets;
  switch (effect.type) {
    case 'kill':
      return kill(effect, targets);
    case 'stop':
      void processes.control('stop', effect.name);
      return ok(nothing);
    case 'restart':
      return ok(processes.control('restart', effect.name));
    case 'pause':
      processes.pause(effect.name);
      return ok(nothing);
    case 'move-leader':
      return ok(targets.moveLeader(effect.from, effect.to).then((moved) => (moved.ok ? null : moved.error)));
    case 'links': {
      const set = await links.setLinks(composeLinks(active));
      return set.ok ? ok(nothing) : err(set.error);
    }
    case 'disk':
    case 'clock': {
      const set = await setRules(effect.type, effect.name, active, targets);
      return set.ok ? ok(nothing) : err(set.error);
    }
    case 'procedure':
      return ok(targets.procedures.begin(effect.procedure));
    default:
      return unreachable(effect);
  }
}

/** Lifts effects that are no longer active from processes, links and disks. Resolves to what went wrong with which of them. */
export async function liftEffects(
  effects: readonly FaultEffect[],
  active: readonly FaultEffect[],
  targets: EffectTargets,
): Promise<ReadonlyMap<FaultEffect, string>> {
  // Processes are resumed first, so that they hear the other orders.
  for (const effect of effects) if (effect.type === 'pause') targets.processes.resume(effect.name);
  const problems = new Map<FaultEffect, string>();
  const lift = async (type: 'links' | 'disk' | 'clock', name: string | null, set: Promise<Result<void, string>>) => {
    const done = await set;
    if (done.ok) return;
    for (const effect of effects)
      if (effect.type === type && processOf(effect) === name) problems.set(effect, done.error);
  };
  const namesOf = (type: 'disk' | 'clock') =>
    new Set(effects.flatMap((effect) => (effect.type === type ? [effect.name] : [])));
  await Promise.all([
    effects.some(({ type }) => type === 'links') && lift('links', null, targets.links.setLinks(composeLinks(active))),
    ...[...namesOf('disk')].map((name) => lift('disk', name, setRules('disk', name, active, targets))),
    ...[...namesOf('clock')].map((name) => lift('clock', name, setRules('clock', name, active, targets))),
  ]);
  return problems;
}

/** Starts the processes that these faults have brought down, unless an active one keeps them down. Resolves to null, or to what went wrong. */
export async function startAgain(
  faults: readonly { readonly effect: FaultEffect; readonly before: Baseline }[],
  active: readonly FaultEffect[],
  { processes }: EffectTargets,
): Promise<string | null> {
  // A member that was removed starts only when a new one has been added in its place.
  const removed = faults.flatMap(({ effect }) => (needsCluster(effect) ? [effect] : []));
  const kept = new Set([...active, ...removed].map(endedBy));
  const returns = (process: FaultProcess) =>
    !kept.has(process.name) && faults.some(({ effect, before }) => before.running && bringsBack(effect, process));
  // A process that is still ending starts again afterwards.
  const down = processes.all().filter((process) => process.state !== 'running' && returns(process));
  const start = (process: FaultProcess) => {
    // What it needs may be down because of a fault that goes on.
    const isAlone = [...process.needs()].some((name) => kept.has(name));
    return processes.control(isAlone ? 'restart' : 'start', process.name);
  };
  const problems = await Promise.all(down.map(start));
  return problems.find((problem) => problem !== null) ?? null;
}

function setRules(
  type: 'disk' | 'clock',
  name: string,
  active: readonly FaultEffect[],
  { members }: EffectTargets,
): Promise<Result<void, string>> {
  return type === 'disk'
    ? members.setDisk(name, composeDisks(active).get(name) ?? null)
    : members.setClock(name, composeClocks(active).get(name) ?? null);
}

/** Kills a process, with the losses that a power failure causes. */
async function kill(
  { name, losesUnsynced, tearsWal }: Extract<FaultEffect, { type: 'kill' }>,
  { processes, members }: EffectTargets,
): Promise<Result<Promise<null>, string>> {
  if (!losesUnsynced && !tearsWal) {
    void processes.kill(name);
    return ok(nothing);
  }
  const generated = processes.all().find((process) => process.name === name)?.generated ?? null;
  if (tearsWal && generated === null) return err(notGenerated(name, 'leave out --tear-wal'));
  const lost = losesUnsynced ? await members.losePower(name) : ok(0);
  if (!lost.ok) return lost;
  await processes.kill(name);
  if (losesUnsynced) processes.note(name, `${lost.value} bytes were not synced, and are lost`);
  const torn =
    tearsWal && generated !== null
      ? await tearWal(generated.dataDir).catch((error) => err(messageOf(error)))
      : ok(undefined);
  return torn.ok ? ok(nothing) : err(`${name} is killed, but its log is whole: ${torn.error}`);
}
