/** Shows a search on the terminal: a line for each finding, and below them the progress. */

import { isatty } from 'node:tty';
import { plainText } from '../base/plain-text.ts';
import type { Redactor } from '../base/redactor.ts';
import type { Outcome } from '../chaos/result/result.ts';
import { detailLines, findingLine } from '../chaos/search/report.ts';
import type { Finding } from '../chaos/search/result.ts';
import type { SearchListener } from '../chaos/search/search.ts';
import { formatMs } from '../faults/model/words.ts';
import { complain } from './complain.ts';
import { wantsColour } from './output.ts';
import type { ColourChoice } from './shared-flags.ts';

const colours: Readonly<Record<Outcome, number>> = { passed: 32, failed: 31, inconclusive: 33 };
const redrawMs = 500;
/** Where no line can be replaced, as in the log of a job, the progress is printed this often. */
const logMs = 30_000;

export class ExploreScreen implements SearchListener {
  readonly #redactor: Redactor;
  readonly #isQuiet: boolean;
  readonly #isLive: boolean;
  readonly #hasColour: boolean;
  readonly #startMs = performance.now();
  /** A further finding with one of these fixes gets only its title. */
  readonly #explainedFixes = new Set<string>();
  #timer: NodeJS.Timeout | undefined;

  /** A quiet screen shows only warnings, because standard output is for programs. */
  constructor(colour: ColourChoice, isQuiet: boolean, redactor: Redactor) {
    this.#redactor = redactor;
    this.#isQuiet = isQuiet;
    this.#isLive = !isQuiet && isatty(1) && process.env['TERM'] !== 'dumb';
    this.#hasColour = wantsColour(colour);
  }

  watch(status: () => string): void {
    const line = () => `${formatMs(1_000 * Math.round((performance.now() - this.#startMs) / 1_000))}: ${status()} …`;
    clearInterval(this.#timer);
    this.#timer = this.#isLive
      ? setInterval(() => this.#draw(line()), redrawMs)
      : setInterval(() => this.note(line()), logMs);
  }

  note(text: string, outcome?: Outcome): void {
    if (this.#isQuiet) return;
    this.#draw('');
    const line = plainText(this.#redactor.text(text));
    process.stdout.write(
      this.#hasColour && outcome !== undefined ? `\x1b[${colours[outcome]}m${line}\x1b[m\n` : `${line}\n`,
    );
  }

  found(finding: Finding): void {
    this.note(findingLine(finding), finding.isNote ? undefined : finding.outcome);
    const id = finding.fix?.shared?.id;
    if (id !== undefined && this.#explainedFixes.has(id)) return;
    if (id !== undefined) this.#explainedFixes.add(id);
    for (const line of detailLines(finding)) this.note(line);
  }

  warn(line: string): void {
    this.#draw('');
    complain(this.#redactor.text(line));
  }

  /** Ends the line with the progress. Notes can still follow. */
  close(): void {
    clearInterval(this.#timer);
    this.#draw('');
  }

  #draw(status: string): void {
    if (this.#isLive) process.stdout.write(`\r\x1b[K${status.slice(0, (process.stdout.columns || 80) - 1)}`);
  }
}
