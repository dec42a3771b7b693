/** Writes the scenarios that a search has found, and its report. The functions throw file system errors. */

import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import type { Redacted, Redactor } from '../../base/notices/redactor.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { tryOr } from '../../base/try-or.ts';
import { pathWithin } from '../evidence/causes.ts';
import { folderName } from '../evidence/folder.ts';
import { junitXml } from '../evidence/junit.ts';
import { comparisonLines } from '../result/write-comparison.ts';
import { folderOf } from '../runner/options/run-options.ts';
import { answersFlags } from '../scenario/answers.ts';
import { rerunHeading } from '../scenario/search-heading.ts';
import { writeDerivedScenario } from '../scenario-file.ts';
import { explain } from './cause.ts';
import { runsWanted } from './confirm.ts';
import { findingOf } from './finding.ts';
import { copyFound, isInEvidence } from './found-copies.ts';
import type { Ran } from './lab.ts';
import { readManualSections } from './manual-section.ts';
import { explorationHtml } from './page.ts';
import type { Failure, Phase } from './phase.ts';
import { unwrittenFlags } from './process-lab.ts';
import { explorationMarkdown } from './report.ts';
import { type Exploration, type Finding, rateText, suitesOf } from './result.ts';
import { causeLine, checkLine, findingScript } from './saved-findings.ts';
import { type Additions, type Subject, scenarioText } from './subject.ts';

interface FindingOptions {
  readonly subject: Subject;
  readonly redactor: Redactor;
  /** The folder for the scenarios that are found. */
  readonly out: string;
  /** The folder of the search's evidence. */
  readonly folder: string;
  /** Where the manual is. */
  readonly manualFolder: string;
  /** The run without faults. */
  readonly baseline: Ran;
  /** The scenario that an earlier search has written for this failure. No other scenario is written then. */
  readonly knownFile: string | undefined;
  /** The last form of this finding, whose scenario is replaced. */
  readonly previous: Finding | undefined;
}

export function writeFinding(
  failure: Failure,
  phase: Phase,
  { subject, redactor, out, folder, manualFolder, baseline, knownFile: sameFile, previous }: FindingOptions,
): Redacted<Finding> {
  const knownFile = sameFile ?? (previous?.isKnown ? previous.file : undefined);
  const { writes } = failure.symptom;
  const plain = findingOf(failure, phase, (name) => knownFile ?? previous?.file ?? freeScenarioPath(out, name));
  const { fix } = plain;
  const finding = redactor.redact({
    ...plain,
    ...(fix?.manual !== undefined && { fix: { ...fix, manual: join(manualFolder, fix.manual) } }),
    ...(knownFile !== undefined && { isKnown: true as const }),
    ...explain(failure, baseline, fix?.processes),
    ...(subject.isFromFlags && writes && { accept: answersFlags(writes.answers) }),
  });
  if (knownFile !== undefined) {
    if (previous !== undefined) removeScenario(previous);
    return finding;
  }

  const additions = {
    ...findingScript(failure, phase),
    seed: failure.ran.result.seed,
    rounds: roundsFor(failure, phase),
    ...headingOf(finding, subject, causeLine(failure, phase), isInEvidence(out, folder)),
  };
  // A full disk or a kill must not destroy the last form.
  const file = previous === undefined ? finding.file : `${finding.file}.${process.pid}.new`;
  writeDerivedScenario(file, scenarioText(subject, additions), subject);
  if (previous !== undefined) renameSync(file, finding.file);
  return finding;
}

/** Leaves the scenario of an earlier search alone. */
export function removeScenario({ file, isKnown }: Finding): void {
  if (!isKnown) rmSync(file, { force: true });
}

/**
 * Returns how often a scenario that fails only sometimes must pass, so that luck explains the passes in under 5% of the
 * cases. A missing repetition counts as passed, so a failure that was seen once gets 8 rounds. A marginal failure
 * counts as having passed at least once, because its repetitions ran beside other trials and a replay runs alone.
 * A failure that was not repeated because another has confirmed it counts as being as reliable.
 */
export function roundsFor(failure: Failure, { shrinking }: Phase): number | undefined {
  const runs = Math.max(failure.runs, runsWanted);
  const failures = failure.confirmedBy === undefined ? failure.failures : runs;
  const rate = Math.min(failures, shrinking.isMarginal?.(failure) ? runs - 1 : runs) / runs;
  return rate < 1 ? Math.ceil(Math.log(0.05) / Math.log(1 - rate)) : undefined;
}

/** Creates the folder. The path has the first number that is free, so no scenario of an earlier search is lost. */
function freeScenarioPath(out: string, name: string): string {
  mkdirSync(out, { recursive: true });
  const fileOf = (number: number) => join(out, `${folderName(name.replaceAll(' ', '-'), number)}.yaml`);
  let number = 1;
  while (existsSync(fileOf(number))) number++;
  return fileOf(number);
}

/** Returns `out` if it has the scenarios of these findings and nothing else to run, so that its name can stand for them. */
export function folderOfOnly(findings: readonly Finding[], out: string): string | undefined {
  const names = tryOr(() => readdirSync(out), []).filter((name) => !name.startsWith('.'));
  const files = findings.map(({ file }) => file);
  return names.length === files.length && names.every((name) => files.includes(join(out, name))) ? out : undefined;
}

function headingOf(
  finding: Redacted<Finding>,
  subject: Subject,
  cause: string,
  isPortable: boolean,
): Pick<Additions, 'cwd' | 'isPortable' | 'comment'> {
  // Details and log lines may contain secrets, and this file is meant to be committed.
  const comment = [
    `${finding.title}.`,
    checkLine(finding),
    ...(finding.writes === undefined ? [] : comparisonLines(finding.writes)),
    ...(finding.writes?.preliminary.length
      ? [`mayRemain has ${finding.writes.preliminary.join(', ')}, because this scenario tests only the later commits.`]
      : []),
    ...(finding.hint === undefined ? [] : [`Hint: ${finding.hint}`]),
    `Failed runs: ${rateText(finding)}. Evidence: ${finding.evidence}`,
    cause,
    `${rerunHeading}${[finding.file, ...unwrittenFlags(subject)].map(shellWord).join(' ')}`,
  ];
  const cwd = relative(isPortable ? '' : dirname(finding.file), folderOf(subject.scenario, subject.file)) || '.';
  return { cwd, isPortable, comment };
}

/**
 * `out` is the folder of the found scenarios. If the evidence is in the project, the pages name its copies of those, and
 * so does the returned result. Any other path of the evidence would be wrong on another machine.
 */
export function writeReport(
  result: Redacted<Exploration>,
  folder: string,
  out: string,
  manualFolder: string,
): Exploration {
  const all = [...result.findings, ...(result.notes ?? [])];
  const evidencePath = pathWithin(result.folder, folder);
  const copies = copyFound(all, out, evidencePath ?? folder);
  const shown = evidencePath === null ? result : withCopies(result, copies);
  const sections = readManualSections(
    all.flatMap(({ fix }) => fix?.manual ?? []),
    manualFolder,
  );
  const files = {
    'result.json': `${JSON.stringify(result, null, 2)}\n`,
    'junit.xml': junitXml(suitesOf(shown)),
    'summary.md': explorationMarkdown(shown),
    'report.html': explorationHtml({ ...shown, evidencePath, sections }),
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return shown;
}

function withCopies(result: Exploration, copies: ReadonlyMap<string, string>): Exploration {
  const copied = <T extends { readonly file: string }>(item: T): T => ({
    ...item,
    file: copies.get(item.file) ?? item.file,
  });
  const named = <T extends { readonly finding: string | null }>(item: T): T => ({
    ...item,
    finding: copies.get(item.finding ?? '') ?? item.finding,
  });
  const { findings, notes, scenarios, trials, databases } = result;
  return {
    ...result,
    findings: findings.map(copied),
    scenarios: scenarios.map(copied),
    trials: trials.map(named),
    ...(notes && { notes: notes.map(copied) }),
    ...(databases && { databases: databases.map((row) => ({ ...row, cells: row.cells.map(named) })) }),
  };
}
