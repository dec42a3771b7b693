/** The findings of a search as text: for the terminal, and for the page of a job. Pure. `page.ts` has the HTML. */

import { qualifierLine } from '../../base/notices/qualifier.ts';
import { counted, firstOf } from '../../base/text/english.ts';
import { plainText } from '../../base/text/plain-text.ts';
import { excerptLines, outputTitle, rerunPlace } from '../evidence/causes.ts';
import { warningsClause } from '../evidence/headline.ts';
import { drawingLines, raceLines } from '../result/race.ts';
import type { Question } from '../result/write-comparison.ts';
import { comparisonLines, questionLines } from '../result/write-comparison.ts';
import { answersFlags, answersLine } from '../scenario/answers.ts';
import { commitLines } from './call-trials.ts';
import { databaseLines } from './database-table.ts';
import { type Item, itemsOf, itemsText, itemTitle, leadingFinding } from './items.ts';
import {
  type Exploration,
  type Finding,
  type Fix,
  rateText,
  runCommand,
  trialMarks,
  warningsAndHints,
} from './result.ts';
import { notChecked } from './summary.ts';
import { totalsLines } from './totals.ts';

const otherTrialsMax = 5;
/** How many triggers and exceptions of an item the terminal shows. */
const examplesMax = 2;

/** Returns the writes, the response, the story, the new log lines and the hint of a finding. */
export function causeLines({
  detail,
  response,
  story,
  log = [],
  hint,
  holders,
  calls,
  writes = calls?.writes,
  accept,
  race,
}: Finding): readonly string[] {
  return [
    ...(race === undefined ? [] : raceLines(race)),
    ...mayRepeatLines(race),
    ...(writes === undefined ? [] : comparisonLines(writes)),
    ...(accept === undefined || writes?.isOwnData ? [] : [`if that is intended: ${accept}`]),
    ...(response === undefined || detail.endsWith(`: ${response}`) ? [] : [`response: ${response}`]),
    ...(story === undefined ? [] : [...story.operations, ...story.observed]),
    ...excerptLines(log),
    ...(story?.others ?? []),
    ...(holders === undefined ? [] : [holders]),
    ...hintLines(hint),
  ];
}

function mayRepeatLines(race: Finding['race']): readonly string[] {
  return race?.mayRepeat ? [`if both may succeed: ${answersFlags({ mayRepeat: race.mayRepeat })}`] : [];
}

function hintLines(hint: string | undefined): readonly string[] {
  return hint?.split('\n').map((line, at) => `${at === 0 ? 'hint:' : '     '} ${line}`) ?? [];
}

/** The text is indented as code, in which nothing that a program has printed can become markup. */
export function explorationMarkdown(result: Exploration): string {
  const { project, outcome, learned, summary, findings, notes = [] } = result;
  const linesOf = (finding: Finding) => [
    findingLine(finding),
    ...detailLines(finding),
    ...otherTrialsLines(finding),
    `  run it again${rerunPlace(result)}:`,
    `  ${runCommand([finding], result)}`,
  ];
  const items = itemsOf(findings);
  const text = plainText(
    [
      `${project}: ${learned}`,
      ...listLines(items, false),
      ...databaseLines(result),
      ...[...findings, ...notes].flatMap(linesOf),
      ...commitLines(result),
      ...(result.questions ?? []).map((question) => questionText(question)),
      ...warningsAndHints(result).map(qualifierLine),
      ...totalsLines(result),
      ...baselineLines(result),
      summary,
      `search again${rerunPlace(result)}:`,
      result.command,
    ].join('\n'),
  );
  return `### chaos explore: ${outcome}${warningsClause(result.qualifiers)}\n\n${text.replace(/^/gm, '    ')}\n`;
}

/**
 * If the run without faults has not passed, and no finding explains why: returns the exception of each process, or else
 * its last lines.
 */
export function baselineLines({ scenarios: [baseline], findings, exceptions = [] }: Exploration): readonly string[] {
  if (findings.length > 0) return [];
  return (baseline?.output ?? []).flatMap((log) => {
    const exception = exceptions.find(({ name }) => name === log.name);
    const title = exception === undefined ? outputTitle(log) : `The last exception of ${log.name}`;
    return [`${title}:`, ...(exception ?? log).lines.map((line) => `    ${line}`)];
  });
}

/** Lists the inconclusive trials, except the trials that the summary counts or the closing lines name. */
export function inconclusiveLines({ trials, findings }: Pick<Exploration, 'trials' | 'findings'>): readonly string[] {
  const unconfirmed = findings.flatMap(({ outcome, file }) => (outcome === 'inconclusive' ? file : []));
  return trials.flatMap(({ outcome, faults, detail, finding }) =>
    outcome === 'inconclusive' && detail !== notChecked && !unconfirmed.includes(finding ?? '')
      ? `? ${faults}: ${detail}`
      : [],
  );
}

export interface ClosingOptions {
  /** Writes the answers to a question, as flags or as a line of the file. */
  readonly format?: typeof answersLine;
  /** A folder that has the scenarios of the failed findings, and no other. */
  readonly foundFolder?: string | undefined;
}

/** Returns the last lines of a search: what to fix, the table, what is open, and what to do next. */
export function closingLines(
  result: Pick<
    Exploration,
    'actions' | 'trials' | 'findings' | 'notes' | 'questions' | 'databases' | 'flags' | 'folder'
  >,
  { format = answersLine, foundFolder }: ClosingOptions = {},
): readonly string[] {
  const { findings, notes = [], questions = [] } = result;
  const next = (outcome: Finding['outcome'], advice: string, folder?: string): readonly string[] => {
    const some = findings.filter((finding) => finding.outcome === outcome);
    const command = runCommand(folder !== undefined && some.length > 1 ? [{ file: folder }] : some, result);
    return some.length === 0 ? [] : [`next: ${advice}: ${command}`, `  in ${result.folder}`];
  };
  return [
    ...commitLines(result),
    ...(findings.length === 0 ? [] : ['', ...listLines(itemsOf(findings), true), '']),
    ...databaseLines(result),
    ...notes.flatMap((note) => [`note: ${note.title}  ${note.file}`, ...detailLines(note)]),
    ...questions.map((question) => questionText(question, format)),
    ...next('failed', 'fix the application until this passes', foundFolder),
    ...next('inconclusive', 'see whether this fails again'),
    ...(questions.length === 0 ? [] : ['next: search again with one of the two answers to each question']),
  ];
}

/** Returns all that is known about an item, with the details and the evidence of each of its findings. */
export function itemDetails(item: Item, result: Pick<Exploration, 'flags'>): readonly string[] {
  const { fix } = item.findings[0];
  return [
    ...(fix === undefined ? [] : [...fixLines(item, fix), '']),
    ...item.findings.flatMap((finding) => [
      findingLine(finding),
      ...detailLines(finding),
      ...otherTrialsLines(finding),
      `  run it again: ${runCommand([finding], result)}`,
      ...(finding.evidence === null ? [] : [`  evidence: ${finding.evidence}`]),
      '',
    ]),
  ];
}

/** With `hasDetails`, an item without a fix has the details of its finding. */
function listLines(items: readonly Item[], hasDetails: boolean): readonly string[] {
  const lines = items.flatMap((item) => {
    const [first, ...others] = item.findings;
    const files = `${leadingFinding(item).file}${others.length === 0 ? '' : ` and ${others.length} more`}`;
    const rate = first.outcome === 'failed' || first.runs > 1 ? `  ${rateText(leadingFinding(item))}` : '';
    const brief = first.holders === undefined ? [] : [`  ${first.holders}`];
    const body =
      first.fix === undefined
        ? [...(hasDetails ? detailLines(first) : brief), ...otherTrialsLines(first)]
        : fixLines(item, first.fix).map((line) => `  ${line}`);
    return [`${item.number}. ${itemTitle(item)}${rate}  ${files}`, ...body.map((line) => ` ${line}`)];
  });
  return items.length === 0 ? [] : [`${itemsText(items)}${items.length > 1 ? ', the worst first' : ''}:`, ...lines];
}

function fixLines(item: Item, { shared, harm, remedy, manual }: Fix): readonly string[] {
  const { title, triggers } = item;
  const [{ severity, accept, writes, race, hint }] = item.findings;
  const unnamed = triggers.filter((trigger) => !title.endsWith(trigger));
  const examples = [...unnamed, ...triggers.filter((trigger) => !unnamed.includes(trigger))].slice(0, examplesMax);
  const named = [...examples, ...(triggers.length > examplesMax ? [`and ${triggers.length - examplesMax} more`] : [])];
  return [
    harm,
    ...evidenceLines({ ...item, exceptions: item.exceptions.slice(0, examplesMax) }),
    ...(unnamed.length === 0 ? [] : [`${counted(triggers.length, 'trigger')}: ${named.join('; ')}`]),
    `fix: ${remedy}`,
    // The hint of a shared fix is about one of its triggers, and stands with that finding in the report.
    ...(shared === undefined ? hintLines(hint) : []),
    ...(severity === 'wrong-data' && accept !== undefined && !writes?.isOwnData
      ? [`if that is intended: ${accept}`]
      : []),
    ...mayRepeatLines(race),
    ...(manual === undefined ? [] : [`see ${manual}`]),
  ];
}

/** Returns the exceptions of an item, or else what its check has seen. The harm has the wrong writes. */
export function evidenceLines({ exceptions, findings: [{ detail, writes, race }] }: Item): readonly string[] {
  if (race !== undefined) return drawingLines(race);
  return exceptions.length > 0 || writes !== undefined ? excerptLines(exceptions) : [detail];
}

export function questionText(question: Question, format = answersLine): string {
  return `? ${questionLines(question, format).join('\n  ')}`;
}

/** The table of an action's calls has the trials of a finding at a call. */
export function namedTrials({ calls, otherTrials = [] }: Finding): readonly string[] {
  return calls === undefined ? otherTrials : [];
}

function otherTrialsLines(finding: Finding): readonly string[] {
  const quoted = namedTrials(finding).map((faults) => `"${faults}"`);
  return quoted.length === 0 ? [] : [`  also seen with ${firstOf(quoted, otherTrialsMax)}`];
}

function findingLine(finding: Finding): string {
  const mark = finding.isNote ? 'note:' : trialMarks[finding.outcome];
  return `${mark} ${finding.title}  ${rateText(finding)}  ${finding.isKnown ? 'known: ' : ''}${finding.file}`;
}

/** Returns the indented lines below the title of a finding. */
function detailLines(finding: Finding): readonly string[] {
  return [...((finding.writes ?? finding.race) === undefined ? [finding.detail] : []), ...causeLines(finding)].map(
    (line) => `  ${line}`,
  );
}
