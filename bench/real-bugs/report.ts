/** Reads the folder that `chaos explore --report` has written. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { History } from '../../src/chaos/history/etcd/history.ts';
import type { ScenarioResult } from '../../src/chaos/result/result.ts';
import { readHistory } from '../../src/chaos/runner/expect/history-checks.ts';
import type { Exploration } from '../../src/chaos/search/result.ts';
import { symptomsOf } from '../../src/chaos/search/symptom.ts';
import type { Evidence } from './bugs.ts';
import type { Report, Sighting } from './score.ts';

export function readReport(folder: string): Report {
  const exploration: Exploration = JSON.parse(readFileSync(join(folder, 'result.json'), 'utf8'));
  const startMs = Date.parse(exploration.scenarios[0]?.startedAt ?? '');
  const sightings = readdirSync(folder)
    .filter((run) => existsSync(join(folder, run, 'result.json')))
    .flatMap((run) => sightingsIn(join(folder, run), exploration, startMs));
  return { exploration, sightings };
}

function sightingsIn(folder: string, { trials, findings }: Exploration, startMs: number): readonly Sighting[] {
  const result: ScenarioResult = JSON.parse(readFileSync(join(folder, 'result.json'), 'utf8'));
  const symptoms = symptomsOf(result);
  if (symptoms.length === 0) return [];
  // The report may have been moved since.
  const run = basename(folder);
  // Several trials may share a run.
  const suspects = [...findings, ...trials.filter(({ outcome }) => outcome !== 'passed')];
  const trial = suspects.find(({ evidence }) => basename(evidence ?? '') === run)?.faults ?? '';
  const seconds = (Date.parse(result.startedAt) + result.durationMs - startMs) / 1_000;
  const recorded = { trial, result, operations: operationsIn(folder), lines: linesIn(join(folder, 'logs')) };
  return symptoms.map((symptom) => ({ run, seconds, check: symptom.check, evidence: { ...recorded, symptom } }));
}

function operationsIn(folder: string): Evidence['operations'] {
  const file = join(folder, 'history.jsonl');
  if (!existsSync(file)) return [];
  const history = readHistory(file, file);
  if (!history.ok) throw new Error(history.error.join('\n'));
  return history.value instanceof History ? [] : history.value.operations.toSorted((a, b) => a.callMs - b.callMs);
}

function linesIn(folder: string): readonly string[] {
  const files = existsSync(folder) ? readdirSync(folder) : [];
  return files.flatMap((file) => readFileSync(join(folder, file), 'utf8').split('\n'));
}
