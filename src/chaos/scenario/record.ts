/** Writes a scenario from what has happened in a run, so that it can be repeated. Pure. */

import { takesTime } from '../../faults/parse.ts';
import { formatMs } from '../../faults/words.ts';
import type { FaultFacts, RunEvent } from '../../supervisor/observe/model.ts';

/** Times are rounded to this, because people do not mean them more exactly. */
const roundMs = 100;

/** The types of faults that leave all processes alive. */
const endsNobody: readonly string[] = ['partition', 'delay', 'loss', 'pause', 'move-leader', 'clock'];

/** A fault of the run, or an exit without a fault, as the words that repeat it. */
interface Deed {
  readonly startMs: number;
  /** Null if it was never undone, or over at once. */
  readonly endMs: number | null;
  /** The words after `clusterctl fault`. */
  readonly words: string;
}

/** Returns the scenario as YAML, or null if nothing was done. `members` are the names of the etcds. */
export function recordedScenario(events: readonly RunEvent[], members: readonly string[]): string | null {
  const deeds = [...faultsIn(events, members), ...stopsIn(events, members)].sort((a, b) => a.startMs - b.startMs);
  const [first] = deeds;
  if (first === undefined) return null;
  return [
    '# yaml-language-server: $schema=./chaos.schema.json',
    `cluster: { members: ${members.length} }`,
    'steps:',
    ...deeds.map((deed) => `  - { ${stepText(deed, first.startMs)} }`),
    'expect: { lostWrites: 0, linearizable: true }',
    '',
  ].join('\n');
}

/** Returns the faults that the scenario lacks, because it runs only etcds. */
export function leftOut(events: readonly RunEvent[], members: readonly string[]): readonly string[] {
  return events.flatMap((event) =>
    event.type === 'fault-injected' && !isOn(members, event.fault) ? [event.fault.command] : [],
  );
}

function isOn(members: readonly string[], { targets }: FaultFacts): boolean {
  return targets.every((name) => members.includes(name));
}

function stepText({ startMs, endMs, words }: Deed, originMs: number): string {
  const time = endMs === null ? '' : `, for: ${formatMs(Math.max(roundMs, rounded(endMs - startMs)))}`;
  const text = /^[\w ./%-]+$/.test(words) ? words : JSON.stringify(words);
  return `at: ${formatMs(rounded(startMs - originMs))}, fault: ${text}${time}`;
}

function rounded(ms: number): number {
  return Math.round(ms / roundMs) * roundMs;
}

function faultsIn(events: readonly RunEvent[], members: readonly string[]): readonly Deed[] {
  return events.flatMap((event, at) => {
    if (event.type !== 'fault-injected' || !isOn(members, event.fault)) return [];
    const { fault } = event;
    const leader = leaderAt(events, fault.injectedMs);
    const words = roleWords(fault.command.replace(/ --for \S+$/, ''), leader, members);
    const endMs = takesTime(words.split(' ', 1)[0]) ? healedMs(fault, events.slice(at)) : null;
    return [{ startMs: fault.injectedMs, endMs, words }];
  });
}

function healedMs({ id, healsMs }: FaultFacts, later: readonly RunEvent[]): number | null {
  return later.find((event) => event.type === 'fault-healed' && event.id === id)?.atMs ?? healsMs;
}

/** Returns who led at this moment, or last before it. */
function leaderAt(events: readonly RunEvent[], ms: number): string | null {
  const last = events.findLast((event) => event.type === 'leader-changed' && event.atMs <= ms);
  return last?.type === 'leader-changed' ? last.to : null;
}

/**
 * Names a member by its role, because another one will lead the next time. Words that name several members get the names that these have in
 * the cluster of the scenario.
 */
function roleWords(words: string, leader: string | null, members: readonly string[]): string {
  if (words.startsWith('move-leader')) return 'move-leader';
  const named = words.split(/[\s,<>=]+/).filter((word) => members.includes(word));
  const hasRole = named.length === 1 && leader !== null;
  const newName = (name: string) => {
    if (hasRole) return name === leader ? 'leader' : 'follower';
    return `etcd${members.indexOf(name) + 1}`;
  };
  // A name such as `a` may also occur within other words.
  return words
    .split(/([\s,<>=]+)/)
    .map((word) => (members.includes(word) ? newName(word) : word))
    .join('');
}

/** Returns the stops and restarts that no fault explains: those of `clusterctl run`. */
function stopsIn(events: readonly RunEvent[], members: readonly string[]): readonly Deed[] {
  return events.flatMap((event, at) => {
    if (event.type !== 'member-exited' || !members.includes(event.name)) return [];
    const { name, atMs } = event;
    const isFault = events.some(
      (one, place) =>
        one.type === 'fault-injected' &&
        !endsNobody.includes(one.fault.type) &&
        one.fault.targets.includes(name) &&
        one.fault.injectedMs <= atMs &&
        (healedMs(one.fault, events.slice(place)) ?? Number.POSITIVE_INFINITY) >= atMs,
    );
    if (isFault) return [];
    const back = events.slice(at).find((one) => one.type === 'member-started' && one.name === name);
    return [
      { startMs: atMs, endMs: back?.atMs ?? null, words: roleWords(`stop ${name}`, leaderAt(events, atMs), members) },
    ];
  });
}
