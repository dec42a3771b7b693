/** Shows a search: on a terminal as a live screen, and otherwise as the lines of a log. */

import type { Redacted, Redactor } from '../../base/notices/redactor.ts';
import { plainText } from '../../base/text/plain-text.ts';
import type { Outcome } from '../../chaos/result/result.ts';
import { Announcements } from '../../chaos/search/announcements.ts';
import { progressLine, type SearchProgress } from '../../chaos/search/progress.ts';
import type { Finding } from '../../chaos/search/result.ts';
import type { SearchListener } from '../../chaos/search/search.ts';
import type { SearchScreen, SearchScreenOptions } from '../../ui/search/screen.ts';
import type { ColourChoice } from '../command-line/shared-flags.ts';
import { complain } from '../output/complain.ts';
import { wantsColour } from '../output/output.ts';

const colours: Readonly<Record<Outcome, number>> = { passed: 32, failed: 31, inconclusive: 33 };
/** A log gets the progress this often. */
const logMs = 30_000;

export class SearchOutput implements SearchListener {
  readonly #redactor: Redactor;
  readonly #isQuiet: boolean;
  readonly #hasColour: boolean;
  readonly #announcements = new Announcements();
  /** The warnings and hints that the screen has shown. They are printed when it closes. */
  readonly #heldWarnings: string[] = [];
  #screen: SearchScreen | null = null;
  #progress: (() => SearchProgress) | null = null;
  #timer: NodeJS.Timeout | undefined;

  /** Quiet output has only warnings, because standard output is for programs. */
  constructor(colour: ColourChoice, isQuiet: boolean, redactor: Redactor) {
    this.#redactor = redactor;
    this.#isQuiet = isQuiet;
    this.#hasColour = wantsColour(colour);
  }

  /** Shows the live screen instead of lines, until `close`. */
  async open(options: Pick<SearchScreenOptions, 'title' | 'theme' | 'flags'>): Promise<void> {
    const { loadDashboard } = await import('../dashboard/load-dashboard.ts');
    this.#screen = (await loadDashboard()).openSearchScreen({
      ...options,
      input: process.stdin,
      output: process.stdout,
      progress: () => this.#progress?.() ?? null,
      onInterrupt: () => process.kill(process.pid, 'SIGINT'),
    });
  }

  watch(progress: () => Redacted<SearchProgress>): void {
    this.#progress = progress;
    this.#timer ??= setInterval(() => this.#log(this.#progress && progressLine(this.#progress())), logMs);
  }

  note(text: string, outcome?: Outcome): void {
    if (this.#screen === null) this.#log(text, outcome);
    else this.#screen.tell({ text: this.#redactor.text(text), isWarning: false });
  }

  found(finding: Finding): void {
    const line = this.#announcements.found(finding);
    // The screen lists the things to fix, of which a note is none.
    if (finding.isNote && line !== null) this.note(line);
    else this.#log(line, finding.outcome);
  }

  withdrawn(finding: Finding, reason: string): void {
    this.#log(this.#announcements.withdrawn(finding, reason));
  }

  warn(line: string): void {
    const text = this.#redactor.text(line);
    if (this.#screen === null) return void complain(text);
    this.#screen.tell({ text, isWarning: true });
    this.#heldWarnings.push(text);
  }

  /** Ends the screen and the progress. Notes can still follow, as lines. */
  close(): void {
    clearInterval(this.#timer);
    this.#screen?.close();
    this.#screen = null;
    for (const text of this.#heldWarnings.splice(0)) complain(text);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #log(text: string | null, outcome?: Outcome): void {
    if (text === null || this.#isQuiet || this.#screen !== null) return;
    const line = plainText(this.#redactor.text(text));
    process.stdout.write(
      this.#hasColour && outcome !== undefined ? `\x1b[${colours[outcome]}m${line}\x1b[m\n` : `${line}\n`,
    );
  }
}
