/** Separates an action's calls from heartbeats and polling, and gives each a name that is stable across executions. Pure. */

import { firstOf } from '../base/text/english.ts';
import type { CallCommand } from '../faults/calls/call-words.ts';
import {
  type CallEffect,
  type CallFilter,
  type CallPhase,
  matchesCall,
  phaseOf,
  sizesOf,
  type TracedCall,
} from '../faults/model/call.ts';
import { commandParticipant, groupOf, isEtcd, type Participant } from '../supervisor/participant.ts';

export type Trace = readonly TracedCall[];

export interface CallSite {
  /** Equal for the same call in two executions of the action. */
  readonly id: string;
  /** The position among the calls of its execution, from 1. */
  readonly number: number;
  readonly call: TracedCall;
  readonly filter: CallFilter;
  /** The position among the requests and responses that match the filter. Null if no fault can target that phase. */
  readonly nth: Readonly<Record<CallPhase, number | null>>;
}

/** What executions without faults have shown about an action. */
export interface Profile {
  /** The ids of the executions that show its calls. */
  readonly executionIds: readonly number[];
  /** The calls that the processes make by themselves. */
  readonly idle: Trace;
  /** The calls that most executions have made. */
  readonly sites: readonly CallSite[];
  /** The ids of the calls that no execution has made after its end. */
  readonly awaited: ReadonlySet<string>;
  /** The calls that only one execution has made. */
  readonly irregular: readonly CallSite[];
  /** The calls that the action makes too, but that no filter can tell from idle ones. */
  readonly disguised?: Trace;
  /** How long after its end the action has caused calls, as through a worker. 0 if it has not. */
  readonly tailMs: number;
  /** How long to wait for a call that may still come. */
  readonly windowMs: number;
}

const transactionEnd = /^(?:commit|end|rollback|exec)$/i;

/** Names both ends by their entry or cluster, because the instance may differ between executions. Drops replication. */
export function betweenGroups(trace: Trace, participants: readonly Participant[]): Trace {
  const byName = new Map([commandParticipant, ...participants].map((participant) => [participant.name, participant]));
  return trace.flatMap((call) => {
    const [caller, server] = [byName.get(call.caller), byName.get(call.server)];
    if (caller === undefined || server === undefined) return [];
    if (groupOf(caller) === groupOf(server)) return caller.cluster === undefined ? call : [];
    return { ...call, caller: groupOf(caller), server: groupOf(server) };
  });
}

/** Returns the calls of a trace that differ from the idle ones. */
export function sitesOf(trace: Trace, idle: Trace): readonly CallSite[] {
  const background = Map.groupBy(
    new Map(idle.map((call) => [callName(call) + sizesOf(call), call])).values(),
    callName,
  );
  const namesakes = Map.groupBy(trace, callName);
  const positions = new Map<string, ReadonlyMap<TracedCall, CallSite['nth']>>();
  const sites: Omit<CallSite, 'number'>[] = [];
  for (const call of trace) {
    const aim = aimAt(call, background);
    if (aim === null) continue;
    const { filter, isByResponse } = aim;
    const key = callName(call) + JSON.stringify(filter);
    if (!positions.has(key)) positions.set(key, positionsIn(namesakes.get(callName(call)) ?? [], filter));
    const { request = null, response = null } = positions.get(key)?.get(call) ?? {};
    const nth = { request: isByResponse ? null : request, response };
    // A poll may block, and belongs to the action only from its response on.
    const atMs = isByResponse ? (call.respondedMs ?? call.atMs) : call.atMs;
    sites.push({ id: `${key} ${nth.request ?? `response ${response}`}`, call: { ...call, atMs }, filter, nth });
  }
  return sites.sort((a, b) => a.call.atMs - b.call.atMs).map((site, at) => ({ ...site, number: at + 1 }));
}

/** Returns a filter that matches the call but no idle one, or null if there is none. */
function aimAt(
  call: TracedCall,
  background: ReadonlyMap<string, Trace>,
): { filter: CallFilter; isByResponse?: true } | null {
  const { label, previous, requestBytes, responseBytes } = call;
  const idle = background.get(callName(call));
  if (idle === undefined) return { filter: { label } };
  const sameSize = idle.filter((other) => other.requestBytes === requestBytes);
  if (sameSize.length === 0)
    return { filter: { label, exceptSizes: [...new Set(idle.map((other) => String(other.requestBytes)))] } };
  // A worker that polls in a transaction commits whether it has found work or not.
  if (transactionEnd.test(label) && previous !== null && !background.has(callName({ ...call, label: previous })))
    return { filter: { label, follows: previous } };
  // The poll that fetches a job differs only in its response.
  const hasResponse = (other: TracedCall) => other.responseBytes !== null;
  const [empty, another] = sameSize.filter(hasResponse);
  if (empty === undefined || another !== undefined || responseBytes === null || responseBytes === empty.responseBytes)
    return null;
  return { filter: { label, exceptSizes: idle.filter(hasResponse).map(sizesOf) }, isByResponse: true };
}

function positionsIn(calls: Trace, filter: CallFilter): ReadonlyMap<TracedCall, CallSite['nth']> {
  let [requests, responses] = [0, 0];
  const next = ({ wasPending, responseBytes }: TracedCall) => ({
    request: wasPending ? null : ++requests,
    response: responseBytes === null ? null : ++responses,
  });
  return new Map(calls.filter((call) => matchesCall(filter, call)).map((call) => [call, next(call)]));
}

/** A call that only one execution has made may be a slow heartbeat. */
export function regularSites(executions: readonly (readonly CallSite[])[]): Pick<Profile, 'sites' | 'irregular'> {
  const longestFirst = executions.toSorted((a, b) => b.length - a.length).flat();
  const groups = [...Map.groupBy(longestFirst, ({ id }) => id).values()];
  // A timer's call can take the id of the action's call in one execution, so each call gets its median position.
  const byNumber = (a: CallSite, b: CallSite) => a.number - b.number;
  const regular = groups
    .filter((group) => group.length > 1)
    .flatMap((group) => group.toSorted(byNumber)[Math.floor(group.length / 2)] ?? [])
    .sort(byNumber);
  return {
    sites: regular.map((site, at) => ({ ...site, number: at + 1 })),
    irregular: groups.filter((group) => group.length === 1).flat(),
  };
}

/** Returns the fault that hits this call, or null if it has no request or no response to hit. */
export function faultAt(
  { call, filter, nth: positions }: CallSite,
  effect: CallEffect,
  participants: readonly Participant[],
): CallCommand | null {
  // The name of a declared cluster is not an end of a link.
  const endsOf = (group: string): readonly string[] => {
    const members = participants.filter(({ cluster }) => cluster === group);
    return members.every(isEtcd) ? [group] : [...new Set(members.map(({ entry }) => entry))];
  };
  const links = endsOf(call.caller).flatMap((from) => endsOf(call.server).map((to) => ({ from, to, bothWays: false })));
  const nth = positions[phaseOf(effect)];
  return nth === null ? null : { type: 'call', links, ...filter, effect, nth, times: 1, share: 1 };
}

/** Whether writes take effect with this call. That is known only in a scenario with an atomic action. */
export function isCommit({ call }: CallSite): boolean {
  return (call.committed ?? []).length > 0;
}

/** Returns a text such as `web>db "commit"`. */
export function callName({ caller, server, label }: Pick<TracedCall, 'caller' | 'server' | 'label'>): string {
  return `${caller}>${server} "${label}"`;
}

/** Lists the first few different calls. */
export function callNames(calls: Trace): string {
  const shownMax = 8;
  return firstOf([...new Set(calls.map(callName))], shownMax);
}
