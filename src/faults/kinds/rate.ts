/** Limits how many bytes each connection on links of the relay carries in a second. */
import { integerFrom } from '../../base/json/json-check.ts';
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
import { bytesMax, bytesOf, formatBytes, only } from '../model/words.ts';

export const rate = defineLinkFault<LinkScope & { readonly type: 'rate'; readonly bytesPerSecond: number }>({
  type: 'rate',
  usage: 'rate BYTES',
  summary: 'Limit each connection to this many bytes a second',
  example: 'rate 64K --link web=db',
  flags: scopeFlags,
  fields: { ...scopeFields, bytesPerSecond: integerFrom(1, bytesMax) },
  parse(words) {
    const text = only(words.operands, 'rate in bytes per second, as in 64K');
    if (!text.ok) return text;
    const bytesPerSecond = bytesOf(text.value);
    return bytesPerSecond === null || bytesPerSecond === 0
      ? err(`invalid rate ${text.value}: expected bytes per second, such as 500 or 64K`)
      : withScope(words, { type: 'rate', bytesPerSecond });
  },
  format: (command) => [formatBytes(command.bytesPerSecond), ...scopeWords(command)],
  retarget: retargetScope,
  samples: [[3, '1K --link CALLER=SERVER', "CALLER's link to SERVER is narrow"]],
  harm: () => 'slows',
  requires: ['relayed-link', messagesRequirement],
  plan(command, resolver) {
    const { bytesPerSecond } = command;
    return planInScope(command, resolver, { bytesPerSecond }, `at most ${formatBytes(bytesPerSecond)} bytes a second`);
  },
});
