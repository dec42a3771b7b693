/** Decides which faults the sweep tries at which calls, and in which order. Pure. */

import type { CallCommand } from '../../../faults/calls/call-words.ts';
import { type CallEffect, phaseOf, type TracedCall } from '../../../faults/model/call.ts';
import { delayMaxMs } from '../../../faults/model/words.ts';
import { faultWords, formatFault } from '../../../faults/planning/parse.ts';
import { connect } from '../../../faults/protocols/operation.ts';
import type { Participant } from '../../../supervisor/participant.ts';
import { type CallSite, callName, faultAt, isCommit, sitesOf, type Trace } from '../../call-sites.ts';
import type { WrittenStep } from '../../search/lab.ts';
import type { Proposal } from '../../search/phase.ts';
import type { Terms } from '../../search/selection.ts';
import { leakRepetitions } from '../../search/timing.ts';
import { type Place, placesOf } from './places.ts';

export type CallTrial = readonly CallMove[];

/** An execution of the action. */
export interface CallMove {
  /** One fault, and perhaps a second one at a call that only the first brings about. */
  readonly faults: readonly AimedFault[];
  /** How often the action runs under these faults. */
  readonly times: number;
  /** About how long each execution waits because its call comes late. */
  readonly waitMs: number;
  /** Where the call of the first fault is. */
  readonly place?: Place | undefined;
}

/** What notices wrong data. `atomic` counts only if it has writes to compare. */
export type DataChecks = 'expect' | 'atomic' | 'both';

interface AimedFault {
  readonly site: CallSite;
  readonly command: CallCommand;
}

/** Just above the common timeout of 5 s. */
const defaultLateMs = 6_000;
/** More calls with one label are a loop. */
const loopMin = 12;
const loopSamples = 5;
const writeSamplesMax = 40;
const losses = [{ type: 'lose-response' }, { type: 'lose-request' }] as const;
/** The cheapest first: a kill takes a restart, and a late response its whole delay. */
const order: readonly CallEffect['type'][] = [
  'lose-response',
  'lose-request',
  'close',
  'status-after',
  'status',
  'kill-caller',
  'before',
  'late',
];
/** The losses at a read come after the statuses at all writes. */
const readPenalty = 4.1;
/** The first failure stands for its cause, so a commit before the first with the action's id, as of a cache, comes later. */
const preliminaryPenalty = 1.25;
const slowEffects = order.slice(order.indexOf('kill-caller'));

export class SweepPlan {
  /** How many calls of loops are left out. */
  skipped = 0;
  readonly #participants: readonly Participant[];
  readonly #lateMs: number;
  readonly #spared: readonly string[];
  /** The ids of the calls of an execution without faults. */
  readonly #clean = new Set<string>();
  readonly #followedUp = new Set<string>();

  /** `spared` are the groups that must not be killed. */
  constructor(participants: readonly Participant[], holdMs: number | null, spared: readonly string[]) {
    this.#participants = participants;
    this.#lateMs = Math.min(holdMs ?? defaultLateMs, delayMaxMs);
    this.#spared = spared;
  }

  /** Returns the trials at the calls that are new to the plan. `idle` are the calls that the processes make by themselves. */
  propose(
    action: string,
    sites: readonly CallSite[],
    waitMs = 0,
    checks: DataChecks = 'expect',
    idle: Trace = [],
  ): readonly Proposal<CallMove>[] {
    const polls = new Set(idle.map(callName));
    const fresh = sites.filter(({ id }) => !this.#clean.has(id));
    for (const { id } of fresh) this.#clean.add(id);
    const chosen = sampled(fresh);
    this.skipped += fresh.length - chosen.length;
    const places = placesOf(sites, checks !== 'expect');
    const firstOwn = sites.find(({ call }) => call.committed?.some(({ actionIds }) => actionIds !== undefined));
    return chosen.flatMap((site) => {
      const { call, number } = site;
      const place = places.get(site.id);
      const isPreliminary = isCommit(site) && number < (firstOwn?.number ?? 0);
      // Within a stretch, the same writes have taken effect, so the samples are enough for the slow faults.
      const isBrief = checks === 'atomic' && place?.role === 'rest';
      const effects = this.#effectsAt(site).filter(({ type }) => !isBrief || !slowEffects.includes(type));
      // The first is the loss of the response, or of the request if that gets no response.
      const faults = this.#faultsAt(site, effects);
      const [loss] = faults;
      const isEssential = (fault: AimedFault): boolean => {
        if (checks !== 'expect' && place?.role === 'write') return isLoss(fault);
        return checks !== 'atomic' && fault === loss && call.access !== 'read';
      };
      const isFirstOfName = chosen.find((other) => callName(other.call) === callName(call)) === site;
      // How often a worker polls during an execution is a matter of timing.
      const repeatsPoll = !isFirstOfName && polls.has(callName(call));
      const single = (fault: AimedFault, times = 1): Proposal<CallMove> => {
        const proposal = proposalOf({ faults: [fault], times, waitMs, place });
        const name = `a lost ${phaseOf(fault.command.effect)} at call ${number} of ${action} (${callName(call)})`;
        return {
          ...proposal,
          ...(checks !== 'expect' &&
            place && { rank: atomicRank(fault, times, place) + (isPreliminary ? preliminaryPenalty : 0) }),
          ...(times === 1 && isEssential(fault) ? { essential: name } : repeatsPoll && { mayMiss: true }),
          shardKey: `${callName(call)} ${fault.command.nth} ${fault.command.effect.type}`,
        };
      };
      return [
        ...faults.map((fault) => single(fault)),
        ...(loss && isFirstOfName && waitMs === 0 && !isBrief ? [single(loss, leakRepetitions)] : []),
      ];
    });
  }

  /** Returns trials for the calls that a survived single fault has brought about: retries and clean-ups. */
  followUp(move: CallMove, sites: readonly CallSite[], checks: DataChecks = 'expect'): readonly Proposal<CallMove>[] {
    const [first, second] = move.faults;
    if (first === undefined || second !== undefined || move.times > 1 || victimOf(first) !== null) return [];
    const hitAt = sites.findIndex(({ call }) => call.effect !== undefined);
    const isWanted = (site: CallSite): boolean =>
      !this.#clean.has(site.id) && (checks !== 'atomic' || isCommit(site) || site.call.label === connect.label);
    return sampled(sites.slice(hitAt + 1).filter(isWanted)).flatMap((site) => {
      // A login is the same whichever call has broken the connection. A retry depends on whether the server has acted.
      const key =
        site.call.label === connect.label ? site.id : `${site.id} ${first.site.id} ${phaseOf(first.command.effect)}`;
      if (this.#followedUp.has(key)) return [];
      this.#followedUp.add(key);
      return this.#faultsAt(site, losses).map((fault) => proposalOf({ ...move, faults: [first, fault] }));
    });
  }

  /** Returns the terms of each fault that a call on this link could get. */
  termsOn({ caller, server }: Pick<TracedCall, 'caller' | 'server'>, label = ''): readonly Terms[] {
    const call = {
      caller,
      server,
      label,
      access: 'unknown',
      isHttp1: true,
      previous: null,
      requestBytes: 0,
      responseBytes: 0,
      atMs: 0,
      wasPending: false,
    } as const;
    return sitesOf([call], []).flatMap((site) =>
      this.#faultsAt(site, this.#effectsAt(site)).map((fault) => termsOf({ faults: [fault], times: 1, waitMs: 0 })),
    );
  }

  #effectsAt({ call }: CallSite): readonly CallEffect[] {
    const effects: CallEffect[] = [...losses, { type: 'close' }, { type: 'kill-caller' }];
    if (call.isHttp1)
      effects.push(
        { type: 'status-after', status: 502 },
        { type: 'status-after', status: 504 },
        { type: 'status', status: 503, retryAfterSeconds: null },
        { type: 'status', status: 429, retryAfterSeconds: 1 },
      );
    if (this.#participants.filter(({ cluster }) => cluster === call.server).length >= 3)
      effects.push({ type: 'before', fault: `kill leader:${call.server} --for 1s` });
    return [...effects, { type: 'late', delayMs: this.#lateMs }];
  }

  #faultsAt(site: CallSite, effects: readonly CallEffect[]): AimedFault[] {
    return effects
      .flatMap((effect) => faultAt(site, effect, this.#participants) ?? [])
      .map((command) => ({ site, command }))
      .filter((fault) => !this.#spared.some((group) => group === victimOf(fault)));
  }
}

/** The call of a second fault, or of a later round, depends on pools and circuit breakers, so it need not come. */
function proposalOf(move: CallMove): Proposal<CallMove> {
  const isCompound = move.faults.length > 1 || move.times > 1;
  const ranks = move.faults.map(({ command }) => order.indexOf(command.effect.type));
  // These come after the kills, unless they begin with a slower fault.
  const rank = Math.max(...ranks, isCompound ? order.indexOf('kill-caller') + (move.times > 1 ? 0.75 : 0.5) : 0);
  // The first call takes the connection from the pool, so that is where a leak is likeliest.
  const readsOnly = move.faults.every(
    ({ site }) => site.call.access === 'read' && (move.times === 1 || site.number > 1),
  );
  return { trial: [move], kind: 'call', rank: rank + (readsOnly ? readPenalty : 0), mayMiss: isCompound };
}

/** The losses at the writes, then those at the samples, then the other faults there, then the rest. */
function atomicRank(fault: AimedFault, times: number, { role }: Place): number {
  const rank = times > 1 ? order.length : order.indexOf(fault.command.effect.type);
  if (role === 'rest') return rank + order.length + 1;
  return rank + (role === 'write' ? 0 : isLoss(fault) && times === 1 ? 1.5 - rank : readPenalty);
}

function isLoss({ command }: AimedFault): boolean {
  return losses.some(({ type }) => type === command.effect.type);
}

/** Returns the group in which a fault kills a process, or null. */
export function victimOf({ site: { call }, command: { effect } }: AimedFault): string | null {
  if (effect.type === 'kill-caller') return call.caller;
  return effect.type === 'before' ? call.server : null;
}

/** Names the last fault, because an earlier one has been tried alone. `kill NAME` also means the kills at a call. */
export function termsOf({ faults, times }: CallMove): Terms {
  return faults.slice(-1).flatMap((fault) => {
    const { caller, server } = fault.site.call;
    const words = faultWords(fault.command).join(' ').replace('--before kill', '--before');
    const victim = victimOf(fault);
    const kill = fault.command.effect.type === 'before' ? `${words} kill leader ${victim}` : `call kill ${victim}`;
    return [`${words} ${caller} ${server}${times === 1 ? '' : ` ${times} times`}`, ...(victim === null ? [] : [kill])];
  });
}

export function stepOf(action: string, move: CallMove): WrittenStep {
  const faults = faultsOf(move);
  const step = { action, ...(faults.length > 0 && { under: faults.length === 1 ? faults.join() : faults }) };
  return move.times === 1 ? step : { repeat: String(move.times), do: [step] };
}

export function faultsOf({ faults }: CallMove): readonly string[] {
  return faults.map(({ command }) => formatFault(command));
}

/** Keeps the first, the last and a few other calls of each loop. Writes are alike only if they have one size. */
function sampled(sites: readonly CallSite[]): readonly CallSite[] {
  const sampleLoop = (group: readonly CallSite[]) => (group.length > loopMin ? spread(group, loopSamples) : group);
  const byNumber = (a: CallSite, b: CallSite) => a.number - b.number;
  const chosen = [...Map.groupBy(sites, ({ call }) => callName(call)).values()].flatMap((group) => {
    if (group.every(({ call }) => call.access === 'read')) return sampleLoop(group);
    const bySize = [...Map.groupBy(group, ({ call }) => call.requestBytes).values()];
    return spread(bySize.flatMap(sampleLoop).sort(byNumber), writeSamplesMax);
  });
  return chosen.sort(byNumber);
}

function spread<T>(items: readonly T[], count: number): readonly T[] {
  const kept = new Set(Array.from({ length: count }, (_, at) => Math.round((at * (items.length - 1)) / (count - 1))));
  return items.filter((_, at) => kept.has(at));
}

export function runsOf(trial: CallTrial): number {
  return trial.reduce((sum, { times }) => sum + times, 0);
}
