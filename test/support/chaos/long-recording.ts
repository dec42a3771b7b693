/** Makes a long recording out of a short one of a real cluster, which has three elections. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const file = join(import.meta.dirname, '../../testdata/recording/version-1.jsonl');
/** Both exceed what the short recording takes. */
const [repetitionMs, repetitionTerms] = [60_000, 10];

/** Returns the text of a recording in which the same run happens `count` times, each time later and in higher terms. */
export function longRecording(count: number): string {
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
