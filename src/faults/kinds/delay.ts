/** Makes the messages on links arrive late. */
import { numberFrom } from '../../base/json/json-check.ts';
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
import { success } from '../model/tools.ts';
import { delayMaxMs, formatMs, milliseconds, only } from '../model/words.ts';

interface DelayCommand extends LinkScope {
  readonly type: 'delay';
  readonly delayMs: number;
  readonly jitterMs: number;
}

export const delay = defineLinkFault<DelayCommand>({
  type: 'delay',
  usage: 'delay TIME[±JITTER]',
  summary: 'Delay every message',
  example: 'delay 50ms±20ms --member leader',
  flags: scopeFlags,
  // The duration syntax cannot express less than a microsecond.
  fields: { ...scopeFields, delayMs: numberFrom(0.001, delayMaxMs), jitterMs: numberFrom(0, delayMaxMs) },
  checkTogether: ({ delayMs, jitterMs }) =>
    jitterMs > delayMs ? err('fault.jitterMs: expected no more than delayMs') : success,
  parse(words) {
    const time = only(words.operands, 'duration, as in 50ms or 50ms±20ms');
    if (!time.ok) return time;
    const [, base = '', jitter] = /^(.+?)(?:(?:\u00b1|\+-|\+\/-)(.+))?$/.exec(time.value) ?? [];
    const delayMs = milliseconds(base);
    const jitterMs = jitter === undefined ? 0 : milliseconds(jitter);
    if (delayMs === null || jitterMs === null || delayMs === 0) {
      return err(
        `invalid delay ${time.value}: expected a duration such as 50ms or 50ms±20ms, of ${formatMs(delayMaxMs)} at most`,
      );
    }
    if (jitterMs > delayMs) return err(`${time.value}: the jitter must not exceed the delay`);
    return withScope(words, { type: 'delay', delayMs, jitterMs });
  },
  format: (command) => [amountOf(command), ...scopeWords(command)],
  retarget: retargetScope,
  samples: [
    [1, '1s --link CALLER=SERVER', "CALLER's link to SERVER is slow"],
    [3, '3s --link CALLER=SERVER', "CALLER's link to SERVER is very slow"],
    [3, '200ms --member MEMBER', 'the links of MEMBER are slow'],
  ],
  harm: () => 'slows',
  isRandom: ({ jitterMs }) => jitterMs > 0,
  requires: [messagesRequirement],
  plan(command, resolver) {
    const { delayMs, jitterMs } = command;
    return planInScope(command, resolver, { delayMs, jitterMs }, `late by ${amountOf(command)}`);
  },
});

function amountOf({ delayMs, jitterMs }: DelayCommand): string {
  return jitterMs === 0 ? formatMs(delayMs) : `${formatMs(delayMs)}±${formatMs(jitterMs)}`;
}
