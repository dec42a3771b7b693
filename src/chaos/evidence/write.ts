/** Writes the result of a scenario into its folder: for CI systems, for the page of a job, and for people. */

import { existsSync, readdirSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readLines } from '../../base/files/lines.ts';
import type { Redacted } from '../../base/notices/redactor.ts';
import { withClusters } from '../../supervisor/observe/cluster-progress.ts';
import { runClock } from '../clock.ts';
import { type RecordedRun, readRecording } from '../recording/read.ts';
import { Replay } from '../recording/replay.ts';
import type { ScenarioResult } from '../result/result.ts';
import { electionsOf } from './elections.ts';
import { junitXml } from './junit.ts';
import { LoadMeter, type LoadSeries } from './load-series.ts';
import { type PagePlace, reportHtml } from './report.ts';
import { storyOf } from './story.ts';
import { summaryMarkdown } from './summary.ts';

/** The longest line of a history, as in `chaos check`. */
const lineBytesMax = 16 * 1024 * 1024;

/**
 * Writes `result.json`, `junit.xml`, `summary.md` and `report.html`. The folder exists, with `recording.jsonl` and `history.jsonl` if there
 * are any. Rejects with the error of the system if a file cannot be written.
 */
export async function writeEvidence(
  result: Redacted<ScenarioResult>,
  folder: string,
  place: PagePlace = {},
): Promise<void> {
  const run = readRun(join(folder, 'recording.jsonl'));
  const endMs = result.startMs + result.durationMs;
  const story = run === null ? null : storyOf(run.records, endMs);
  const elections = run === null ? [] : electionsOf(withClusters(new Replay(run).observationAt(endMs, true)));
  const load = readLoad(join(folder, 'history.jsonl'), runClock(result.startMs));
  const files = {
    'result.json': `${JSON.stringify(result, null, 2)}\n`,
    'junit.xml': junitXml([result]),
    'summary.md': summaryMarkdown(result, story),
  };
  await Promise.all(Object.entries(files).map(([name, text]) => writeFile(join(folder, name), text)));
  const others = readdirSync(folder).filter((name) => name !== 'report.html' && !name.startsWith('.'));
  const report = reportHtml({ result, story, elections, load, files: others.sort(), ...place });
  await writeFile(join(folder, 'report.html'), report);
}

/** Returns null if there is no recording that could be read. Reports then do without it. */
function readRun(file: string): RecordedRun | null {
  const run = existsSync(file) ? readRecording(file) : null;
  return run?.ok === true ? run.value : null;
}

/** Returns null if there is no history, or none with requests. `toRun` puts its times on the clock of the run. */
function readLoad(file: string, toRun: (ms: number) => number): LoadSeries | null {
  if (!existsSync(file)) return null;
  const meter = new LoadMeter();
  readLines(file, lineBytesMax, (line) => {
    meter.push(line);
    return true;
  });
  const series = meter.series();
  if (series === null) return null;
  return { ...series, buckets: series.buckets.map((bucket) => ({ ...bucket, fromMs: toRun(bucket.fromMs) })) };
}
