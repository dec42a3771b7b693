/** Resets each relayed connection at a byte limit, so that a request can arrive and lose its response. */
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

export const cutAfter = defineLinkFault<LinkScope & { readonly type: 'cut-after'; readonly bytes: number }>({
  type: 'cut-after',
  usage: 'cut-after BYTES',
  summary: 'Reset each connection after this many bytes',
  example: 'cut-after 100 --link web=db',
  whyUnseen: 'no connection has reached the byte limit',
  flags: scopeFlags,
  fields: { ...scopeFields, bytes: integerFrom(0, bytesMax) },
  parse(words) {
    const text = only(words.operands, 'byte count, as in 0 or 4K');
    if (!text.ok) return text;
    const bytes = bytesOf(text.value);
    return bytes === null
      ? err(`invalid byte count ${text.value}: expected a size such as 0 or 4K`)
      : withScope(words, { type: 'cut-after', bytes });
  },
  format: (command) => [formatBytes(command.bytes), ...scopeWords(command)],
  retarget: retargetScope,
  samples: [
    [1, '0 --link SERVER>CALLER', 'CALLER loses an answer from SERVER'],
    [2, '0 --link CALLER>SERVER', 'a request from CALLER to SERVER is lost'],
    [3, '10 --link SERVER>CALLER', 'CALLER gets part of an answer from SERVER'],
  ],
  harm: () => 'resets',
  isRandom: () => true,
  requires: ['relayed-link', messagesRequirement],
  plan: (command, resolver) =>
    planInScope(command, resolver, { cutAfterBytes: command.bytes }, `reset after ${formatBytes(command.bytes)} bytes`),
});
