/** Summarizes the end of a Raft log by the index at which each term begins. Pure. */
import type { AdminLog } from '../../etcd/admin-protocol.ts';
import type { RaftView } from '../member/consensus/raft-view.ts';

const termsMax = 32;

/** Takes logarithmic time, because the terms of a log never decrease. */
export function logTerms({
  firstIndex,
  lastIndex,
  termAt,
}: Pick<RaftView, 'firstIndex' | 'lastIndex' | 'termAt'>): AdminLog {
  const terms: { index: number; term: number }[] = [];
  for (let end = lastIndex; end >= firstIndex && terms.length < termsMax;) {
    const term = termAt(end) ?? 0;
    let [low, high] = [firstIndex, end];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (termAt(middle) === term) high = middle;
      else low = middle + 1;
    }
    terms.unshift({ index: low, term });
    end = low - 1;
  }
  return { lastIndex, terms };
}
