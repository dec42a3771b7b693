/** The report of a search: one HTML page that begins with the things to fix. Pure. */

import { basename } from 'node:path';
import { qualifierLine, textsOf } from '../../base/notices/qualifier.ts';
import { platformText } from '../../base/system/platform.ts';
import { counted } from '../../base/text/english.ts';
import { callDiagram } from '../evidence/call-diagram.ts';
import { rerunPlace } from '../evidence/causes.ts';
import { commandBlock } from '../evidence/command-block.ts';
import { warningsClause } from '../evidence/headline.ts';
import { type Content, html, type Markup, trusted, withCode } from '../evidence/markup.ts';
import { reportStyle } from '../evidence/report-style.ts';
import { actionPhrase } from '../scenario/from-commands.ts';
import { callGrid, commitLines } from './call-trials.ts';
import { databaseTable } from './database-table.ts';
import { anchorOf, type Item, itemOf, itemsOf, itemsText, itemTitle, leadingFinding } from './items.ts';
import type { ManualSection } from './manual-section.ts';
import { baselineLines, causeLines, evidenceLines, namedTrials, questionText } from './report.ts';
import { type Exploration, type Finding, rateText, runCommand, type TrialResult, warningsAndHints } from './result.ts';
import { countsLine, totalsLines } from './totals.ts';

const meanings = {
  passed: 'survived',
  failed: 'failed',
  inconclusive: 'inconclusive',
  'not-tried': 'not tried',
} as const;
const legend = html`<p class="note">✓ survived · ✗ failed · ? inconclusive · – not tried</p>`;

const style = `
.not-tried{color:var(--soft)}
.databases caption{text-align:left;font-weight:600;padding:2rem 0 .25rem}.databases td{white-space:normal}.databases a{color:inherit}
.index{margin:.5rem 0 1.5rem;padding-left:1.5rem}
.item{margin:1.5rem 0;padding-left:1rem;border-left:3px solid var(--bad)}.item>h3{margin-top:0}
.item details details{margin-left:1rem}.item ul{margin:.25rem 0;padding-left:1.25rem}
.grid a{display:block;text-decoration:none}:target{outline:2px solid var(--lead);outline-offset:.25rem}
.grid td,.grid th+th{text-align:center}.grid tbody th{font-weight:400}.grid .failed{background:var(--gap)}
.grid{overflow-wrap:normal}
.manual{padding-left:1rem;border-left:3px solid var(--line)}.manual p{margin:.5rem 0}
`;

export interface SearchPage extends Exploration {
  /** The folder of the page, relative to the project. Null if it is outside the project. */
  readonly evidencePath: string | null;
  /** The sections that the fixes refer to, by their `manual`. The reader may have no installation. */
  readonly sections: ReadonlyMap<string, ManualSection>;
}

/** The page links to the evidence of runs, whose folders are beside the page. */
export function explorationHtml(result: SearchPage): string {
  const { project, outcome, seed, learned, summary, trials } = result;
  const items = itemsOf(result.findings);
  const qualifiers = warningsAndHints(result);
  const platform = result.platform ?? result.scenarios[0]?.platform;
  const totals = totalsLines(result);
  const output = baselineLines(result);
  const commits = commitLines(result);
  const numbered = trials.map((trial, at) => ({ trial, at }));
  const tried = numbered.filter(({ trial }) => trial.outcome !== 'not-tried');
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
<p class="verdict"><span class="${outcome}">${outcome}</span>${items.length === 0 ? null : ` · ${itemsText(items)}`}${warningsClause(qualifiers)}</p>
</header>
<main>
${items.length < 2 ? null : html`<h2>The worst first</h2><ol class="index">${items.map((item) => html`<li><a href="#${anchorOf(item)}">${itemTitle(item)}</a></li>`)}</ol>`}
${items.map((item) => itemSection(item, result))}
${databaseTable(result)}
${commits.length === 0 ? null : html`<h2>Where a fault leaves the work half done</h2><pre>${commits.join('\n')}</pre>`}
${output.length === 0 ? null : html`<h2>The run without faults</h2><pre>${output.join('\n')}</pre>`}
${result.questions === undefined ? null : html`<h2>Open questions</h2>${result.questions.map((question) => html`<pre>${questionText(question)}</pre>`)}`}
<h2>What was tried, and what was not</h2>
<p>${withCode(summary)}</p>
${untriedLists(numbered)}
${qualifiers.length === 0 ? null : html`<h2>Warnings and hints</h2>${qualifiers.map((item) => html`<pre>${withCode(qualifierLine(item))}</pre>`)}`}
${result.notes === undefined ? null : html`<h2>Notes</h2>${result.notes.map((note) => folded(note.title, findingDetails(note, result)))}`}
<h2>The search</h2>
<pre class="command">${result.command}</pre>
<p class="note">This repeats the search${rerunPlace(result)}.</p>
<p class="facts">${learned} · seed ${seed}${platform === undefined ? null : ` · ${platformText(platform)}`}</p>
${result.actions?.map((sequence) => folded(`The calls of ${actionPhrase(sequence.action)}`, html`${callDiagram(sequence)}<div class="scrolls">${callGrid(sequence, trials)}</div>${legend}`)) ?? null}
${tried.length === 0 ? null : folded(`Trials: ${tried.length} tried`, trialTable(tried, items))}
${totals.length === 0 ? null : folded('Checks', html`<pre>${totals.join('\n')}</pre>`)}
${result.timeSpent === undefined ? null : folded('Where the time went', html`<pre>${result.timeSpent.map(({ activity, ms }) => `${(ms / 1_000).toFixed(1).padStart(7)} s  ${activity}\n`)}</pre>`)}
</main>
</body>
</html>
`.text;
}

function folded(title: Content, content: Content): Markup {
  return html`<details><summary>${title}</summary>${content}</details>\n`;
}

/** A finding without a fix has only its details, so they are not folded. */
function itemSection(item: Item, result: SearchPage): Markup {
  const { number, findings, triggers } = item;
  const [first] = findings;
  const { fix } = first;
  const heading = html`<h3>${number}. ${itemTitle(item)}</h3>`;
  if (fix === undefined)
    return html`<section class="item" id="${anchorOf(item)}">${heading}${findingDetails(first, result)}</section>\n`;

  const evidence = evidenceLines(item);
  const manual = result.sections.get(fix.manual ?? '');
  const details = findings.map((finding) => findingDetails(finding, result, findings.length > 1));
  return html`<section class="item" id="${anchorOf(item)}">${heading}
<p>${fix.harm}</p>
${evidence.length === 0 ? null : html`<pre class="output">${evidence.join('\n')}</pre>`}
<p><b>Fix:</b> ${fix.remedy}.</p>
${rerun(leadingFinding(item), result)}
${manual === undefined ? null : folded(`From the manual: ${manual.title}`, html`<div class="manual">${manual.body}</div>`)}
${folded(
  `${counted(Math.max(1, triggers.length), 'trigger')}, in ${counted(findings.length, 'scenario')}`,
  html`<ul>${triggers.map((trigger) => html`<li>${trigger}</li>`)}</ul>
${findings.length === 1 ? details : findings.map(({ title }, at) => folded(title, details[at] ?? null))}`,
)}</section>\n`;
}

function rerun(finding: Finding, result: SearchPage): Markup {
  const { file, evidence } = finding;
  const { evidencePath, folder, qualifiers } = result;
  return html`${commandBlock({
    command: runCommand([finding], result),
    folder,
    needs: evidencePath === null ? { type: 'scenario', path: file } : { type: 'evidence', path: evidencePath },
    links: [
      ...(evidence === null ? [] : [{ href: pageOf(evidence), text: 'trial and its timeline' }]),
      { href: `found/${encodeURIComponent(basename(file))}`, text: 'scenario' },
    ],
  })}${textsOf(qualifiers, 'incomplete-scenario').map((text) => html`<p class="note">But ${text}.</p>`)}`;
}

function findingDetails(finding: Finding, result: SearchPage, hasCommand = true): Markup {
  const { detail, faults } = finding;
  const alike = namedTrials(finding);
  const cause = causeLines(finding);
  const whole = [...(finding.diagram ?? []), ...(finding.disk ?? [])];
  return html`${(finding.writes ?? finding.race) === undefined ? html`<p>${withCode(detail)}</p>` : null}
${hasCommand ? rerun(finding, result) : null}
${cause.length === 0 ? null : html`<pre>${cause.join('\n')}</pre>`}
${whole.length === 0 ? null : folded('All operations and file calls', html`<pre>${whole.join('\n')}</pre>`)}
${finding.calls === undefined ? null : callDiagram(finding.calls)}
<p class="note"><code>${faults}</code> · failed runs: ${rateText(finding)}</p>
${alike.length === 0 ? null : html`<p class="note">Also seen with: ${alike.join('; ')}</p>`}`;
}

interface NumberedTrial {
  readonly trial: TrialResult;
  readonly at: number;
}

/** Returns a list for each kind of fault that was not tried. */
function untriedLists(trials: readonly NumberedTrial[]): readonly Markup[] {
  const byKind = Map.groupBy(
    trials.filter(({ trial }) => trial.outcome === 'not-tried'),
    ({ trial }) => (trial.phase === 'single' ? (trial.faults.split(' ')[0] ?? '') : trial.phase),
  );
  return [...byKind].map(([kind, some]) =>
    folded(html`not tried: ${counted(some.length, 'trial')} of <code>${kind}</code>`, trialTable(some, [])),
  );
}

function trialTable(trials: readonly NumberedTrial[], items: readonly Item[]): Markup {
  return html`<table><thead><tr><th>Outcome</th><th>Faults</th></tr></thead><tbody>${trials.map((one) => trialRow(one, items))}</tbody></table>`;
}

/** A trial that a sweep has survived has no page of its own, so its row is all there is. */
function trialRow({ trial, at }: NumberedTrial, items: readonly Item[]): Markup {
  const { outcome, faults, description, detail, evidence, checks, phase } = trial;
  const own = outcome === 'passed' && basename(evidence ?? '').startsWith('sweep-') ? null : evidence;
  const aftermath =
    outcome === 'passed' && phase === 'call' ? ' under the fault; the checks passed, and it worked again' : '';
  const notes = [description, detail === '' ? checks.map(countsLine).join(', ') : detail + aftermath];
  const item = itemOf(trial.finding, items);
  return html`<tr id="trial-${at}"><td class="${outcome}">${linked(own, meanings[outcome])}</td><td><code>${faults}</code><p class="note">${notes.filter((text) => text !== '').join(': ')}${item === undefined ? null : html` · <a href="#${anchorOf(item)}">item ${item.number}</a>`}</p></td></tr>\n`;
}

function linked(evidence: string | null, content: Content): Content {
  return evidence === null ? content : html`<a href="${pageOf(evidence)}">${content}</a>`;
}

function pageOf(evidence: string): string {
  return `${basename(evidence)}/report.html`;
}
