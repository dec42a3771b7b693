/** Chooses the few lines of each log that may explain a failure. Pure. */

import { counted } from '../../../base/text/english.ts';
import { abridged } from '../../../base/text/shortened.ts';
import { maskPasswords } from '../../../base/text/shown-url.ts';
import type { ProcessOutput } from '../../result/result.ts';
import { crashErrorOf, crashFramesOf, errorWord, projectFrameOf, untilLastTrace } from './crash-error.ts';
import { shapeOf } from './line-shape.ts';

export interface FailedLog extends ProcessOutput {
  /** If `lines` continue after the verdict: the last lines before the verdict. Empty if those lines are unknown. */
  readonly untilVerdict?: readonly string[];
  /** The working folder, if the process is part of an application. */
  readonly project?: string | undefined;
}

const processesMax = 3;
const linesMax = 4;
const framesMax = 5;
const lineLengthMax = 300;
/** The frames and the boilerplate of stack traces. */
const traceLine =
  /^(?:\s*[^\p{L}]*$|\s+(?:at|from|File|raise|throw) |\s+[\w$[\]()]+: .*[,{[]$|\t|Traceback |Node\.js v|node:|goroutine |During handling |The above exception |\(Background on )/u;

/**
 * Returns an excerpt of each log that differs from the baseline in more than numbers and ids. An excerpt has the error
 * and the frames of a crash, then new lines that no earlier log has, and then the last line before the
 * verdict.
 */
export function logExcerpts(
  baseline: readonly ProcessOutput[],
  logs: readonly FailedLog[],
  crashed?: string,
): readonly ProcessOutput[] {
  const usual = new Set(baseline.flatMap(({ lines }) => lines.map(shapeOf)));
  const known = new Set(usual);
  const excerpts = logs.map(({ name, lines, untilVerdict, project }) => {
    const { crash, messages } =
      name === crashed ? splitCrash(lines, project) : { crash: [], messages: lines.filter(isMessage) };
    const byShape = Map.groupBy(messages, shapeOf);
    const fresh = [...byShape].flatMap(([shape, similar]) => (known.has(shape) ? [] : similar.slice(0, 1)));
    for (const line of lines) known.add(shapeOf(line));
    const chosen = mostTelling(fresh);
    const own = [...crash.map(shown), ...chosen.map((line) => folded(line, byShape.get(shapeOf(line)) ?? []))];

    const isUnusual = name === crashed || byShape.keys().some((shape) => !usual.has(shape));
    const last = crash.length === 0 && isUnusual ? (untilVerdict ?? lines).findLast(isMessage) : undefined;
    const ending = last === undefined || last === chosen.at(-1) ? [] : [`${shown(last)} (last line)`];
    return { name, lines: [...own, ...ending], hasNews: name === crashed || own.length > 0 };
  });
  return excerpts
    .filter(({ lines }) => lines.length > 0)
    .toSorted((a, b) => Number(b.hasNews) - Number(a.hasNews))
    .slice(0, processesMax)
    .map(({ name, lines }) => ({ name, lines }));
}

/**
 * Returns the last exception of a log with its nearest frame in the project. Without a trace, it returns the most
 * frequent error that the baseline lacks, and of equals the first. Empty if there is neither.
 */
export function exceptionLines(baseline: readonly ProcessOutput[], { lines, project }: FailedLog): readonly string[] {
  const usual = new Set(baseline.flatMap((log) => log.lines.map(shapeOf)));
  const traced = untilLastTrace(lines);
  const exception = crashErrorOf(traced);
  if (exception !== undefined && !usual.has(shapeOf(exception)))
    return [exception, (project && projectFrameOf(traced, project)) || []].flat().map(shown);

  const errors = lines.filter((line) => isMessage(line) && errorWord.test(line) && !usual.has(shapeOf(line)));
  const [similar = []] = [...Map.groupBy(errors, shapeOf).values()].sort((a, b) => b.length - a.length);
  return similar.slice(0, 1).map((line) => folded(line, similar));
}

/**
 * `crash` has the error, and the nearest frame in the project or else the innermost frames. `messages` has the other
 * lines that are not part of a trace.
 */
function splitCrash(lines: readonly string[], project?: string): Record<'crash' | 'messages', readonly string[]> {
  const error = crashErrorOf(lines);
  const frames = crashFramesOf(lines);
  const own = project === undefined ? undefined : projectFrameOf(lines, project);
  const crash = [error ?? [], own ?? frames.slice(0, framesMax).flatMap((at) => lines[at] ?? [])].flat();
  // Go prints each function unindented, above its file.
  const isOfTrace = (line: string, at: number): boolean =>
    frames.includes(at) || isIndented(line) || (line.endsWith(')') && lines[at + 1]?.startsWith('\t') === true);
  const others =
    crash.length === 0 ? lines : lines.filter((line, at) => !isOfTrace(line, at) && !error?.includes(line));
  return { crash, messages: others.filter(isMessage) };
}

/**
 * The first lines tell how the failure began, and the last lines why the failure lasted. After the first line, errors
 * are preferred.
 */
function mostTelling(lines: readonly string[]): readonly string[] {
  const messages = lines.every(isIndented) ? lines : lines.filter((line) => !isIndented(line));
  const prefersErrors = messages.length > linesMax && messages.some((line) => errorWord.test(line));
  const chosen = prefersErrors ? messages.filter((line, at) => at === 0 || errorWord.test(line)) : messages;
  return chosen.filter((_, at) => at < linesMax / 2 || at >= chosen.length - linesMax / 2);
}

/** `similar` has all lines of the same shape, including `line`. */
function folded(line: string, similar: readonly string[]): string {
  if (similar.length < 2) return shown(line);
  const areEqual = similar.every((other) => other === line);
  return `${shown(line)} (${areEqual ? `${similar.length} times` : `and ${counted(similar.length - 1, 'similar line')}`})`;
}

function isMessage(line: string): boolean {
  return !traceLine.test(line);
}

function isIndented(line: string): boolean {
  return /^\s/.test(line);
}

function shown(text: string): string {
  return abridged(maskPasswords(text.trim()), lineLengthMax);
}
