import { err } from '../../base/result.ts';
import type { Command, FaultKind, Immediate, Plan, Stepwise, Traits, Verb } from '../model/kind.ts';
import type { Link, LinkBackend } from '../model/link-backend.ts';
import { endsOf, hasLink, namesOf } from '../model/link-resolver.ts';
import { isAwake } from '../model/live-state.ts';
import { firstFailure, type LinkTools, type Outcome, success } from '../model/tools.ts';
import { composeLinks } from './compose.ts';

/**
 * Defines a fault on links. The kind's `plan` returns the rules, and everything else is the same for all such faults.
 */
export function defineLinkFault<C extends Command>(
  kind: Verb<C> & Omit<Traits<C, LinkTools>, 'admit'> & Pick<Immediate<C, LinkTools>, 'whyUnseen'>,
): FaultKind<C> {
  return {
    family: 'link',
    requires: [],
    lasts: true,
    flaps: true,
    whyUnseen: 'there has been no traffic on these links',
    hint,
    gaps: relayGaps,
    admit: admitLinks,
    watch: watchLinks,
    apply: setLinks,
    lift: setLinks,
    ...kind,
  };
}

/**
 * Defines a fault on single connections or calls in the relay. The fault is refused while a connection bypasses the
 * relay.
 */
export function defineRelayFault<C extends Command>(
  kind: Verb<C> & Omit<Traits<C, LinkTools>, 'admit'> & Stepwise<C, LinkTools>,
): FaultKind<C> {
  return {
    ...kind,
    family: 'link',
    requires: ['relayed-link', ...(kind.requires ?? [])],
    gaps: relayGaps,
    admit({ links = [] }, tools) {
      const bypass = tools.links.bypass?.(links) ?? null;
      return bypass === null ? success : err(bypass);
    },
  };
}

export function admitLinks({ links: rules = [] }: Plan, { links }: LinkTools): Outcome {
  const unsupported = rules.filter(({ to, isRelayed }) => !isRelayed && !links.supports(to).ok);
  return firstFailure(unsupported.map(({ from }) => links.supports(from)));
}

/** Resolves to a clause for everything that a fault misses on its links through the relay. */
export async function relayGaps({ links: rules = [] }: Plan, { links }: LinkTools): Promise<readonly string[]> {
  const relayed = rules.filter(({ isRelayed }) => isRelayed);
  return relayed.length === 0 ? [] : (links.gaps?.(relayed) ?? []);
}

function hint({ links: rules = [] }: Plan, { links }: LinkTools): string | null {
  return whyUnreached(rules, links);
}

/** Returns why rules on these links are known to miss the links' traffic, or null. */
export function whyUnreached(chosen: readonly Link[], links: LinkBackend): string | null {
  const relayed = chosen.filter(({ isRelayed }) => isRelayed);
  if (relayed.length === 0) return null;
  return links.bypass?.(relayed) ?? links.whyUnused?.(relayed) ?? null;
}

/**
 * Resolves to counters of what has been sent on these links, whether the traffic has passed or not, and of releases of
 * held messages.
 */
export async function trafficOn(
  chosen: readonly Link[],
  links: Pick<LinkBackend, 'observed'>,
): Promise<{ readonly sent: number; readonly released: number }> {
  const observed = (await links.observed(new Set(endsOf(chosen)))).filter((link) => hasLink(chosen, link));
  return {
    sent: observed.reduce((sum, { passed, hit }) => sum + passed + hit, 0),
    released: observed.reduce((sum, { released = 0 }) => sum + released, 0),
  };
}

function setLinks(_: Plan, { links }: LinkTools, active: readonly Plan[]): Promise<Outcome> {
  return links.setLinks(composeLinks(active));
}

/**
 * The effect shows when every link that can be probed has lost or delayed a message. One link is enough if losses are
 * rare or nothing can be sent. Links of the relay cannot be probed, so one such link is enough as well, unless a
 * connection bypasses the relay.
 */
export async function watchLinks(
  { links: rules = [] }: Plan,
  { processes, links }: LinkTools,
): Promise<() => Promise<boolean>> {
  const hits = async () =>
    new Map((await links.observed(new Set(endsOf(rules)))).map(({ from, to, hit }) => [`${from}>${to}`, hit]));
  const before = await hits();
  return async () => {
    const awake = namesOf(processes.all().filter(isAwake));
    const live = rules.filter(({ from, to, isRelayed }) => !isRelayed && awake.includes(from) && awake.includes(to));
    const probed = (await links.probe?.(live)) ?? [];
    const now = await hits();
    const isHit = ({ from, to }: Link) => (now.get(`${from}>${to}`) ?? 0) > (before.get(`${from}>${to}`) ?? 0);
    const relayed = rules.filter(({ isRelayed }) => isRelayed);
    if (relayed.length > 0 && (!relayed.some(isHit) || links.bypass?.(relayed) != null)) return false;
    if (relayed.length === rules.length) return true;
    const isRare = live.some(({ cut, delayMs }) => !cut && delayMs === 0);
    return isRare || probed.length === 0 ? live.some(isHit) : probed.every(isHit);
  };
}
