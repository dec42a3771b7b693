/** Notices a share that its writer may have meant as a fraction. A number without `%` is a percentage too. Pure. */
import { type Qualifier, qualifier } from '../../base/notices/qualifier.ts';
import { formatShare, shareOf } from '../model/words.ts';
import type { FaultCommand } from '../table.ts';

/** Returns a warning if the words of a fault give its share as a plain number up to 1. Otherwise returns null. */
export function bareShareWarning(command: FaultCommand, words: readonly string[]): Qualifier | null {
  if (!('share' in command)) return null;
  const bare = words.find((word) => Number(word) <= 1 && shareOf(word) === command.share);
  if (bare === undefined) return null;
  const fraction = formatShare(Number(bare));
  return qualifier(
    'bare-share',
    `${bare} is taken as ${formatShare(command.share)}: if you mean ${fraction}, write ${fraction}`,
  );
}
