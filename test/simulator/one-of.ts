import type { Random } from '../../src/base/ports.ts';

/** Returns any of these, or undefined if there are none. */
export function oneOf<T>(items: readonly T[], random: Random): T | undefined {
  return items[random.below(Math.max(1, items.length))];
}
