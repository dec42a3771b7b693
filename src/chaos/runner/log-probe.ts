/** Looks for a line that processes must never print. */
import type { Span } from '../evidence/result.ts';
import { clockText } from '../evidence/time-scale.ts';
import { isInstanceOf, type LogProbe } from '../scenario/scenario.ts';
import { shortLine, textLines } from './log-tail.ts';
import type { ProbeReport } from './polled-probe.ts';
import { addSpan } from './probe-tally.ts';

export class LogWatch {
  readonly #probe: LogProbe;
  readonly #startMs: number;
  readonly #bad: Span[] = [];
  #lines = 0;
  #matches = 0;
  #first: { readonly process: string; readonly line: string; readonly atMs: number } | null = null;

  constructor(probe: LogProbe, startMs: number) {
    this.#probe = probe;
    this.#startMs = startMs;
  }

  /** The process that printed such a line first, or null. */
  get culprit(): string | null {
    return this.#first?.process ?? null;
  }

  /** Reads a block of whole lines. */
  hear(process: string, text: string, atMs: number): void {
    if (this.#probe.process !== null && !isInstanceOf(process, this.#probe.process)) return;
    const lines = textLines(text);
    const matching = lines.filter((line) => this.#probe.pattern.test(line));
    this.#lines += lines.length;
    this.#matches += matching.length;
    const [line] = matching;
    if (line === undefined) return;
    this.#first ??= { process, line: shortLine(line), atMs };
    addSpan(this.#bad, { fromMs: atMs, toMs: atMs });
  }

  report(endMs: number): ProbeReport {
    const { name, pattern } = this.#probe;
    const result = { name, fromMs: this.#startMs, toMs: endMs, bad: this.#bad };
    if (this.#first === null)
      return {
        result,
        verdict: { outcome: 'passed', detail: `none of ${this.#lines} lines matches /${pattern.source}/` },
      };
    const { process, line, atMs } = this.#first;
    const more = this.#matches === 1 ? '' : ` (the first of ${this.#matches} such lines)`;
    const detail = `${process} printed at ${clockText(atMs - this.#startMs)}${more}: ${line}`;
    return { result, verdict: { outcome: 'failed', detail } };
  }
}
