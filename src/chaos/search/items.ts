/**
 * Groups the findings of a search into the things to fix. Pure.
 *
 * Example: the worker crashes in eight trials, with three different errors. Each of its findings has a scenario, but one
 * change mends them all, so they are one item with eight triggers. Any finding without a shared fix is an item by itself.
 */
import { counted } from '../../base/text/english.ts';
import type { PagePlace } from '../evidence/report.ts';
import type { ProcessOutput } from '../result/result.ts';
import { shapeOf } from '../runner/logs/line-shape.ts';
import type { Exploration, Finding } from './result.ts';

export interface Item {
  /** From 1. */
  readonly number: number;
  /** Stays the same while the search runs, unlike the number. */
  readonly id: string;
  readonly title: string;
  /** The worst first. It gives the item its outcome, its harm and its remedy. */
  readonly findings: readonly [Finding, ...Finding[]];
  /** The descriptions of the trials that have failed. */
  readonly triggers: readonly string[];
  /** One for each place in the code. */
  readonly exceptions: readonly ProcessOutput[];
}

/** `findings` have the worst first, and so have the items. */
export function itemsOf(findings: readonly Finding[]): readonly Item[] {
  const groups = Map.groupBy(findings, (finding) => finding.fix?.shared?.id ?? finding);
  return [...groups.values()].flatMap(([first, ...others], at) => {
    if (first === undefined) return [];
    const all = [first, ...others] as const;
    const byPlace = Map.groupBy(
      all.flatMap(({ exception }) => exception ?? []),
      ({ lines: [error = '', frame] }) => frame ?? shapeOf(error),
    );
    return {
      number: at + 1,
      id: first.fix?.shared?.id ?? first.file,
      title: first.fix?.shared?.title ?? first.title,
      findings: all,
      triggers: [...new Set(all.flatMap(({ triggers = [] }) => triggers))],
      exceptions: [...byPlace.values()].flatMap((alike) => alike.slice(0, 1)),
    };
  });
}

/** Returns the title of an item, with what is special about its outcome. */
export function itemTitle({ title, findings }: Item): string {
  if (findings[0].outcome === 'inconclusive') return `not confirmed: ${title}`;
  return findings.every(({ isKnown }) => isKnown) ? `still fails: ${title}` : title;
}

export function itemsText(items: readonly Item[]): string {
  return `${counted(items.length, 'thing')} to fix`;
}

/** Returns the finding whose scenario shows the item most reliably. */
export function leadingFinding({ findings }: Item): Finding {
  return findings.find(({ repeated }) => repeated) ?? findings[0];
}

export function itemOf(file: string | null | undefined, items: readonly Item[]): Item | undefined {
  return items.find(({ findings }) => findings.some((finding) => finding.file === file));
}

/** Returns the id of the item's section in the page of the search. */
export function anchorOf({ number }: Item): string {
  return `item-${number}`;
}

/** Returns the item and the trigger of each failed trial's page, by the folder of its evidence. */
export function trialPagesOf({
  findings,
  trials,
}: Pick<Exploration, 'findings' | 'trials'>): ReadonlyMap<string, Pick<PagePlace, 'item' | 'trigger'>> {
  const items = itemsOf(findings);
  const failed = trials.filter(({ outcome }) => outcome === 'failed');
  const pages = [
    ...failed.map(({ evidence, finding: file, description }) => ({ evidence, file, trigger: description })),
    // Of two findings in one run, the worse comes last, and so names the page.
    ...findings.toReversed().map(({ evidence, file, faults }) => ({
      evidence,
      file,
      trigger: failed.find((trial) => trial.finding === file && trial.faults === faults)?.description,
    })),
  ];
  return new Map(
    pages.flatMap(({ evidence, file, trigger }) => {
      const item = itemOf(file, items);
      if (evidence === null || item === undefined) return [];
      const place = { number: item.number, anchor: anchorOf(item), title: itemTitle(item) };
      return [[evidence, { item: place, ...(trigger !== undefined && { trigger }) }] as const];
    }),
  );
}
