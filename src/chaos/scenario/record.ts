/** Writes a scenario from what has happened in a run, so that it can be repeated. Pure. */

import { shellWords } from '../../base/shell/shell-word.ts';
import { formatMs } from '../../faults/model/words.ts';
import { formatFault, parseFault } from '../../faults/planning/parse.ts';
import { retarget, targetsOf } from '../../faults/planning/plan.ts';
import { type FaultCommand, faultKinds, verbOf } from '../../faults/table.ts';
import type { FaultFacts, RunEvent } from '../../supervisor/observe/model.ts';

/** Times are rounded to this, because people do not mean them more exactly. */
const roundMs = 100;

/** The types of the faults that explain why a process exits. */
const causeExits: readonly string[] = faultKinds.flatMap((kind) =>
  kind.causesExits || kind.keepsDown ? [kind.type] : [],
);

/** A fault of the run, or an exit without a fault, as the command that repeats it. */
interface Action {
  readonly startMs: number;
  /** Null if it was never undone, or over at once. */
  readonly endMs: number | null;
  readonly command: FaultCommand;
}

/** Returns the scenario as YAML, or null if nothing was done. `members` are the names of the etcds. */
export function recordedScenario(events: readonly RunEvent[], members: readonly string[]): string | null {
  const actions = [...faultsIn(events, members), ...stopsIn(events, members)].sort((a, b) => a.startMs - b.startMs);
  const [first] = actions;
  if (first === undefined) return null;
  return [
    '# yaml-language-server: $schema=./chaos.schema.json',
    `cluster: { members: ${members.length} }`,
    'steps:',
    ...actions.map((action) => `  - { ${stepText(action, first.startMs)} }`),
    'expect: { lostWrites: 0, linearizable: true }',
    '',
  ].join('\n');
}

/** Returns the faults that the scenario lacks, because it runs only etcds, or because only a later release knows them. */
export function leftOut(events: readonly RunEvent[], members: readonly string[]): readonly string[] {
  return events.flatMap((event) =>
    event.type === 'fault-injected' && commandOn(members, event.fault) === null ? [event.fault.command] : [],
  );
}

/** Returns the command of a fault, if it hits only these members. */
function commandOn(members: readonly string[], { command, targets }: FaultFacts): FaultCommand | null {
  const parsed = parseFault(shellWords(command) ?? []);
  return parsed.ok && targets.every((name) => members.includes(name)) ? parsed.value : null;
}

function stepText({ startMs, endMs, command }: Action, originMs: number): string {
  const words = formatFault(command);
  const time = endMs === null ? '' : `, for: ${formatMs(Math.max(roundMs, rounded(endMs - startMs)))}`;
  const text = /^[\w ./%-]+$/.test(words) ? words : JSON.stringify(words);
  return `at: ${formatMs(rounded(startMs - originMs))}, fault: ${text}${time}`;
}

function rounded(ms: number): number {
  return Math.round(ms / roundMs) * roundMs;
}

function faultsIn(events: readonly RunEvent[], members: readonly string[]): readonly Action[] {
  return events.flatMap((event, at) => {
    if (event.type !== 'fault-injected') return [];
    const { fault } = event;
    const timed = commandOn(members, fault);
    // The fault that it has deferred has an event of its own.
    if (timed === null || verbOf(timed).defers) return [];
    const { forMs: _, ...command } = timed;
    const endMs = verbOf(command).lasts ? healedMs(fault, events.slice(at)) : null;
    return [
      {
        startMs: fault.injectedMs,
        endMs,
        command: byRole(command, leaderAt(events, fault.injectedMs, members), members),
      },
    ];
  });
}

function healedMs({ id, healsMs }: FaultFacts, later: readonly RunEvent[]): number | null {
  return later.find((event) => event.type === 'fault-healed' && event.id === id)?.atMs ?? healsMs;
}

/** Returns which of the members led at this moment, or last before it. */
function leaderAt(events: readonly RunEvent[], ms: number, members: readonly string[]): string | null {
  const last = events.findLast(
    (event) => event.type === 'leader-changed' && event.atMs <= ms && members.includes(event.to),
  );
  return last?.type === 'leader-changed' ? last.to : null;
}

/** Names a member by its role, because another one will lead the next time. Several members get their names in the scenario's cluster. */
function byRole(command: FaultCommand, leader: string | null, members: readonly string[]): FaultCommand {
  if (command.type === 'move-leader') return { ...command, to: null };
  if (targetsOf(command).length === 1 && leader !== null)
    return retarget(command, (name) => (name === leader ? 'leader' : 'follower'));
  return retarget(command, (name) => `etcd${members.indexOf(name) + 1}`);
}

/** Returns the stops and restarts that no fault explains: those of `clusterctl run`. */
function stopsIn(events: readonly RunEvent[], members: readonly string[]): readonly Action[] {
  return events.flatMap((event, at) => {
    if (event.type !== 'member-exited' || !members.includes(event.name)) return [];
    const { name, atMs } = event;
    const isFault = events.some(
      (other, place) =>
        other.type === 'fault-injected' &&
        causeExits.includes(other.fault.type) &&
        other.fault.targets.includes(name) &&
        other.fault.injectedMs <= atMs &&
        (healedMs(other.fault, events.slice(place)) ?? Number.POSITIVE_INFINITY) >= atMs,
    );
    if (isFault) return [];
    const back = events.slice(at).find((other) => other.type === 'member-started' && other.name === name);
    const command = byRole({ type: 'stop', target: name }, leaderAt(events, atMs, members), members);
    return [{ startMs: atMs, endMs: back?.atMs ?? null, command }];
  });
}
