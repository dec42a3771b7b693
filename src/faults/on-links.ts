/** What all faults on links share. Their plans have rules, which this file admits, applies, observes and lifts. */
import { err } from '../base/result.ts';
import { composeLinks } from './compose.ts';
import { directlyConnected } from './direct-connections.ts';
import type { Plan } from './kind.ts';
import type { LinkRule } from './link-backend.ts';
import { endsOf, namesOf } from './links.ts';
import { type FaultTools, type Outcome, success } from './tools.ts';
import { isAwake } from './view.ts';

export const onLinks = {
  lasts: true,
  flaps: true,
  whyUnseen: 'no message has passed there since',
  hint,
  gaps,
  admit,
  watch,
  apply: setLinks,
  lift: setLinks,
} as const;

function admit({ links: rules = [] }: Plan, { links }: FaultTools): Outcome {
  for (const rule of rules) {
    const { from, to } = rule;
    if (rule.isRelayed) {
      const lacking = lackingInRelay(rule);
      if (lacking === null) continue;
      return err(
        `${lacking} needs Raft messages, but the link of ${from} and ${to} carries bytes: use partition or delay without it`,
      );
    }
    if (rule.refuses)
      return err(`--mode refuse is not for links between members such as ${from} and ${to}: use --mode reset`);
    if (rule.bytesPerSecond !== undefined || rule.cutAfterBytes !== undefined)
      return err(
        `links between members such as ${from} and ${to} carry whole messages: name another process with --link or --member`,
      );
    const supported = links.supports(from);
    if (!supported.ok && !links.supports(to).ok) return supported;
  }
  return success;
}

/** Returns the word of a fault that the relay cannot obey, or null. */
function lackingInRelay({ messages, loss }: LinkRule): string | null {
  if (messages !== undefined) return '--messages';
  return loss > 0 ? 'loss' : null;
}

async function gaps({ links: rules = [] }: Plan, { links }: FaultTools): Promise<readonly string[]> {
  const relayed = rules.filter(({ isRelayed }) => isRelayed);
  return relayed.length === 0 ? [] : (links.gaps?.(relayed) ?? []);
}

function hint({ links: rules = [] }: Plan, { processes, links }: FaultTools): string | null {
  const relayed = rules.filter(({ isRelayed }) => isRelayed);
  if (relayed.length === 0) return null;
  const direct = directlyConnected(relayed, processes.all());
  if (direct === null) return links.whyUnused?.(relayed) ?? null;
  return `${direct.from} and ${direct.to} have a connection that goes past the relay: take every address from CLUSTERCTL_ENDPOINTS or CLUSTERCTL_PORT_NAME, none from a configuration or the member list`;
}

function setLinks(_: Plan, { links }: FaultTools, active: readonly Plan[]): Promise<Outcome> {
  return links.setLinks(composeLinks(active));
}

/**
 * The effect shows when every link that can be probed has lost or delayed a message. One is enough if losses are rare or nothing can be sent.
 * Links of the relay cannot be probed, so one of them is enough as well, unless a connection goes past the relay.
 */
async function watch({ links: rules = [] }: Plan, { processes, links }: FaultTools): Promise<() => Promise<boolean>> {
  const hits = async () =>
    new Map((await links.observed(new Set(endsOf(rules)))).map(({ from, to, hit }) => [`${from}>${to}`, hit]));
  const before = await hits();
  return async () => {
    const awake = namesOf(processes.all().filter(isAwake));
    const live = rules.filter(({ from, to, isRelayed }) => !isRelayed && awake.includes(from) && awake.includes(to));
    await links.probe?.(live);
    const now = await hits();
    const isHit = ({ from, to }: LinkRule) => (now.get(`${from}>${to}`) ?? 0) > (before.get(`${from}>${to}`) ?? 0);
    const relayed = rules.filter(({ isRelayed }) => isRelayed);
    if (relayed.length > 0 && (!relayed.some(isHit) || directlyConnected(relayed, processes.all()) !== null))
      return false;
    if (relayed.length === rules.length) return true;
    const isRare = live.some(({ cut, delayMs }) => !cut && delayMs === 0);
    const probed = links.probe === undefined ? [] : live.filter(({ from }) => links.supports(from).ok);
    return isRare || probed.length === 0 ? live.some(isHit) : probed.every(isHit);
  };
}
