/** Combines the faults that are active on a link at the same time. Pure. */
import { cutModes } from '../../etcd/admin-protocol.ts';
import type { Plan } from '../model/kind.ts';
import type { LinkRule } from '../model/link-backend.ts';

/**
 * Returns the rules of all links on this machine. A link is cut if any fault cuts the link, in the most severe of the
 * faults' modes. Delays add up, and a message must escape every loss. The lowest limit on bytes wins. Rules for only
 * some types of messages stay separate. The order depends on nothing but the faults, so a rule always has the same
 * place.
 */
export function composeLinks(plans: readonly Pick<Plan, 'links' | 'isRemote'>[]): readonly LinkRule[] {
  const merged = new Map<string, LinkRule>();
  for (const rule of plans.flatMap(({ links = [], isRemote }) => (isRemote ? [] : links))) {
    const key = JSON.stringify([rule.from, rule.to, rule.messages === undefined ? null : [...rule.messages].sort()]);
    const before = merged.get(key);
    merged.set(key, before === undefined ? rule : together(before, rule));
  }
  return [...merged.keys()].sort().flatMap((key) => merged.get(key) ?? []);
}

function together(a: LinkRule, b: LinkRule): LinkRule {
  const cuts = [a, b].filter((rule) => rule.cut);
  return {
    ...a,
    cut: cuts.length > 0,
    mode: cutModes.findLast((mode) => cuts.some((rule) => rule.mode === mode)) ?? 'hold',
    ...(b.refuses && { refuses: true }),
    ...(b.isStale && { isStale: true }),
    ...(b.bytesPerSecond !== undefined && { bytesPerSecond: Math.min(b.bytesPerSecond, a.bytesPerSecond ?? Infinity) }),
    ...(b.cutAfterBytes !== undefined && { cutAfterBytes: Math.min(b.cutAfterBytes, a.cutAfterBytes ?? Infinity) }),
    delayMs: a.delayMs + b.delayMs,
    jitterMs: a.jitterMs + b.jitterMs,
    // This is exact if only one of the two rules loses messages.
    loss: a.loss + b.loss - a.loss * b.loss,
  };
}
