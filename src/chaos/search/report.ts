/** The report of a search: one HTML page that begins with the findings, and a summary for the page of a job. Pure. */

import { basename } from 'node:path';
import { counted, firstOf } from '../../base/english.ts';
import { groupBy } from '../../base/group-by.ts';
import { plainText } from '../../base/plain-text.ts';
import { qualifierLine, textsOf } from '../../base/qualifier.ts';
import { platformText } from '../../base/system/platform.ts';
import { callDiagram } from '../evidence/call-diagram.ts';
import { excerptLines, outputTitle, rerunPlace } from '../evidence/causes.ts';
import { warningsClause } from '../evidence/headline.ts';
import { type Content, html, type Markup, trusted, withCode } from '../evidence/markup.ts';
import { reportStyle } from '../evidence/report-style.ts';
import { raceLines } from '../result/race.ts';
import type { Question } from '../result/write-comparison.ts';
import { comparisonLines, questionLines } from '../result/write-comparison.ts';
import { answersFlags, answersLine } from '../scenario/answers.ts';
import { actionPhrase } from '../scenario/from-commands.ts';
import { callGrid, commitLines } from './call-trials.ts';
import { databaseLines, databaseTable } from './database-table.ts';
import {
  type Exploration,
  type Finding,
  rateText,
  runCommand,
  type TrialResult,
  trialMarks,
  warningsAndHints,
} from './result.ts';
import { notChecked } from './summary.ts';
import { countsLine, totalsLines } from './totals.ts';

const meanings = {
  passed: 'survived',
  failed: 'failed',
  inconclusive: 'inconclusive',
  'not-tried': 'not tried',
} as const;
const otherTrialsMax = 5;
const legend = html`<p class="note">✓ survived · ✗ failed · ? inconclusive · – not tried</p>`;

const style = `
.not-tried{color:var(--soft)}
.databases caption{text-align:left;font-weight:600;padding:1rem 0 .25rem}.databases td{white-space:normal}.databases a{color:inherit}
.finding{margin:1.25rem 0;padding-left:1rem;border-left:3px solid var(--bad)}.finding h3{margin-top:0}
.grid a{display:block;text-decoration:none}:target{outline:2px solid var(--lead)}
.grid td,.grid th+th{text-align:center}.grid tbody th{font-weight:400}.grid .failed{background:var(--gap)}
`;

/** The page links to the evidence of runs, whose folders are beside the page. */
export function explorationHtml(result: Exploration): string {
  const { project, outcome, seed, learned, summary, findings, trials } = result;
  const qualifiers = warningsAndHints(result);
  const platform = result.platform ?? result.scenarios[0]?.platform;
  const totals = totalsLines(result);
  const output = baselineLines(result);
  const commits = commitLines(result);
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width,initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>${project}: ${outcome}</title>
<style>${trusted(reportStyle + style)}</style>
</head>
<body>
<header>
<h1>${project}</h1>
<p class="verdict"><span class="${outcome}">${outcome}</span>${findings.length === 0 ? null : ` · ${counted(findings.length, 'finding')}`}${warningsClause(qualifiers)}</p>
</header>
<main>
${databaseTable(result)}
${findings.length === 0 ? null : findings.map((finding, at) => findingSection(finding, at, result))}
${commits.length === 0 ? null : html`<pre>${commits.join('\n')}</pre>`}
<h2>The search</h2>
<p>${withCode(summary)}</p>
<pre class="command">${result.command}</pre>
<p class="note">This repeats the search${rerunPlace(result)}.</p>
<p class="facts">${learned} · seed ${seed}${platform === undefined ? null : ` · ${platformText(platform)}`}</p>
${output.length === 0 ? null : html`<h2>The run without faults</h2><pre>${output.join('\n')}</pre>`}
${result.questions === undefined ? null : html`<h2>Open questions</h2>${result.questions.map((question) => html`<pre>${questionText(question)}</pre>`)}`}
${result.notes === undefined ? null : html`<h2>Notes</h2>${result.notes.map((note, at) => findingSection(note, findings.length + at, result))}`}
${qualifiers.length === 0 ? null : html`<h2>Warnings and hints</h2>${qualifiers.map((item) => html`<pre>${withCode(qualifierLine(item))}</pre>`)}`}
${result.actions?.map((sequence) => html`<h2>The calls of ${actionPhrase(sequence.action)}</h2>${callDiagram(sequence)}${callGrid(sequence, trials)}${legend}`) ?? null}
${trialsSection(trials)}
${totals.length === 0 ? null : html`<h2>Checks</h2><pre>${totals.join('\n')}</pre>`}
${result.timeSpent === undefined ? null : html`<h2>Where the time went</h2><pre>${result.timeSpent.map(({ activity, ms }) => `${(ms / 1_000).toFixed(1).padStart(7)} s  ${activity}\n`)}</pre>`}
</main>
</body>
</html>
`.text;
}

/** Has a row for each trial that has run, and one line for each kind of fault that was not tried. */
function trialsSection(all: readonly TrialResult[]): Markup | null {
  const numbered = all.map((trial, at) => ({ trial, at }));
  const tried = numbered.filter(({ trial }) => trial.outcome !== 'not-tried');
  const untried = groupBy(
    numbered.filter(({ trial }) => trial.outcome === 'not-tried'),
    ({ trial }) => (trial.phase === 'single' ? (trial.faults.split(' ')[0] ?? '') : trial.phase),
  );
  const table = (some: typeof numbered): Markup =>
    html`<table><thead><tr><th>Outcome</th><th>Faults</th></tr></thead><tbody>${some.map(({ trial, at }) => trialRow(trial, at))}</tbody></table>`;
  if (all.length === 0) return null;
  return html`<h2>Trials</h2>
${tried.length === 0 ? null : table(tried)}
${[...untried].map(([kind, some]) => html`<details><summary>not tried: ${counted(some.length, 'trial')} of <code>${kind}</code></summary>${table(some)}</details>\n`)}`;
}

function findingSection(finding: Finding, at: number, result: Exploration): Markup {
  const { title, detail, faults, file, evidence } = finding;
  const alike = namedTrials(finding);
  const cause = causeLines(finding);
  const whole = [...(finding.diagram ?? []), ...(finding.disk ?? [])];
  return html`<section class="finding"><h3 id="finding-${at}">${title}</h3>
${(finding.writes ?? finding.race) === undefined ? html`<p>${withCode(detail)}</p>` : null}
<pre class="command">${runCommand([finding], result)}</pre>
<p class="note">This repeats it${rerunPlace(result)}.${textsOf(result.qualifiers, 'incomplete-scenario').map((text) => ` But ${text}.`)}</p>
${cause.length === 0 ? null : html`<pre>${cause.join('\n')}</pre>`}
${whole.length === 0 ? null : html`<details><summary>All operations and file calls</summary><pre>${whole.join('\n')}</pre></details>`}
${finding.calls === undefined ? null : callDiagram(finding.calls)}
<p class="note"><code>${faults}</code> · failed runs: ${rateText(finding)} · <a href="found/${encodeURIComponent(basename(file))}">scenario</a> · ${linked(evidence, 'evidence')}</p>
${alike.length === 0 ? null : html`<p class="note">Also seen with: ${alike.join('; ')}</p>`}</section>`;
}

/** Returns the writes, the response, the story, the new log lines and the hint of a finding. */
function causeLines({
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
    ...(race?.mayRepeat ? [`if both may succeed: ${answersFlags({ mayRepeat: race.mayRepeat })}`] : []),
    ...(writes === undefined ? [] : comparisonLines(writes)),
    ...(accept === undefined || writes?.isOwnData ? [] : [`if that is intended: ${accept}`]),
    ...(response === undefined || detail.endsWith(`: ${response}`) ? [] : [`response: ${response}`]),
    ...(story === undefined ? [] : [...story.operations, ...story.observed]),
    ...excerptLines(log),
    ...(story?.others ?? []),
    ...(holders === undefined ? [] : [holders]),
    ...(hint === undefined ? [] : hint.split('\n').map((line, at) => `${at === 0 ? 'hint:' : '     '} ${line}`)),
  ];
}

/** A trial that a sweep has survived has no page of its own, so its row is all there is. */
function trialRow({ outcome, faults, description, detail, evidence, checks }: TrialResult, at: number): Markup {
  const own = outcome === 'passed' && basename(evidence ?? '').startsWith('sweep-') ? null : evidence;
  const notes = [description, detail || checks.map(countsLine).join(', ')].filter((text) => text !== '');
  return html`<tr id="trial-${at}"><td class="${outcome}">${linked(own, meanings[outcome])}</td><td><code>${faults}</code><p class="note">${notes.join(': ')}</p></td></tr>\n`;
}

function linked(evidence: string | null, content: Content): Content {
  return evidence === null ? content : html`<a href="${basename(evidence)}/report.html">${content}</a>`;
}

/** The text is indented as code, in which nothing that a program has printed can become markup. */
export function explorationMarkdown(result: Exploration): string {
  const { project, outcome, learned, summary, findings, notes = [] } = result;
  const found = [...findings, ...notes].flatMap((finding) => [
    findingLine(finding),
    ...detailLines(finding),
    ...otherTrialsLines(finding),
    `  run it again${rerunPlace(result)}:`,
    `  ${runCommand([finding], result)}`,
  ]);
  const text = plainText(
    [
      `${project}: ${learned}`,
      ...databaseLines(result),
      ...found,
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

/** Returns the last lines of the processes if the run without faults has not passed, and no finding explains why. */
export function baselineLines({ scenarios: [baseline], findings }: Exploration): readonly string[] {
  if (findings.length > 0) return [];
  return (baseline?.output ?? []).flatMap((log) => [`${outputTitle(log)}:`, ...log.lines.map((line) => `    ${line}`)]);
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

/** Explains the worst failure again, because the progress and the gaps have pushed that failure off the screen. */
export function failureLines({ findings }: Pick<Exploration, 'findings'>): readonly string[] {
  const finding = findings.find(({ outcome }) => outcome === 'failed');
  return finding === undefined ? [] : ['', `Failure: ${finding.title}`, ...detailLines(finding)];
}

/** Returns the last lines of a search: what was found, what is open, and what to do next. */
export function closingLines(
  result: Pick<
    Exploration,
    'actions' | 'trials' | 'findings' | 'notes' | 'questions' | 'databases' | 'flags' | 'folder'
  >,
  format = answersLine,
): readonly string[] {
  const { findings, notes = [], questions = [] } = result;
  const next = (outcome: Finding['outcome'], advice: string): readonly string[] => {
    const some = findings.filter((finding) => finding.outcome === outcome);
    return some.length === 0 ? [] : [`next: ${advice}: ${runCommand(some, result)}`, `  in ${result.folder}`];
  };
  const labelOf = ({ outcome, isKnown }: Finding): string =>
    outcome === 'inconclusive' ? 'not confirmed' : isKnown ? 'still fails' : 'found';
  return [
    ...commitLines(result),
    ...databaseLines(result),
    ...findings.flatMap((finding) => [
      `${labelOf(finding)}: ${finding.title}  ${finding.file}`,
      ...(finding.holders === undefined ? [] : [`  ${finding.holders}`]),
      ...otherTrialsLines(finding),
    ]),
    ...notes.map(({ title, file }) => `note: ${title}  ${file}`),
    ...questions.map((question) => questionText(question, format)),
    ...next('failed', 'fix the application until this passes'),
    ...next('inconclusive', 'see whether this fails again'),
    ...(questions.length === 0 ? [] : ['next: search again with one of the two answers to each question']),
  ];
}

function questionText(question: Question, format = answersLine): string {
  return `? ${questionLines(question, format).join('\n  ')}`;
}

/** The table of an action's calls has the trials of a finding at a call. */
function namedTrials({ calls, otherTrials = [] }: Finding): readonly string[] {
  return calls === undefined ? otherTrials : [];
}

function otherTrialsLines(finding: Finding): readonly string[] {
  const quoted = namedTrials(finding).map((faults) => `"${faults}"`);
  return quoted.length === 0 ? [] : [`  also seen with ${firstOf(quoted, otherTrialsMax)}`];
}

export function findingLine(finding: Finding, mark = finding.isNote ? 'note:' : trialMarks[finding.outcome]): string {
  return `${mark} ${finding.title}  ${rateText(finding)}  ${finding.isKnown ? 'known: ' : ''}${finding.file}`;
}

/** Returns what the repetitions have changed in a finding that was printed as `shown`. */
export function updateLines(finding: Finding, shown: Finding): readonly string[] {
  if (findingLine(finding) === findingLine(shown)) return [];
  const isOtherCause = finding.faults !== shown.faults || finding.hint !== shown.hint;
  return [findingLine(finding, 'updated:'), ...(isOtherCause ? detailLines(finding) : [])];
}

/** Returns the indented lines below the title of a finding. */
export function detailLines(finding: Finding): readonly string[] {
  return [...((finding.writes ?? finding.race) === undefined ? [finding.detail] : []), ...causeLines(finding)].map(
    (line) => `  ${line}`,
  );
}
