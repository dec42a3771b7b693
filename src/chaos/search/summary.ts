/** Says how far a search has got, and what a pass lacks. Pure. */

import { preventsPass, type Qualifier, qualifiersOf, type WarningPolicy } from '../../base/notices/qualifier.ts';
import { counted, firstOf } from '../../base/text/english.ts';
import type { Driver } from './driver.ts';
import { type Essential, hasRun } from './ledger.ts';
import { type Exploration, sequencesText } from './result.ts';
import type { Shard } from './selection.ts';
import type { OpenWork } from './verdict.ts';

/** The detail of a trial that the search has not reached. */
export const notReached = 'the search ended first';
/** The detail of a trial whose stack has ended before its last checks. */
export const notChecked = 'survived, but its stack ended before the final checks';
const namesMax = 3;

/** Which `--for` a search needs. Each field is absent if the time was enough, or was not what has ended the search. */
export interface TimeAdvice extends Pick<Exploration, 'enoughMs'> {
  readonly ofEssentials?: string | undefined;
  readonly ofSequences?: string | undefined;
}

/** Returns at least one blocker, unless no work is open. */
export function blockersOf(open: OpenWork, advice: TimeAdvice): readonly Qualifier[] {
  const ofEssentials = essentialTexts(open, advice);
  const { undecided, isEmpty } = open;
  return [
    ...qualifiersOf('essential-trial', ofEssentials),
    ...qualifiersOf('undecided-trial', [
      ...(undecided.length === 0
        ? []
        : [`${counted(undecided.length, 'trial')} ${undecided.length === 1 ? 'was' : 'were'} inconclusive`]),
      ...(isEmpty && ofEssentials.length === 0 ? ['no trial has a verdict'] : []),
    ]),
  ];
}

export interface Progress {
  readonly drivers: readonly Pick<Driver, 'phase' | 'ledger'>[];
  readonly shard: Shard | undefined;
  readonly noteCount: number;
  readonly sequences: Exploration['extent']['sequences'];
  readonly open: OpenWork;
  readonly advice: TimeAdvice;
  /** Without the blockers of the open work. */
  readonly qualifiers: readonly Qualifier[];
  readonly policy: WarningPolicy;
}

export function summaryOf(progress: Progress): string {
  const { sequences, open, advice } = progress;
  const objections = [...preventingTexts(progress), ...essentialTexts(open, advice)];
  return [
    ...progressSentences(progress, Number.POSITIVE_INFINITY),
    ...(sequences ? [`${sequencesText(sequences)}.`] : []),
    ...sentencesOf(advice.ofSequences),
    ...(objections.length === 0 ? [] : [`Incomplete: ${objections.join('; ')}.`]),
  ].join(' ');
}

/** Returns the summary in short lines, without long lists. */
export function summaryLinesOf(progress: Progress): readonly string[] {
  const { open, advice } = progress;
  const lacking = [...(open.unreached.length === 0 ? [] : [unreachedCount(open.unreached)]), ...open.unfinished];
  const objections = [
    ...preventingTexts(progress),
    ...open.futile.map(futileText),
    ...lacking.map((name) => `no verdict on ${name}`),
  ];
  return [
    ...progressSentences(progress, namesMax),
    ...objections.map((text) => `Incomplete: ${text}.`),
    ...sentencesOf(advice.ofEssentials, advice.ofSequences),
  ];
}

function progressSentences({ drivers, shard, noteCount }: Progress, listedMax: number): readonly string[] {
  return [
    ...(shard ? [`This is shard ${shard.index}/${shard.count}.`] : []),
    ...drivers.flatMap(({ phase, ledger }) => phase.wording.summary(ledger.entries, listedMax)),
    ...(noteCount === 0 ? [] : [`Made ${counted(noteCount, 'note')}.`]),
  ];
}

function sentencesOf(...texts: readonly (string | undefined)[]): readonly string[] {
  return texts.flatMap((text) => (text === undefined ? [] : `${text}.`));
}

/** Returns the text of each blocker, and one text for all warnings that prevent a pass. */
function preventingTexts({ qualifiers, policy }: Progress): readonly string[] {
  const preventing = qualifiers.filter((item) => preventsPass(item, policy));
  const blockers = preventing.filter(({ level }) => level === 'blocker').map(({ text }) => text);
  const codes = [...new Set(preventing.filter(({ level }) => level === 'warning').map(({ code }) => code))];
  if (codes.length === 0) return blockers;
  return [...blockers, `a warning prevents a pass: remove the cause of ${codes.join(', ')}, or use acceptWarnings`];
}

function essentialTexts({ unreached, unfinished, futile }: OpenWork, { ofEssentials }: TimeAdvice): readonly string[] {
  const names = [...unreached.map(({ name }) => name), ...unfinished];
  const advice = ofEssentials === undefined ? '' : `: ${ofEssentials}`;
  return [
    ...(names.length === 0 ? [] : [`essential, but without a verdict: ${firstOf(names, namesMax)}${advice}`]),
    ...futile.map(futileText),
  ];
}

function unreachedCount(unreached: readonly Essential[]): string {
  const unchecked = unreached.filter(({ entries }) => entries.some(hasRun)).length;
  return `${counted(unreached.length, 'essential trial')}${unchecked === 0 ? '' : `, ${unchecked} of them tried`}`;
}

function futileText({ name, entries }: Essential): string {
  return `${name} is required for a pass, but proved nothing (${entries[0]?.detail}): add a probe or an action that uses its target, or leave the trial out with explore.except`;
}
