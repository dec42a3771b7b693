/** Makes a long recording out of a short one. */
import { readFileSync } from 'node:fs';

/** The short recording must take less time and fewer terms. */
const [repetitionMs, repetitionTerms] = [60_000, 10];

/** Returns the text of a recording in which the run of `file` happens `count` times, each time later and in higher terms. */
export function longRecording(file: string, count: number): string {
  const [heading = '', ...lines] = readFileSync(file, 'utf8').trim().split('\n');
  const repetitions = Array.from({ length: count }, (_, repetition) => {
    const shift = (key: string, value: unknown): unknown => {
      if (typeof value !== 'number') return value;
      if (key === 'term') return value + repetition * repetitionTerms;
      return /^(?:at|atMs|injectedMs|startedMs)$/.test(key) ? value + repetition * repetitionMs : value;
    };
    return lines.map((line) => JSON.stringify(JSON.parse(line, shift)));
  });
  return `${[heading, ...repetitions.flat()].join('\n')}\n`;
}
