/**
 * Imitates a managed failover of PostgreSQL, MySQL or Redis, after which the server's name still leads to the old primary. The
 * relay resets the open connections, and makes the connections that are opened before the heal read-only for as long as
 * they live.
 */
import { err, ok } from '../../base/result.ts';
import { composeLinks } from '../links/compose.ts';
import { relayGaps, whyUnreached } from '../links/on-links.ts';
import type { FaultKind, Plan } from '../model/kind.ts';
import { endsOf, hasLink, namesOf, planInScope } from '../model/link-resolver.ts';
import {
  type LinkScope,
  messagesRequirement,
  retargetScope,
  scopeFields,
  scopeFlags,
  scopeWords,
  withScope,
} from '../model/link-words.ts';
import { aftermathOf, whyMissed, whyUnsupported } from '../model/read-only-calls.ts';
import { type LinkTools, type Outcome, relayOf, success } from '../model/tools.ts';

type StalePrimaryCommand = LinkScope & { readonly type: 'stale-primary' };

const example = '--link web=db';

export const stalePrimary: FaultKind<StalePrimaryCommand> = {
  type: 'stale-primary',
  usage: 'stale-primary',
  summary: 'Fail a database over: new connections stay read-only',
  example: `stale-primary ${example} --for 3s`,
  operands: 'flags',
  flags: { link: scopeFlags.link, member: scopeFlags.member },
  fields: scopeFields,
  parse: (words) =>
    words.operands.length > 0
      ? err(`unexpected argument ${words.operands[0]}: name the links, as in ${example} or --member db`)
      : withScope(words, { type: 'stale-primary' }),
  format: scopeWords,
  retarget: retargetScope,
  family: 'link',
  requires: ['relayed-link', messagesRequirement],
  lasts: true,
  // Most pools connect again only for the next request, which a test can send only after the command has returned.
  isArmed: true,
  staysInEffect: true,
  samples: [],
  harm: () => 'resets',

  plan(command, resolver) {
    const plan = planInScope(command, resolver, { isStale: true }, 'new connections reach a read-only old primary');
    if (!plan.ok) return plan;
    const members = namesOf(resolver.members());
    const links = plan.value.links?.filter(({ from, to }) => !members.includes(from) && !members.includes(to)) ?? [];
    if (links.length > 0) return ok({ ...plan.value, links, targets: endsOf(links) });
    return err(
      `stale-primary works only on PostgreSQL, MySQL and Redis, not on etcd: name the links to such a server, as in ${example}`,
    );
  },

  admit,

  async apply(_, tools, active) {
    const tlsCallers = namesOf(tools.processes.all().filter((process) => process.requiresTls?.()));
    const prepared = await relayOf(tools).prepareStalePrimary(tlsCallers);
    return !prepared.ok ? prepared : tools.links.setLinks(composeLinks(active));
  },

  lift: (_, { links }, active) => links.setLinks(composeLinks(active)),

  async gaps(plan, tools) {
    const calls = await relayOf(tools).freshCallsOn(plan.links ?? []);
    return [...(await relayGaps(plan, tools)), ...calls.flatMap((call) => whyMissed(call) ?? [])];
  },

  watch:
    async ({ links = [] }, tools) =>
    async () =>
      (await relayOf(tools).freshCallsOn(links)).some(({ readOnly }) => (readOnly?.connections ?? 0) > 0),
  whyUnseen: 'the application has not connected again',

  hint({ links = [] }, tools) {
    const calls = relayOf(tools).callsOn(links);
    const reasons = calls.flatMap((call) => whyMissed(call) ?? []);
    return reasons.length > 0 && reasons.length === calls.length
      ? reasons.join('; ')
      : whyUnreached(links, tools.links);
  },

  aftermath: async ({ links = [] }, tools) =>
    aftermathOf(await relayOf(tools).freshCallsOn(links), whyUnreached(links, tools.links)),
};

/** Refuses the fault if the fault is known to have no effect, before any connection is reset. */
function admit({ links = [] }: Plan, tools: LinkTools, active: readonly Plan[]): Outcome {
  const taken = active.flatMap((other) => other.links ?? []).filter(({ isStale }) => isStale);
  const twice = links.find(({ from, to }) => hasLink(taken, { from, to }) || hasLink(taken, { from: to, to: from }));
  if (twice !== undefined)
    return err(`the link of ${twice.from} and ${twice.to} already leads to a stale primary: heal that fault first`);

  const bypass = tools.links.bypass?.(links) ?? null;
  if (bypass !== null) return err(bypass);
  const reasons = relayOf(tools).callsOn(links).map(whyUnsupported);
  return reasons.length > 0 && !reasons.includes(null) ? err(reasons.join('; ')) : success;
}
