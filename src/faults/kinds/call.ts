/** Fails single calls on links of the relay. The fault waits for its calls, and is over when it has hit them. */
import { ok } from '../../base/result.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { type CallCommand, callFields, callFlags, callText, callWords, parseCall } from '../calls/call-words.ts';
import { defineRelayFault } from '../links/on-links.ts';
import { isHold } from '../model/call.ts';
import { hitBy, rulesOn, specifiedLinks } from '../model/link-resolver.ts';
import { retargetLinks } from '../model/link-words.ts';
import { relayOf } from '../model/tools.ts';

export const call = defineRelayFault<CallCommand>({
  type: 'call',
  usage: 'call FLAGS',
  summary: 'Fail single calls on a link',
  example: "call --link 'web>db' --match commit --lose-response",
  operands: 'flags',
  flags: callFlags,
  fields: callFields,
  lasts: true,
  isArmed: true,
  parse: parseCall,
  format: callWords,
  retarget: (command, replace) => ({ ...command, links: retargetLinks(command.links, replace) }),
  setsOff({ effect }, caller) {
    if (effect.type === 'kill-caller') return caller === undefined ? null : `kill ${shellWord(caller)} --for 100ms`;
    return 'fault' in effect ? effect.fault : null;
  },
  // The sweep aims these at the calls of actions.
  samples: [],
  harm: ({ effect }) => (effect.type === 'late' || isHold(effect) ? 'slows' : 'resets'),
  isRandom: ({ share }) => share < 1,
  plan(command, resolver) {
    const chosen = specifiedLinks(command.links, resolver);
    if (!chosen.ok) return chosen;
    const { links, choice, where } = chosen.value;
    return ok({
      command: { ...command, links: choice.links },
      text: `${where}: ${callText(command)}`,
      targets: hitBy(links, resolver),
      links: rulesOn(links, {}, null),
    });
  },
  steps: ({ command, links = [] }, tools) => relayOf(tools).calls.steps(command, links),
});
