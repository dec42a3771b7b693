/** Loses a share of the messages on links, from 0 to 1. */
import { err } from '../../base/result.ts';
import { defineLinkFault } from '../links/on-links.ts';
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
import { formatShare, only, shareField, shareOf } from '../model/words.ts';

export const loss = defineLinkFault<LinkScope & { readonly type: 'loss'; readonly share: number }>({
  type: 'loss',
  usage: 'loss PERCENT',
  summary: 'Drop a share of the Raft messages',
  example: 'loss 5%',
  flags: scopeFlags,
  fields: { ...scopeFields, share: shareField },
  parse(words) {
    const text = only(words.operands, 'loss rate, as in 5%');
    if (!text.ok) return text;
    const share = shareOf(text.value);
    return share === null
      ? err(`invalid loss rate ${text.value}: expected a percentage such as 5%`)
      : withScope(words, { type: 'loss', share });
  },
  format: (command) => [formatShare(command.share), ...scopeWords(command)],
  retarget: retargetScope,
  samples: [[3, '30% --member MEMBER', 'MEMBER loses messages']],
  harm: () => 'slows',
  isRandom: () => true,
  requires: ['raft-link', 'readable-link', messagesRequirement],
  plan: (command, resolver) =>
    planInScope(command, resolver, { loss: command.share }, `losing ${formatShare(command.share)} of all messages`),
});
