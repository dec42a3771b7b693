/** Combines faults that are active at the same time into one state for each link, disk and clock. Pure. */
import { type AdminClockRule, cutModes } from '../etcd/admin-protocol.ts';
import type { DiskRule } from './command.ts';
import type { FaultEffect } from './effects.ts';
import type { LinkRule } from './link-backend.ts';

/**
 * Returns the rules of all links. A link is cut if any fault cuts it, in the most severe of their modes. Delays add up, and a message must
 * escape every loss. Rules for only some types of messages stay separate. The order depends on nothing but the faults, so a rule always has
 * the same place.
 */
export function composeLinks(effects: readonly FaultEffect[]): readonly LinkRule[] {
  const merged = new Map<string, LinkRule>();
  for (const effect of effects) {
    if (effect.type !== 'links') continue;
    for (const rule of effect.rules) {
      const key = JSON.stringify([rule.from, rule.to, rule.messages === undefined ? null : [...rule.messages].sort()]);
      const before = merged.get(key);
      merged.set(key, before === undefined ? rule : together(before, rule));
    }
  }
  return [...merged.keys()].sort().flatMap((key) => merged.get(key) ?? []);
}

function together(a: LinkRule, b: LinkRule): LinkRule {
  const cuts = [a, b].filter((rule) => rule.cut);
  return {
    ...a,
    cut: cuts.length > 0,
    mode: cutModes.findLast((mode) => cuts.some((rule) => rule.mode === mode)) ?? 'hold',
    delayMs: a.delayMs + b.delayMs,
    jitterMs: a.jitterMs + b.jitterMs,
    // This is exact if only one of them loses messages.
    loss: a.loss + b.loss - a.loss * b.loss,
  };
}

/** Returns what is wrong with each disk. Delays add up, and the first error counts. Disks without faults are left out. */
export function composeDisks(effects: readonly FaultEffect[]): ReadonlyMap<string, DiskRule> {
  const disks = new Map<string, DiskRule>();
  for (const effect of effects) {
    if (effect.type !== 'disk') continue;
    const before = disks.get(effect.name) ?? { slowMs: 0, error: null, isFull: false };
    disks.set(effect.name, {
      slowMs: before.slowMs + effect.rule.slowMs,
      error: before.error ?? effect.rule.error,
      isFull: before.isFull || effect.rule.isFull,
    });
  }
  return disks;
}

/** Returns what is wrong with each clock. Jumps add up, and so do rates. Clocks that are right are left out. */
export function composeClocks(effects: readonly FaultEffect[]): ReadonlyMap<string, AdminClockRule> {
  const clocks = new Map<string, AdminClockRule>();
  for (const effect of effects) {
    if (effect.type !== 'clock') continue;
    const { jumpMs, strobeMs, rate } = effect.rule;
    const before = clocks.get(effect.name) ?? { jumpMs: 0, strobeMs: 0, rate: 1 };
    clocks.set(effect.name, {
      jumpMs: before.jumpMs + jumpMs,
      strobeMs: before.strobeMs + strobeMs,
      rate: before.rate * rate,
    });
  }
  return clocks;
}
