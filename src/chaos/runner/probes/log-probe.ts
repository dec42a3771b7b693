/** Looks for a line that processes must never print. */
import { visibleText } from '../../../supervisor/output/line-format.ts';
import { LinePattern } from '../../../supervisor/output/line-pattern.ts';
import { clockText } from '../../evidence/time-scale.ts';
import { moment, type Span } from '../../result/result.ts';
import { isInstanceOf, type LogProbe } from '../../scenario/scenario.ts';
import { shortLine, textLines } from '../logs/log-tail.ts';
import type { ProbeReport } from './polled-probe.ts';
import { addSpan } from './probe-tally.ts';

export class LogWatch {
  readonly #probe: LogProbe;
  readonly #startMs: number;
  readonly #bad: Span[] = [];
  readonly #pattern: LinePattern;
  /** Why a line could not be judged. Null if all could. */
  #undecided: string | null = null;
  #lines = 0;
  #matches = 0;
  #first: { readonly process: string; readonly line: string; readonly atMs: number } | null = null;

  constructor(probe: LogProbe, startMs: number) {
    this.#probe = probe;
    this.#pattern = new LinePattern(probe.pattern);
    this.#startMs = startMs;
  }

  /** The process that printed such a line first, or null. */
  get culprit(): string | null {
    return this.#first?.process ?? null;
  }

  reads(process: string): boolean {
    return this.#probe.process === null || isInstanceOf(process, this.#probe.process);
  }

  /** Reads a block of whole lines. */
  onOutput(process: string, text: string, atMs: number): void {
    if (!this.reads(process)) return;
    const lines = textLines(text);
    const found = this.#pattern.testAll(lines);
    // `textLines` keeps overwritten text, but leaves parts of some colours and hyperlinks.
    const visible = text.includes('\x1b') ? text.split(/\r?\n/, lines.length).map(visibleText) : [];
    const foundVisible = this.#pattern.testAll(visible);
    const matching = lines
      .map((line, at) => (foundVisible[at] === 'match' ? visible[at] : found[at] === 'match' ? line : undefined))
      .filter((line) => line !== undefined);
    const hard = lines[found.indexOf('undecided')] ?? visible[foundVisible.indexOf('undecided')];
    if (hard !== undefined) this.#undecided ??= `in the output of ${process}, ${this.#pattern.tooSlowOn(hard)}`;
    this.#lines += lines.length;
    this.#matches += matching.length;
    const [line] = matching;
    if (line === undefined) return;
    this.#first ??= { process, line: shortLine(line), atMs };
    addSpan(this.#bad, moment(atMs));
  }

  /** `started` are the processes that have run. `stopMs` is when their shutdown began. */
  report(started: readonly string[], endMs: number, stopMs = endMs): ProbeReport {
    const { name, pattern } = this.#probe;
    const result = { name, fromMs: this.#startMs, toMs: endMs, bad: this.#bad };
    if (this.#first === null && this.#undecided !== null)
      return { result, verdict: { outcome: 'inconclusive', code: 'undecided', detail: this.#undecided } };
    if (this.#first === null)
      return {
        result,
        verdict: {
          outcome: 'passed',
          detail: `none of ${this.#lines} lines matches /${pattern.source}/`,
          coverage: [
            {
              what: 'running processes',
              phase: 'run',
              required: 1,
              seen: started.filter((process) => this.reads(process)).length,
              advice: 'start the process that `in` names',
            },
          ],
        },
      };
    const { process, line, atMs } = this.#first;
    const more = this.#matches === 1 ? '' : ` (the first of ${this.#matches} such lines)`;
    // Such a line may have waited in a buffer since any time.
    if (atMs > stopMs)
      return {
        result,
        verdict: {
          outcome: 'failed',
          code: 'forbidden-line',
          line,
          detail: `${process} printed during shutdown${more}: ${line}`,
        },
      };
    const detail = `${process} printed at ${clockText(atMs - this.#startMs)}${more}: ${line}`;
    return { result, verdict: { outcome: 'failed', code: 'forbidden-line', line, detail, when: moment(atMs) } };
  }
}
