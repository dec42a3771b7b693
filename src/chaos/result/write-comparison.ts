/** How the writes of a run differ from those of a run without faults, as results contain it. Pure. */
import type { Write } from '../../faults/model/write.ts';
import type { Answers } from '../scenario/answers.ts';
import { answersLine, mergedAnswers } from '../scenario/answers.ts';

export type AtomicCode = 'half-done' | 'done-twice' | 'not-done';

export interface WriteCount extends Pick<Write, 'target' | 'verb' | 'count'> {
  readonly caller: string;
  readonly server: string;
}

export interface WriteComparison {
  /** Such as `half done`. */
  readonly title: string;
  readonly written: readonly WriteCount[];
  readonly missing: readonly WriteCount[];
  /** The counts beyond those of a run without faults. */
  readonly doubled: readonly WriteCount[];
  /** The value of `atomic.accept` with which the run would pass. */
  readonly accept: readonly string[];
  /** The narrowest answers with which the run would pass. */
  readonly answers: Partial<Answers>;
  /** Those answers are about the data that the action exists to store, so they are not advised. */
  readonly isOwnData: boolean;
  /** If the action's own data was written: the targets of earlier commits, such as a rate limiter's. */
  readonly preliminary: readonly string[];
}

/** A difference that the wire cannot decide. */
export interface Question {
  readonly action: string;
  /** The difference, and why it may be harmless. */
  readonly text: string;
  /** What to answer if it is harmless, and what if it is a bug. */
  readonly harmless: Partial<Answers>;
  readonly harmful: Partial<Answers>;
}

const suffixes = { insert: '', put: '', send: '', update: ' updated', delete: ' deleted', opaque: '' } as const;

/** Returns a text such as "orders, items ×3, stock updated". */
export function writesText(counts: readonly Pick<Write, 'target' | 'verb' | 'count'>[]): string {
  return [...Map.groupBy(counts, ({ target, verb }) => target + suffixes[verb]).values()]
    .flatMap((group) => {
      const total = group.reduce((sum, { count }) => sum + count, 0);
      return group
        .slice(0, 1)
        .map(({ target, verb }) => `${target}${suffixes[verb]}${total === 1 ? '' : ` ×${total}`}`);
    })
    .join(', ');
}

export function comparisonLines(comparison: WriteComparison): readonly string[] {
  return (['written', 'missing', 'doubled'] as const)
    .filter((name) => name === 'written' || comparison[name].length > 0)
    .map((name) => `${name}  ${writesText(comparison[name]) || 'nothing'}`);
}

/** Leaves out each question that the answers to another one also settle. */
export function distinctQuestions<T extends Question>(questions: readonly T[]): readonly T[] {
  const firsts = [...Map.groupBy(questions, ({ harmless }) => answersLine(harmless)).values()].flatMap(
    ([first]) => first ?? [],
  );
  const settles = (wider: T, { harmless }: T): boolean =>
    answersLine(mergedAnswers(wider.harmless, harmless)) === answersLine(wider.harmless);
  return firsts.filter((question) => !firsts.some((other) => other !== question && settles(other, question)));
}

/** `format` writes answers as flags, or as a line of the file. */
export function questionLines({ text, harmless, harmful }: Question, format = answersLine): readonly string[] {
  return [text, `if that is harmless: ${format(harmless)}`, `if it is a bug: ${format(harmful)}`];
}

/**
 * Is equal for the differences that one change mends. A transaction mends all missing writes of one process to one
 * server, and a driver that retries repeats any of them. A retry of several requests begins with the same one.
 */
export function causeKey(
  { written, missing: [lost], doubled: [repeated] }: WriteComparison,
  isDoneTwice: boolean,
): string {
  if (isDoneTwice && repeated !== undefined)
    return `doubled ${repeated.server} ${repeated.verb === 'send' ? repeated.target : repeated.caller}`;
  return written.length === 0 ? 'nothing written' : `missing ${lost?.caller} ${lost?.server}`;
}

/** Is equal for two runs in which the same targets are missing or doubled. */
export function comparisonKey({ missing, doubled }: WriteComparison): string {
  const targetsOf = (counts: readonly WriteCount[]): string =>
    [...new Set(counts.map(({ server, target }) => `${server} ${target}`))].sort().join();
  return `missing ${targetsOf(missing)} doubled ${targetsOf(doubled)}`;
}
