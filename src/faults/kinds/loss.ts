/** Loses a share of the messages on links, from 0 to 1. */
import { err } from '../../base/result.ts';
import type { FaultKind } from '../kind.ts';
import { type LinkScope, retargetScope, scopeFields, scopeFlags, scopeWords, withScope } from '../link-words.ts';
import { planInScope } from '../links.ts';
import { onLinks } from '../on-links.ts';
import { formatShare, only, shareField, shareOf } from '../words.ts';

export const loss: FaultKind<LinkScope & { readonly type: 'loss'; readonly share: number }> = {
  ...onLinks,
  type: 'loss',
  usage: 'loss 5% (both on --link, on --member NAME, or on all links)',
  flags: scopeFlags,
  fields: { ...scopeFields, share: shareField },
  parse(words) {
    const text = only(words.operands, 'how much, as in 5%');
    if (!text.ok) return text;
    const share = shareOf(text.value);
    return share === null
      ? err(`${text.value} is no share of messages such as 5%`)
      : withScope(words, { type: 'loss', share });
  },
  format: (command) => [formatShare(command.share), ...scopeWords(command)],
  retarget: retargetScope,
  samples: [[3, '30% --member MEMBER', 'MEMBER loses messages']],
  harm: () => 'slows',
  plan: (command, resolver) =>
    planInScope(command, resolver, { loss: command.share }, `losing ${formatShare(command.share)} of all messages`),
};
