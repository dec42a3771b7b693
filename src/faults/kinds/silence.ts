/** Makes the open connections on links drop all packets for good, as after a fail-over or a NAT timeout. */
import { pollUntil } from '../../base/async/poll-until.ts';
import { err } from '../../base/result.ts';
import { defineRelayFault } from '../links/on-links.ts';
import { planInScope } from '../model/link-resolver.ts';
import {
  type LinkScope,
  messagesRequirement,
  retargetScope,
  scopeFields,
  scopeFlags,
  scopeWords,
  withScope,
} from '../model/link-words.ts';
import { relayOf, success } from '../model/tools.ts';

const connectionTimeoutMs = 3_000;

export const silence = defineRelayFault<LinkScope & { readonly type: 'silence' }>({
  type: 'silence',
  usage: 'silence',
  summary: 'Silence open connections, while new ones work',
  example: 'silence --link web=db',
  operands: 'flags',
  flags: { link: scopeFlags.link, member: scopeFlags.member },
  fields: scopeFields,
  parse: (words) =>
    words.operands.length > 0
      ? err(`unexpected argument ${words.operands[0]}: name the links, as in --link web=db`)
      : withScope(words, { type: 'silence' }),
  format: scopeWords,
  retarget: retargetScope,
  samples: [[1, '--link CALLER=SERVER', "CALLER's open connections to SERVER go silent"]],
  harm: () => 'resets',
  staysInEffect: true,
  requires: [messagesRequirement],
  plan: (command, resolver) => planInScope(command, resolver, {}, 'open connections go silent for good'),
  steps: ({ links = [] }, tools) => ({
    async begin(signal) {
      const isHit = await pollUntil(() => relayOf(tools).silence(links), { timeoutMs: connectionTimeoutMs, signal });
      const reason =
        tools.links.whyUnused?.(links) ?? 'the processes close their connections after use, so try partition or call';
      return isHit ? success : err(`no open connection: ${reason}`);
    },
  }),
});
