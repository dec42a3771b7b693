/** Chooses the lines that a log gets about findings: one for each thing to fix. The final list has the rest. Pure. */

import { itemsOf, itemTitle } from './items.ts';
import { type Finding, trialMarks } from './result.ts';

export class Announcements {
  /** The findings that have got a line, by the id of their item. */
  readonly #announced = new Map<string, Finding>();

  /** Returns null if the finding's item has had its line. An item that was not confirmed gets another when it is. */
  found(finding: Finding): string | null {
    const [item] = itemsOf([finding]);
    if (item === undefined) return null;
    const earlier = this.#announced.get(item.id);
    if (earlier !== undefined && weightOf(earlier) >= weightOf(finding)) return null;
    this.#announced.set(item.id, finding);
    if (finding.isNote) return `note: ${finding.title}  ${finding.file}`;
    return `${trialMarks[finding.outcome]} ${itemTitle(item)}  ${finding.file}`;
  }

  /** Returns null unless a line has named the finding's scenario. */
  withdrawn({ file, isKnown }: Finding, reason: string): string | null {
    const [id] = this.#announced.entries().find(([, finding]) => finding.file === file) ?? [];
    if (id === undefined) return null;
    // The name of the file is free for another finding, and so is the line of the item.
    this.#announced.delete(id);
    return isKnown ? null : `removed ${file}: ${reason}`;
  }
}

function weightOf({ outcome, isNote }: Finding): number {
  return Number(outcome === 'failed' && !isNote);
}
