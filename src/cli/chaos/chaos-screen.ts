/** Shows the progress of a scenario on the terminal: a line for each step and check, and below them what is happening now. */

import { isatty } from 'node:tty';
import { isQualifier, type Notice, noticeText } from '../../base/notices/notice.ts';
import { rowOf } from '../../base/notices/qualifier.ts';
import type { Redacted } from '../../base/notices/redactor.ts';
import { counted } from '../../base/text/english.ts';
import { plainText } from '../../base/text/plain-text.ts';
import { causeNotes, causesOf, earliest, outputTitle, rerunCommand, shownName } from '../../chaos/evidence/causes.ts';
import { failureStory, storyLines, tellingOutput } from '../../chaos/evidence/failure-story.ts';
import { clockText } from '../../chaos/evidence/time-scale.ts';
import { clockMs } from '../../chaos/recording/recorder.ts';
import { drawingLines } from '../../chaos/result/race.ts';
import {
  type CheckResult,
  type Outcome,
  type ScenarioResult,
  type StepResult,
  stepMs,
} from '../../chaos/result/result.ts';
import { wrongAnswerLines } from '../../chaos/result/wrong-answers.ts';
import type { ColourChoice } from '../command-line/shared-flags.ts';
import { complain } from '../output/complain.ts';
import { wantsColour } from '../output/output.ts';

const colours: Readonly<Record<Outcome, number>> = { passed: 32, failed: 31, inconclusive: 33 };
const outcomeWidth = 'inconclusive'.length;
const timeWidth = 8;
const columnsDefault = 80;

export class ChaosScreen {
  #isQuiet: boolean;
  readonly #hasColour: boolean;
  /** Whether a line can be replaced. */
  readonly #isLive = isatty(1) && process.env['TERM'] !== 'dumb';
  readonly #stackWarnings = new Set<string>();
  #startMs = 0;
  #status = '';
  /** The checks of the built-in load that have passed, and are not shown yet. */
  readonly #ofLoad: string[] = [];

  /** A quiet screen shows nothing but warnings, because standard output is for programs. */
  constructor(colour: ColourChoice, isQuiet: boolean) {
    this.#isQuiet = isQuiet;
    this.#hasColour = wantsColour(colour);
  }

  /** Ends the quiet, when the terminal is free. */
  unmute(): void {
    this.#isQuiet = false;
  }

  open(file: string, seed: number, round?: string): void {
    this.#printLoad();
    this.startClock();
    this.#print(`${file}${round === undefined ? '' : `, ${round},`} with seed ${seed}`);
  }

  /** The preparation before this, such as compiling the helpers, is not on the clock of the messages. */
  startClock(startMs = clockMs()): void {
    this.#startMs = startMs;
  }

  begin(text: Redacted<string>): void {
    this.#status = `${this.#time()}  ${text} …`;
    this.#draw();
  }

  say(sentence: Redacted<string>): void {
    this.#print(`${this.#time()}  # ${oneLine(sentence)}`);
  }

  end(step: Redacted<StepResult>): void {
    const { text, outcome, detail, line } = step;
    const where = outcome === 'passed' ? '' : ` (line ${line})`;
    this.#print(
      `${this.#time(stepMs(step))}  ${this.#mark(outcome)}  ${oneLine(shownName(text))}${where}${detail === '' ? '' : `: ${oneLine(detail)}`}`,
    );
  }

  /** With `joinsLoad`, the passing checks of the built-in load share one line. */
  check({ kind, name, outcome, detail, race }: Redacted<CheckResult>, joinsLoad = false): void {
    if (joinsLoad && outcome === 'passed' && (kind === 'history' || kind === 'load'))
      return void this.#ofLoad.push(name);
    this.#printLoad();
    this.#print(
      `${this.#time()}  ${this.#mark(outcome)}  ${oneLine(shownName(name))}${detail === '' ? '' : `: ${oneLine(detail)}`}`,
    );
    for (const line of race === undefined ? [] : drawingLines(race)) this.#print(`  ${plainText(line)}`);
  }

  #printLoad(): void {
    const names = this.#ofLoad.splice(0);
    if (names.length > 0)
      this.#print(
        `${this.#time()}  ${this.#mark('passed')}  etcd itself, under the built-in load: ${names.join(', ')}`,
      );
  }

  /** Prints the log tails and the story of a failure, then the verdict, and then the cause. */
  close(result: Redacted<ScenarioResult>, folder: string | null): void {
    const { outcome, seed } = result;
    this.#status = '';
    this.#printLoad();
    for (const log of tellingOutput(result))
      this.#print(plainText([`${outputTitle(log)}:`, ...log.lines].join('\n    ')));
    for (const line of wrongAnswerLines(result.probes)) this.#print(plainText(line));
    this.#printStory(result);
    const again = outcome === 'passed' ? '' : `; --seed ${seed} repeats the run`;
    this.#print(
      `${this.#coloured(outcome, outcome)}${again}${folder === null ? '' : `; the evidence is in ${folder}`}`,
    );
    this.#printCause(result);
  }

  /** Ends several runs with the cause of this run, which later runs have pushed off the screen. */
  recall(result: Redacted<ScenarioResult>): void {
    const { file, seed, outcome } = result;
    this.#printStory(result);
    this.#print(`\n${oneLine(file)} with seed ${seed}: ${this.#coloured(outcome, outcome)}`);
    this.#printCause(result);
  }

  /** Ends repeated runs with how many have had each outcome. */
  total(outcomes: readonly Outcome[]): void {
    const counts = (['passed', 'failed', 'inconclusive'] as const).flatMap((outcome) => {
      const count = outcomes.filter((one) => one === outcome).length;
      return count === 0 ? [] : `${count} ${this.#coloured(outcome, outcome)}`;
    });
    this.#print(`\n${counted(outcomes.length, 'run')}: ${counts.join(', ')}`);
  }

  #printStory(result: ScenarioResult): void {
    const story = failureStory(result);
    if (story === null) return;
    this.#print(`\n${this.#coloured('failed', 'Failure:')} ${oneLine(story.title)}`);
    for (const line of [...storyLines(story, result), `repeat it: ${rerunCommand(result)}`, `  in ${result.folder}`])
      this.#print(`  ${plainText(line)}`);
  }

  #printCause(result: ScenarioResult): void {
    const [cause] = causesOf(result);
    if (cause === undefined) return;
    this.#print(
      `${this.#coloured(result.outcome, 'Cause:')} ${oneLine(shownName(cause.name))}: ${oneLine(cause.detail)}`,
    );
    const notes = causeNotes(cause, result, cause.witness.length > 0 ? earliest : undefined);
    for (const text of notes) this.#print(`    ${oneLine(text)}`);
  }

  /**
   * Shows what concerns the stack, and not a step, only once, because `--repeat` and further scenarios would repeat the
   * notice.
   */
  report(notice: Redacted<Notice>): void {
    if (isQualifier(notice) && (!rowOf(notice.code).isOfSteps || notice.place === null)) {
      if (this.#stackWarnings.has(noticeText(notice))) return;
      this.#stackWarnings.add(noticeText(notice));
    }
    this.#clear();
    complain(noticeText(notice));
    this.#draw();
  }

  #time(atMs = clockMs()): string {
    return clockText(Math.max(0, atMs - this.#startMs)).padStart(timeWidth);
  }

  #mark(outcome: Outcome): string {
    return this.#coloured(outcome, outcome.padEnd(outcomeWidth));
  }

  #coloured(outcome: Outcome, text: string): string {
    return this.#hasColour ? `\x1b[${colours[outcome]}m${text}\x1b[m` : text;
  }

  #print(text: string): void {
    if (this.#isQuiet) return;
    this.#clear();
    process.stdout.write(`${text}\n`);
    this.#draw();
  }

  #clear(): void {
    if (this.#isLive && !this.#isQuiet) process.stdout.write('\r\x1b[K');
  }

  #draw(): void {
    if (!this.#isLive || this.#isQuiet) return;
    const columns = process.stdout.columns || columnsDefault;
    process.stdout.write(`\r\x1b[K${plainText(this.#status).slice(0, columns - 1)}`);
  }
}

function oneLine(text: string): string {
  return plainText(text.trim().replace(/\s*\n\s*/g, ' / '));
}
