/** Decides which faults the sweep tries at which calls, and in which order. Pure. */

import { groupBy } from '../../base/group-by.ts';
import { type CallEffect, phaseOf, type TracedCall } from '../../faults/calls/call.ts';
import type { CallCommand } from '../../faults/calls/call-words.ts';
import { connectLabel } from '../../faults/calls/request-labeller.ts';
import { faultWords, formatFault } from '../../faults/parse.ts';
import { delayMaxMs } from '../../faults/words.ts';
import { isEtcd, type Participant } from '../../supervisor/participant.ts';
import { type CallSite, callName, sitesOf } from '../call-sites.ts';
import type { WrittenStep } from '../search/lab.ts';
import type { Proposal } from '../search/phase.ts';
import type { Terms } from '../search/selection.ts';
import { leakRepetitions } from '../search/timing.ts';
import { isKnownRead } from './reads.ts';

export type CallTrial = readonly CallMove[];

/** A run of the action. */
export interface CallMove {
  /** One fault, and perhaps a second one at a call that only the first brings about. */
  readonly faults: readonly AimedFault[];
  /** How often the action runs under these faults. */
  readonly times: number;
  /** About how long each run waits because its call comes late. */
  readonly waitMs: number;
}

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

export class SweepPlan {
  /** How many calls of loops are left out. */
  skipped = 0;
  readonly #participants: readonly Participant[];
  readonly #lateMs: number;
  readonly #spared: readonly string[];
  /** The ids of the calls of a run without faults. */
  readonly #clean = new Set<string>();
  readonly #followedUp = new Set<string>();

  /** `spared` are the groups that must not be killed. */
  constructor(participants: readonly Participant[], holdMs: number | null, spared: readonly string[]) {
    this.#participants = participants;
    this.#lateMs = Math.min(holdMs ?? defaultLateMs, delayMaxMs);
    this.#spared = spared;
  }

  /** Returns the trials at the calls that are new to the plan. */
  propose(action: string, sites: readonly CallSite[], waitMs = 0): readonly Proposal<CallMove>[] {
    const fresh = sites.filter(({ id }) => !this.#clean.has(id));
    for (const { id } of fresh) this.#clean.add(id);
    const chosen = sampled(fresh);
    this.skipped += fresh.length - chosen.length;
    return chosen.flatMap((site) => {
      const { call, number } = site;
      // The first is the loss of the response, or of the request if that gets no response.
      const [loss, ...others] = this.#faultsAt(site, this.#effectsAt(site));
      if (loss === undefined) return [];
      const single = (fault: AimedFault, times = 1) => ({
        ...proposalOf({ faults: [fault], times, waitMs }),
        shardKey: `${callName(call)} ${fault.command.nth} ${fault.command.effect.type}`,
      });
      const essential = isKnownRead(call)
        ? undefined
        : `a lost ${phaseOf(loss.command.effect)} at call ${number} of ${action} (${callName(call)})`;
      const isFirstOfName = chosen.find((other) => callName(other.call) === callName(call)) === site;
      return [
        { ...single(loss), essential },
        ...others.map((fault) => single(fault)),
        ...(isFirstOfName && waitMs === 0 ? [single(loss, leakRepetitions)] : []),
      ];
    });
  }

  /** Returns trials for the calls that a survived single fault has brought about: retries and clean-ups. */
  followUp(move: CallMove, sites: readonly CallSite[]): readonly Proposal<CallMove>[] {
    const [first, second] = move.faults;
    if (first === undefined || second !== undefined || move.times > 1 || victimOf(first) !== null) return [];
    const hitAt = sites.findIndex(({ call }) => call.effect !== undefined);
    return sampled(sites.slice(hitAt + 1).filter(({ id }) => !this.#clean.has(id))).flatMap((site) => {
      // A login is the same whichever call has broken the connection. A retry depends on whether the server has acted.
      const key =
        site.call.label === connectLabel ? site.id : `${site.id} ${first.site.id} ${phaseOf(first.command.effect)}`;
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
    if (this.#membersOf(call.server).length >= 3)
      effects.push({ type: 'before', fault: `kill leader:${call.server} --for 1s` });
    return [...effects, { type: 'late', delayMs: this.#lateMs }];
  }

  #faultsAt(site: CallSite, effects: readonly CallEffect[]): AimedFault[] {
    const { call, filter } = site;
    const links = this.#endsOf(call.caller).flatMap((from) =>
      this.#endsOf(call.server).map((to) => ({ from, to, bothWays: false })),
    );
    return effects
      .flatMap((effect): AimedFault[] => {
        const nth = site.nth[phaseOf(effect)];
        return nth === null
          ? []
          : [{ site, command: { type: 'call', links, ...filter, effect, nth, times: 1, share: 1 } }];
      })
      .filter((fault) => !this.#spared.some((group) => group === victimOf(fault)));
  }

  #membersOf(group: string): readonly Participant[] {
    return this.#participants.filter(({ cluster }) => cluster === group);
  }

  /** The name of a declared cluster is not an end of a link. */
  #endsOf(group: string): readonly string[] {
    const members = this.#membersOf(group);
    return members.every(isEtcd) ? [group] : [...new Set(members.map(({ entry }) => entry))];
  }
}

/** The call of a second fault, or of a later round, depends on pools and circuit breakers, so it need not come. */
function proposalOf(move: CallMove): Proposal<CallMove> {
  const isCompound = move.faults.length > 1 || move.times > 1;
  const ranks = move.faults.map(({ command }) => order.indexOf(command.effect.type));
  // These come after the kills, unless they begin with a slower fault.
  const rank = Math.max(...ranks, isCompound ? order.indexOf('kill-caller') + (move.times > 1 ? 0.75 : 0.5) : 0);
  // The first call takes the connection from the pool, so that is where a leak is likeliest.
  const readsOnly = move.faults.every(({ site }) => isKnownRead(site.call) && (move.times === 1 || site.number > 1));
  return { trial: [move], kind: 'call', rank: rank + (readsOnly ? readPenalty : 0), mayMiss: isCompound };
}

/** Returns the group in which a fault kills a process, or null. */
function victimOf({ site: { call }, command: { effect } }: AimedFault): string | null {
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
  const chosen = [...groupBy(sites, ({ call }) => callName(call)).values()].flatMap((group) => {
    if (group.every(({ call }) => isKnownRead(call))) return sampleLoop(group);
    const bySize = [...groupBy(group, ({ call }) => call.requestBytes).values()];
    return spread(bySize.flatMap(sampleLoop).sort(byNumber), writeSamplesMax);
  });
  return chosen.sort(byNumber);
}

function spread<T>(items: readonly T[], count: number): readonly T[] {
  const kept = new Set(Array.from({ length: count }, (_, at) => Math.round((at * (items.length - 1)) / (count - 1))));
  return items.filter((_, at) => kept.has(at));
}
