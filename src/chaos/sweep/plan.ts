/** Decides which faults the sweep tries at which calls, and in which order. Pure. */
import { counted, listed } from '../../base/english.ts';
import { groupBy } from '../../base/group-by.ts';
import { type CallEffect, phaseOf } from '../../faults/calls/call.ts';
import type { CallCommand } from '../../faults/calls/call-words.ts';
import { connectLabel } from '../../faults/calls/request-labeller.ts';
import { faultWords, formatFault } from '../../faults/parse.ts';
import { delayMaxMs, formatMs } from '../../faults/words.ts';
import { isEtcd, type Participant } from '../../supervisor/participant.ts';
import { type CallSite, callName, type Profile } from '../call-sites.ts';
import type { ExplorePlan } from '../scenario/scenario.ts';

/** One fault, or a second one at a call that only the first brings about. */
export type CallTrial = readonly AimedFault[];

interface AimedFault {
  readonly site: CallSite;
  readonly command: CallCommand;
}

/** Just above the common timeout of 5 s. */
const defaultLateMs = 6_000;
/** More calls with one label are a loop. */
const loopMin = 12;
const loopSamples = 5;
const unlabelledSamplesMax = 40;
const losses = [{ type: 'lose-response' }, { type: 'lose-request' }] as const;
/** The cheapest first: a kill takes a restart, and a late response its whole delay. */
const order: readonly CallEffect['type'][] = [
  'lose-response',
  'lose-request',
  'status',
  'kill-caller',
  'before',
  'late',
];

export class SweepPlan {
  /** The trials that have not begun, in their order. */
  pending: CallTrial[];
  /** The number of trials before any follow-up. */
  readonly planned: number;
  /** How many calls of loops are left out. */
  readonly skipped: number;
  readonly #participants: readonly Participant[];
  readonly #explore: ExplorePlan;
  readonly #clean: ReadonlySet<string>;
  readonly #followedUp = new Set<string>();

  /** `isInShard` chooses among the single faults by their words. */
  constructor(
    { sites }: Pick<Profile, 'sites'>,
    participants: readonly Participant[],
    explore: ExplorePlan,
    isInShard = (_key: string) => true,
  ) {
    this.#participants = participants;
    this.#explore = explore;
    this.#clean = new Set(sites.map(({ id }) => id));
    const chosen = sampled(sites);
    this.skipped = sites.length - chosen.length;
    this.pending = chosen
      .flatMap((site) => this.#faultsAt(site, this.#effectsAt(site)))
      .filter(({ site, command }) => isInShard(`${callName(site.call)} ${command.nth} ${command.effect.type}`))
      .map((fault) => [fault])
      .sort((a, b) => rankOf(a) - rankOf(b));
    this.planned = this.pending.length;
  }

  /** Adds trials for the calls that a survived single fault has brought about: retries and clean-ups. */
  followUp([first, second]: CallTrial, sites: readonly CallSite[]): void {
    if (first === undefined || second !== undefined || ['kill-caller', 'before'].includes(first.command.effect.type))
      return;
    const hitAt = sites.findIndex(({ call }) => call.effect !== undefined);
    for (const site of sampled(sites.slice(hitAt + 1).filter(({ id }) => !this.#clean.has(id)))) {
      // A login is the same whichever call has broken the connection. A retry depends on whether the server has acted.
      const key =
        site.call.label === connectLabel ? site.id : `${site.id} ${first.site.id} ${phaseOf(first.command.effect)}`;
      if (!this.#followedUp.has(key)) this.pending.push(...this.#faultsAt(site, losses).map((fault) => [first, fault]));
      this.#followedUp.add(key);
    }
    this.pending.sort((a, b) => rankOf(a) - rankOf(b));
  }

  /** Removes the pending trials that begin at this call, and returns them. */
  dropCall({ id }: CallSite): readonly CallTrial[] {
    const dropped = this.pending.filter(([first]) => first?.site.id === id);
    this.pending = this.pending.filter((trial) => !dropped.includes(trial));
    return dropped;
  }

  #effectsAt({ call }: CallSite): readonly CallEffect[] {
    const effects: CallEffect[] = [...losses, { type: 'kill-caller' }];
    if (call.isHttp1)
      effects.push(
        { type: 'status', status: 503, retryAfterSeconds: null },
        { type: 'status', status: 429, retryAfterSeconds: 1 },
      );
    if (this.#membersOf(call.server).length >= 3)
      effects.push({ type: 'before', fault: `kill leader:${call.server} --for 1s` });
    return [...effects, { type: 'late', delayMs: Math.min(this.#explore.holdMs ?? defaultLateMs, delayMaxMs) }];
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
      .filter((fault) => isWanted(fault, this.#explore));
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

/** Pairs come after the kills, unless they begin with a slower fault. */
function rankOf(trial: CallTrial): number {
  const ranks = trial.map(({ command }) => order.indexOf(command.effect.type));
  return Math.max(...ranks, trial.length > 1 ? order.indexOf('kill-caller') + 0.5 : 0);
}

/** A pattern with `kill` also means the faults that kill at a call. */
function isWanted({ site: { call }, command }: AimedFault, { only, except }: ExplorePlan): boolean {
  const { type } = command.effect;
  const words = [...faultWords(command).flatMap((word) => word.split(' ')), call.caller, call.server];
  const kill =
    type === 'kill-caller' ? ['kill', call.caller] : type === 'before' ? ['kill', 'leader', call.server] : [];
  const matches = (pattern: string) =>
    pattern
      .replaceAll("'", '')
      .split(/\s+/)
      .every((word) => (pattern.startsWith('kill') ? kill : words).includes(word));
  return (only.length === 0 || only.some(matches)) && !except.some(matches);
}

/** Keeps the first, the last and a few other calls of each loop. Without labels, like calls are those of one size. */
function sampled(sites: readonly CallSite[]): readonly CallSite[] {
  const sampleLoop = (group: readonly CallSite[]) => (group.length > loopMin ? spread(group, loopSamples) : group);
  const byNumber = (a: CallSite, b: CallSite) => a.number - b.number;
  const chosen = [...groupBy(sites, ({ call }) => callName(call)).values()].flatMap((group) => {
    if (!['TLS', 'data', 'execute'].includes(group[0]?.call.label ?? '')) return sampleLoop(group);
    const bySize = [...groupBy(group, ({ call }) => call.requestBytes).values()];
    return spread(bySize.flatMap(sampleLoop).sort(byNumber), unlabelledSamplesMax);
  });
  return chosen.sort(byNumber);
}

function spread<T>(items: readonly T[], count: number): readonly T[] {
  const kept = new Set(Array.from({ length: count }, (_, at) => Math.round((at * (items.length - 1)) / (count - 1))));
  return items.filter((_, at) => kept.has(at));
}

export function trialFaults(trial: CallTrial): readonly string[] {
  return trial.map(({ command }) => formatFault(command));
}

/**
 * Returns a clause such as `web loses the response to call 6 of order: db "commit"`. `hitNumbers` are the positions of
 * the calls in the failed run, which its diagram shows.
 */
export function trialClause(action: string, trial: CallTrial, hitNumbers: readonly number[] = []): string {
  const clauses = trial.map(
    ({ site: { call, number }, command }, at) =>
      `${effectClause(command.effect, call.caller)} call ${hitNumbers[at] ?? number} of ${action}: ${call.server} "${call.label}"`,
  );
  return clauses.join(', and then ');
}

function effectClause(effect: CallEffect, caller: string): string {
  switch (effect.type) {
    case 'lose-request':
      return `${caller} loses the request of`;
    case 'lose-response':
      return `${caller} loses the response to`;
    case 'kill-caller':
      return `${caller} is killed before the response to`;
    case 'late':
      return `${caller} waits ${formatMs(effect.delayMs)} for the response to`;
    case 'status':
      return `${caller} gets status ${effect.status} for`;
    case 'before':
    case 'after':
      return `\`${effect.fault}\` happens ${effect.type}`;
  }
}

/** Returns a sentence such as "order makes 6 calls to db and 1 to payments". */
export function profileText(action: string, sites: readonly CallSite[]): string {
  const counts = [...groupBy(sites, ({ call }) => call.server)].map(
    ([server, { length }], at) => `${at === 0 ? counted(length, 'call') : length} to ${server}`,
  );
  return `${action} makes ${listed(counts, 'and')}`;
}
