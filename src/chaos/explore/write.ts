/** Writes the scenarios that a search has found, and its report. The functions throw file system errors. */

import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import type { Redacted } from '../../base/redactor.ts';
import { shellWord } from '../../base/shell-word.ts';
import { folderName } from '../evidence/folder.ts';
import { junitXml } from '../evidence/junit.ts';
import { folderOf } from '../runner/run-options.ts';
import { writeDerivedScenario } from '../scenario-file.ts';
import type { Explanation } from './cause.ts';
import type { Failure } from './confirm.ts';
import { unwrittenFlags } from './lab.ts';
import type { Entry } from './queue.ts';
import { explorationHtml, explorationMarkdown } from './report.ts';
import { type Exploration, type Finding, findingOf, rateText, suitesOf } from './result.ts';
import { type Additions, type Subject, scenarioText } from './subject.ts';
import { stepsOf } from './trial.ts';

export function writeFinding(failure: Failure, explanation: Explanation, subject: Subject, out: string): Finding {
  const additions = { steps: stepsOf(failure.trial), seed: failure.ran.result.seed };
  const finding = { ...findingOf(failure, freeScenarioPath(out, failure.symptom.subject)), ...explanation };
  writeDerivedScenario(finding.file, scenarioText(subject, { ...additions, ...headingOf(finding, subject) }), subject);
  return finding;
}

/** Creates the folder. The path has the first number that is free, so no scenario of an earlier search is lost. */
export function freeScenarioPath(out: string, name: string): string {
  mkdirSync(out, { recursive: true });
  const fileOf = (number: number) => join(out, `${folderName(name.replaceAll(' ', '-'), number)}.yaml`);
  let number = 1;
  while (existsSync(fileOf(number))) number++;
  return fileOf(number);
}

export function headingOf(finding: Finding, subject: Subject): Pick<Additions, 'cwd' | 'comment'> {
  // Details and log lines may contain secrets, and this file is meant to be committed.
  const comment = [
    `${finding.title}.`,
    `Failed check: ${finding.check}`,
    ...(finding.hint === undefined ? [] : [`Hint: ${finding.hint}`]),
    `Failed runs: ${rateText(finding)}. Evidence: ${finding.evidence}`,
    `Run it again: clusterctl chaos run ${[finding.file, ...unwrittenFlags(subject)].map(shellWord).join(' ')}`,
  ];
  const cwd = relative(dirname(finding.file), folderOf(subject.scenario, subject.file)) || '.';
  return { cwd, comment };
}

export function writeReport(result: Redacted<Exploration>, entries: readonly Entry[], folder: string): void {
  const files = {
    'result.json': `${JSON.stringify(result, null, 2)}\n`,
    'junit.xml': junitXml(suitesOf(result)),
    'summary.md': explorationMarkdown(result),
    'report.html': explorationHtml(result, entries),
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
}
