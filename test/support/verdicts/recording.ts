/** The writes of one real search, as they are stored. Numbers stand for digests and commits. */

import { readFileSync, writeFileSync } from 'node:fs';
import { gunzipSync, gzipSync } from 'node:zlib';
import type { ExecutionRecord } from '../../../src/chaos/atomic/journal.ts';
import type { ComparedExecution } from '../../../src/chaos/atomic/model.ts';
import { matchedRows } from '../../../src/chaos/atomic/writes.ts';
import type { AtomicInput } from '../../../src/chaos/runner/actions/atomic-check.ts';

export interface RecordedRun extends ComparedExecution {
  /** The number that labels refer to. It is unique in the recording. */
  readonly id: number;
  readonly fault: string;
}

export interface RecordedStack extends Omit<AtomicInput, 'executions'> {
  readonly runs: readonly RecordedRun[];
}

export function writeRecording(file: string, stacks: readonly RecordedStack[]): void {
  const numbers = new Map<unknown, string>();
  const text = JSON.stringify(stacks, (name, value: unknown) => {
    if (!['key', 'value', 'insertedRow', 'statement', 'commit'].includes(name) || value === undefined)
      return name === 'columnValues' ? undefined : value;
    if (!numbers.has(value)) numbers.set(value, String(numbers.size));
    return numbers.get(value);
  });
  writeFileSync(file, gzipSync(text, { level: 9 }));
}

export function readRecording(file: string): readonly RecordedStack[] {
  const commits = new Map<unknown, unknown[]>();
  function revive(this: unknown, name: string, value: unknown): unknown {
    if (name !== 'commit') return value;
    const commit = commits.get(value) ?? [];
    commit.push(this);
    commits.set(value, commit);
    return commit;
  }
  return JSON.parse(gunzipSync(readFileSync(file)).toString(), revive) as RecordedStack[]; // writeRecording has written it
}

/** Lists the kinds of writes of which a run has another number than any run without faults. It uses no rule of the judge. */
export function rawDifferences(
  { faultless }: Pick<RecordedStack, 'faultless'>,
  run: ExecutionRecord,
): readonly string[] {
  const all = [...faultless, run].flatMap(({ writes }) => writes);
  return [...Map.groupBy(all, ({ kind }) => kind).keys()].flatMap((kind) => {
    const countIn = ({ writes }: ExecutionRecord): number => matchedRows(writes, kind);
    const usual = [...new Set(faultless.map(countIn))];
    return usual.includes(countIn(run)) ? [] : `${kind.trim()}: ${countIn(run)} instead of ${usual.join(' or ')}`;
  });
}
