/** The report of a search: one HTML page that begins with faults against processes, and a summary for the page of a job. Pure. */

import { basename } from 'node:path';
import { plainText } from '../../base/plain-text.ts';
import { formatMs } from '../../faults/words.ts';
import { type Content, html, type Markup, trusted } from '../evidence/markup.ts';
import { reportStyle } from '../evidence/report-style.ts';
import { type Exploration, type Finding, rateText, type TrialResult } from './result.ts';
import { type Entry, notReached } from './search.ts';
import { countsLine, totalsLines } from './totals.ts';

const marks = { passed: '✓', failed: '✗', inconclusive: '?', 'not-tried': '–' } as const;
const meanings = {
  passed: 'survived',
  failed: 'failed',
  inconclusive: 'inconclusive',
  'not-tried': 'not tried',
} as const;

/** Unlike the tables of a scenario, the matrix keeps its columns on a narrow screen. */
const style = `
.not-tried{color:var(--soft);white-space:nowrap}
.matrix{overflow-x:auto;margin-top:1rem}.matrix thead{position:static;clip-path:none}.matrix tr{display:table-row}
.matrix th,.matrix td{padding:.2rem .6rem;white-space:nowrap;border-bottom:1px solid var(--line)}
.matrix tbody th{padding-left:0;color:var(--ink);font-size:.9rem}.matrix small{font-weight:400}
.matrix td:has(.failed){background:var(--gap)}.matrix td>span{margin-right:.6rem}.matrix a{text-decoration:none}
`;

/** The page links to the evidence of runs, whose folders are beside it. */
export function explorationHtml(result: Exploration, entries: readonly Entry[]): string {
  const { name, outcome, seed, learned, summary, findings, trials } = result;
  const totals = totalsLines(result);
  const listed = trials.filter(({ detail }) => detail !== notReached);
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width,initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>${name}: ${outcome}</title>
<style>${trusted(reportStyle + style)}</style>
</head>
<body>
<header>
<h1>${name}</h1>
<p class="verdict"><span class="${outcome}">${outcome}</span></p>
${findings.map(({ title }, at) => html`<p><a href="#finding-${at}">${title}</a></p>`)}
<p class="facts">${summary}</p>
<p class="facts">${learned} · seed ${seed}</p>
</header>
<main>
${matrix(entries.filter(({ phase }) => phase === 'single'))}
${findings.length === 0 ? null : html`<h2>Findings</h2>${findings.map((one, at) => findingSection(one, at, trials))}`}
${totals.length === 0 ? null : html`<h2>Checks</h2><pre>${totals.join('\n')}</pre>`}
${listed.length === 0 ? null : html`<h2>Trials</h2><table><thead><tr><th>Outcome</th><th>Faults</th></tr></thead><tbody>${listed.map(trialRow)}</tbody></table>`}
</main>
</body>
</html>
`.text;
}

function matrix(singles: readonly Entry[]): Markup | null {
  const cells = singles.flatMap((entry) => entry.trial.map(({ candidate, ms }) => ({ ...entry, ...candidate, ms })));
  if (cells.length === 0) return null;
  const rowOf = ({ sample, timing, ms }: (typeof cells)[number]) =>
    timing === 'held' ? `${sample} --for ${formatMs(ms)}` : sample;
  const columns = [...new Set(cells.map(({ aim }) => aim.process))].sort();
  const mark = ({ outcome, says, detail, evidence, aim: { server } }: (typeof cells)[number]) =>
    html`<span class="${outcome}" title="${says}: ${detail || meanings[outcome]}">${linked(evidence, [marks[outcome], server && html` <small>${server}</small>`])}</span>`;
  const row = (label: string) => {
    const own = cells.filter((cell) => rowOf(cell) === label);
    return html`<tr><th scope="row"><code>${label}</code></th>${columns.map((name) => html`<td>${own.filter(({ aim }) => aim.process === name).map(mark)}</td>`)}</tr>\n`;
  };
  return html`<p class="note">✓ survived · ✗ failed · ? inconclusive · – not tried. A fault on a link stands under its caller, with the name of the server.</p>
<div class="matrix" tabindex="0"><table><thead><tr><td></td>${columns.map((name) => html`<th scope="col">${name}</th>`)}</tr></thead>
<tbody>${[...new Set(cells.map(rowOf))].map(row)}</tbody></table></div>`;
}

function findingSection(finding: Finding, at: number, trials: readonly TrialResult[]): Markup {
  const { title, check, detail, faults, file, evidence } = finding;
  const alike = trials.filter((one) => one.finding === file).map((one) => one.faults);
  return html`<h3 id="finding-${at}">${title}</h3>
<p>${check}: ${detail}</p>
<pre>${faults}</pre>
<p class="note">Failed runs: ${rateText(finding)} · <code>${file}</code> · ${linked(evidence, 'evidence')}</p>
<p class="note">Seen in: ${alike.join('; ')}</p>`;
}

function trialRow({ outcome, faults, detail, evidence, checks }: TrialResult): Markup {
  return html`<tr><td class="${outcome}">${linked(evidence, meanings[outcome])}</td><td><code>${faults}</code><p class="note">${detail || checks.map(countsLine).join(', ')}</p></td></tr>\n`;
}

function linked(evidence: string | null, content: Content): Content {
  return evidence === null ? content : html`<a href="${basename(evidence)}/report.html">${content}</a>`;
}

/** The text is indented as code, in which nothing that a program has printed can become markup. */
export function explorationMarkdown({
  name,
  outcome,
  learned,
  summary,
  findings,
  checks,
  probes,
}: Exploration): string {
  const found = findings.flatMap((one) => [findingLine(one), `  ${one.detail}`]);
  const text = plainText([`${name}: ${learned}`, ...found, ...totalsLines({ checks, probes }), summary].join('\n'));
  return `### chaos explore: ${outcome}\n\n${text.replace(/^/gm, '    ')}\n`;
}

export function findingLine(finding: Finding): string {
  return `${marks[finding.outcome]} ${finding.title}  ${rateText(finding)}  ${finding.file}`;
}
