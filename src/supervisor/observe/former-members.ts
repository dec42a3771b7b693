/** Remembers the members that have left a run, or have got another id. Pure. */
import type { FormerMember, ProcessFacts } from './model.ts';

/** Events that are older than this many changes of membership show ids. */
const formerMax = 1_000;

/** Returns `former` itself if nobody has left between the two lists of processes. */
export function formerAfter(
  former: readonly FormerMember[],
  before: readonly ProcessFacts[],
  now: readonly ProcessFacts[],
  atMs: number,
): readonly FormerMember[] {
  const left = before.flatMap(({ name, colourIndex, member }): readonly FormerMember[] => {
    if (member?.memberId == null) return [];
    const successor = now.find((process) => process.name === name);
    if (successor !== undefined && (successor.member?.memberId ?? member.memberId) === member.memberId) return [];
    return [{ name, colourIndex, memberId: member.memberId, leftMs: successor === undefined ? atMs : null }];
  });
  return left.length === 0 ? former : [...former, ...left].slice(-formerMax);
}
