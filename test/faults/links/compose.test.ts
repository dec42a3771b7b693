import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { cutModes } from '../../../src/etcd/admin-protocol.ts';
import { composeLinks } from '../../../src/faults/links/compose.ts';
import type { LinkRule } from '../../../src/faults/model/link-backend.ts';

const names = ['a', 'b', 'c'];
const whole = { cut: false, mode: 'hold', delayMs: 0, jitterMs: 0, loss: 0 } as const;

const link = fc
  .record({ from: fc.constantFrom(...names), to: fc.constantFrom(...names) })
  .filter(({ from, to }) => from !== to);
const trait = fc.oneof(
  fc.record({ cut: fc.constant(true), mode: fc.constantFrom(...cutModes) }),
  fc.record({ delayMs: fc.integer({ min: 1, max: 100 }) }),
  fc.record({ loss: fc.constantFrom(0.25, 0.5) }),
);
const types = fc.option(fc.subarray(['MsgApp', 'MsgVote'], { minLength: 1 }), { nil: undefined });
const linkFault = fc
  .tuple(fc.uniqueArray(link, { minLength: 1, selector: ({ from, to }) => from + to }), trait, types)
  .map(([links, what, messages]) => ({
    links: links.map(
      (one): LinkRule => ({ ...one, ...whole, ...what, ...(messages !== undefined && { messages }) }) as LinkRule,
    ),
  }));
const faults = fc.array(linkFault, { maxLength: 8 });

/** Returns what happens to a message of this type on a link, if each fault acts on its own. */
function suffered(effects: readonly { readonly links: readonly LinkRule[] }[], from: string, to: string, type: string) {
  const rules = effects
    .flatMap(({ links }) => links)
    .filter((rule) => rule.from === from && rule.to === to && (rule.messages?.includes(type) ?? true));
  return together(rules);
}

function together(rules: readonly LinkRule[]) {
  return {
    cut: rules.some(({ cut }) => cut),
    mode: rules.filter(({ cut }) => cut).reduce((worst, { mode }) => Math.max(worst, cutModes.indexOf(mode)), 0),
    delayMs: rules.reduce((sum, { delayMs }) => sum + delayMs, 0),
    passes: rules.reduce((share, { loss }) => share * (1 - loss), 1),
  };
}

describe('faults at the same time', () => {
  it('do to every message on every link what each of them does, and at most one rule of a link is about all types', async () => {
    await fc.assert(
      fc.property(faults, (effects) => {
        const composed = composeLinks(effects);
        for (const from of names) {
          for (const to of names) {
            const own = composed.filter((rule) => rule.from === from && rule.to === to);
            expect(own.filter(({ messages }) => messages === undefined).length).toBeLessThanOrEqual(1);
            for (const type of ['MsgApp', 'MsgVote', 'MsgHeartbeat']) {
              const met = together(own.filter(({ messages }) => messages?.includes(type) ?? true));
              expect(met).toEqual(suffered(effects, from, to, type));
            }
          }
        }
      }),
    );
  });

  it('leave, healed in any order, what the remaining ones do', async () => {
    await fc.assert(
      fc.property(faults, fc.iterator(fc.nat(), { minLength: Number.POSITIVE_INFINITY }), (effects, choices) => {
        let active = [...effects];
        for (const choice of choices) {
          if (active.length === 0) break;
          active = active.filter((_, at) => at !== choice % active.length);
          const left = effects.filter((effect) => active.includes(effect));
          expect(composeLinks(active)).toEqual(composeLinks(left));
        }
        expect(composeLinks([])).toEqual([]);
      }),
    );
  });
});
