/** Writes the report of a scenario: one HTML file that needs nothing else, neither a network nor a script. */

import { createHash } from 'node:crypto';
import { basename, dirname } from 'node:path';
import { qualifierLine } from '../../base/notices/qualifier.ts';
import { platformText } from '../../base/system/platform.ts';
import { counted, firstOf } from '../../base/text/english.ts';
import { durationText } from '../../supervisor/observe/event-text.ts';
import type { WitnessEntry } from '../history/verdict.ts';
import { raceLines } from '../result/race.ts';
import {
  type CheckResult,
  checkText,
  type Outcome,
  type ProcessOutput,
  type ScenarioResult,
} from '../result/result.ts';
import { wrongAnswerLines } from '../result/wrong-answers.ts';
import { callDiagram } from './call-diagram.ts';
import {
  aftermathLines,
  type Cause,
  causeNotes,
  distinctCausesOf,
  excerptLines,
  outputTitle,
  pathWithin,
  rerunCommand,
  shownName,
} from './causes.ts';
import { commandBlock } from './command-block.ts';
import type { Election } from './elections.ts';
import { warningsClause } from './headline.ts';
import type { LoadSeries } from './load-series.ts';
import { html, type Markup, trusted, withCode } from './markup.ts';
import { runFigure } from './report-run.ts';
import { momentData, reportScript } from './report-script.ts';
import { reportStyle } from './report-style.ts';
import { type FaultBand, hasCluster, leadershipText, type Story } from './story.ts';
import { clockText, TimeScale } from './time-scale.ts';
import { earlierOutageText, type TimelineRow, timelineOf, timelineRowsOf } from './timeline.ts';

/** How wide the longest time between two moments is, compared with the shortest. */
const stretchMax = 6;

/** Longer tables are cut. `result.json` and the recording have everything. */
const rowsMax = 200;
const titleFaultsMax = 2;

export interface PagePlace {
  /** The page of a search is in the folder above. */
  readonly isOfSearch?: boolean;
  /** For one trial of a sweep: the name of the neighbouring folder that has the logs. */
  readonly sweep?: string;
  /** The thing to fix that the run belongs to, in the page of the search. */
  readonly item?: { readonly number: number; readonly anchor: string; readonly title: string };
  /** What has triggered the item in this run. */
  readonly trigger?: string;
}

export interface ReportData extends PagePlace {
  readonly result: ScenarioResult;
  /** Null without a recording. */
  readonly story: Story | null;
  readonly elections: readonly Election[];
  /** Null without a history. */
  readonly load: LoadSeries | null;
  /** The names of the other files and folders of evidence. */
  readonly files: readonly string[];
}

export function reportHtml(report: ReportData): string {
  const { result, story, elections, load, files, isOfSearch, sweep, item, trigger } = report;
  const name = item?.title ?? (isOfSearch ? trialTitle(result) : result.name);
  const { outcome, checks, startMs, durationMs, probes = [], output = [], qualifiers = [] } = result;
  const excused = wrongAnswerLines(probes);
  const scale = new TimeScale({ fromMs: startMs, toMs: startMs + durationMs });
  const blamed = distinctCausesOf(result);
  const timeline = timelineOf(result, story);
  const rows = timelineRowsOf(result);
  const hasRun = story !== null || load !== null || [timeline.lanes, timeline.faults, timeline.exits].flat().length > 0;
  const data = JSON.stringify(momentData(timeline, story, load, scale)).replace(/</g, '\\u003c');
  const command = rerun(report);
  const page = html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width,initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; script-src 'sha256-${scriptHash}'">
<title>${name}: ${outcome}</title>
<style>${trusted(reportStyle)}</style>
</head>
<body>
<header>
${isOfSearch ? html`<p class="note"><a href="../report.html${item === undefined ? '' : `#${item.anchor}`}">← ${item === undefined ? '' : `item ${item.number} of `}the search</a></p>` : null}
${heading({ ...result, name }, blamed, trigger)}
</header>
<main>
${blamed.length === 0 ? null : html`<section aria-labelledby="why"><h2 id="why">What did not pass</h2>${blamed.slice(0, 1).map((check) => failure(check, result, command))}${blamed.slice(1).map((check) => failure(check, result, null))}</section>`}
${outcome === 'inconclusive' ? section('advice', 'What to do', advice(blamed)) : null}
${qualifiers.length === 0 ? null : section('warnings', 'Warnings and hints', html`<ul>${qualifiers.map((item) => html`<li>${withCode(qualifierLine(item))}</li>`)}</ul>`)}
${result.checks.flatMap(({ race }, at) => (race ? section(`race-${at}`, 'Race', html`<pre>${raceLines(race).join('\n')}</pre>`) : []))}
${
  hasRun
    ? html`<section aria-labelledby="run"><h2 id="run">The run</h2>
${story === null || !hasCluster(story) ? null : html`<p>${leadershipText(story)}</p>`}
${runFigure({ scale, story, load, timeline })}
<div class="moment" hidden><input type="range" min="0" max="1000" value="${Math.round(10 * scale.percentOf(timeline.focusMs ?? story?.leaderless[0]?.fromMs ?? scale.fromMs))}" aria-label="Moment of the run"><output></output></div>
${load === null ? null : html`<p class="note">Each point in the charts of the load stands for ${durationText(load.widthMs)}.</p>`}
</section>`
    : null
}
${result.calls === undefined ? null : section('calls', 'Calls', callDiagram(result.calls))}
${section('checks', 'Checks', html`${missedFault(blamed) ? html`<p class="note">The fault had no effect, so the checks that passed prove nothing about it.</p>` : null}${checkTable(checks)}`)}
${excused.length === 0 ? null : section('excused', 'Tolerated failures of probes', html`<pre>${excused.join('\n')}</pre>`)}
${rows.length === 0 ? null : section('steps', result.steps.length === 0 ? 'Faults and exits' : 'Steps', stepTable(rows, startMs))}
${story === null || story.faults.length === 0 || rows.length > 0 ? null : section('faults', 'Faults', faultTable(story.faults, startMs))}
${elections.length === 0 ? null : section('elections', 'Elections', electionList(elections, Date.parse(result.startedAt)))}
${blamed.length > 0 ? null : section('again', 'Run it again', command)}
<section aria-labelledby="files"><h2 id="files">Logs and files</h2>
${output.map(lastLines)}
${sweep === undefined ? null : html`<p class="note">The whole logs are those of its stack, in <a href="../${sweep}/logs">${sweep}/logs</a>.</p>`}
${files.length === 0 ? null : html`<p class="note">Beside this report: ${files.map((file, at) => html`${at === 0 ? '' : ', '}<a href="${linkTo(file)}">${file}</a>`)}</p>`}
</section>
</main>
${
  hasRun
    ? html`<script type="application/json" id="moments">${trusted(data)}</script>
<script>${trusted(reportScript)}</script>`
    : null
}
</body>
</html>
`;
  return page.text;
}

/** Returns the address of a file beside the report, whatever it is called. */
function linkTo(name: string): string {
  return `./${encodeURIComponent(name.replace(/\p{Cs}/gu, '\ufffd'))}`;
}

const scriptHash = createHash('sha256').update(reportScript).digest('base64');

function heading(result: ScenarioResult, [cause, ...others]: readonly Cause[], trigger?: string): Markup {
  const { name, outcome, checks, seed, durationMs, etcd, members, startedAt } = result;
  const more = others.length === 0 ? '' : `, and ${others.length} more`;
  const why =
    cause === undefined ? `${checks.length} of ${checks.length} checks passed` : `${shownName(cause.name)}${more}`;
  const cluster =
    members.length === 0 ? '' : ` · ${counted(members.length, 'member')} of etcd ${etcd.version} (${etcd.program})`;
  const platform = result.platform === undefined ? '' : ` · ${platformText(result.platform)}`;
  const when = startedAt.replace('T', ' ').replace(/(:\d\d)\.?\d*Z$/, '$1 UTC');
  return html`<h1>${name}</h1>
${trigger === undefined || name.endsWith(trigger) ? null : html`<p>In this trial, ${trigger}.</p>`}
<p class="verdict">${badge(outcome)} · ${why}${warningsClause(result.qualifiers ?? [])}</p>
<p class="facts">${durationText(durationMs)} on ${when}${cluster} · seed ${seed}${platform}</p>`;
}

/** Names a run of a search that belongs to no finding. */
function trialTitle({ faults = [] }: ScenarioResult): string {
  const commands = [...new Set(faults.map(({ command, partOf }) => partOf?.command ?? command))];
  return commands.length === 0 ? 'A run without faults' : `A trial of ${firstOf(commands, titleFaultsMax)}`;
}

function missedFault(causes: readonly Cause[]): boolean {
  return causes.some(({ step, outcome }) => step?.action === 'fault' && outcome === 'inconclusive');
}

function advice(causes: readonly Cause[]): Markup {
  const isSilence = causes.some(({ step }) => step?.text.startsWith('fault silence'));
  const remedy = missedFault(causes)
    ? `Let a probe or an action use the target of the fault while the fault lasts, and run it again.${isSilence ? ' If the application keeps no connection open, none can go silent, and there is nothing to do.' : ''}`
    : 'Nothing has failed, but this is no pass. Remove the cause that is named above, and run it again. On a busy machine, run fewer tests at once.';
  return html`<p>${remedy}</p>
${causes.some(({ detail }) => /\brelay\b/.test(detail)) ? html`<p class="note">The relay is clusterctl's proxy between the processes. A fault on a link reaches only the TCP connections that pass it.</p>` : null}`;
}

const words: Readonly<Record<Outcome, string>> = {
  passed: '✓ passed',
  failed: '✕ failed',
  inconclusive: '? inconclusive',
};

function badge(outcome: Outcome): Markup {
  return html`<span class="${outcome}">${words[outcome]}</span>`;
}

/** The first cause has the `command`, and everything that a reader needs on the first screen. A long diagram comes after the command. */
function failure(check: Cause, result: ScenarioResult, command: Markup | null): Markup {
  const isFirst = command !== null;
  const { name, detail, outcome, witness } = check;
  const { excerpts = [] } = result;
  const aftermaths = isFirst ? aftermathLines(check, result) : [];
  const quotes = isFirst && witness.length === 0 && excerpts.length > 0;
  return html`<h3>${shownName(name)} ${outcome === 'failed' ? null : badge(outcome)}</h3>
<p>${withCode(detail)}</p>${[...causeNotes(check, result), ...[earlierOutageText(check, result) ?? []].flat(), ...aftermaths].map((text) => html`<p class="note">${text}</p>`)}
${command}
${quotes ? html`<pre class="output">${excerptLines(excerpts).join('\n')}</pre>` : null}
${witness.length === 0 ? null : failureFigure(witness, result.startMs)}`;
}

/** The scenario of a search's run is in the evidence, which may be outside the project, or on another machine. */
function rerun({ result, isOfSearch, files }: ReportData): Markup {
  const links = files.includes('scenario.yaml') ? [{ href: linkTo('scenario.yaml'), text: 'scenario' }] : [];
  const block = { folder: result.folder, links, command: rerunCommand(result) };
  if (!isOfSearch) return commandBlock(block);
  const within = pathWithin(result.folder, result.file);
  if (within !== null) return commandBlock({ ...block, needs: { type: 'evidence', path: dirname(dirname(within)) } });
  const file = `${basename(dirname(result.file))}.yaml`;
  return commandBlock({
    ...block,
    command: rerunCommand({ ...result, file }),
    needs: { type: 'download', path: file },
  });
}

function lastLines(output: ProcessOutput): Markup {
  return html`<p class="note">${outputTitle(output)}:</p>
<pre class="output">${output.lines.join('\n')}</pre>`;
}

function section(id: string, title: string, content: Markup): Markup {
  return html`<section aria-labelledby="${id}"><h2 id="${id}">${title}</h2>
${content}
</section>`;
}

function table(columns: readonly string[], rows: readonly Markup[]): Markup {
  const more = rows.length - rowsMax;
  return html`<table><thead><tr>${columns.map((column) => html`<th scope="col">${column}</th>`)}</tr></thead>
<tbody>
${rows.slice(0, rowsMax)}</tbody></table>
${more > 0 ? html`<p class="note">${more} more are in result.json and in the recording.</p>` : null}`;
}

function checkTable(checks: readonly CheckResult[]): Markup {
  const isOfUser = ({ kind }: CheckResult) => Number(kind === 'probe' || kind === 'action');
  const rows = checks
    .toSorted((a, b) => isOfUser(b) - isOfUser(a))
    .map(
      ({
        name,
        outcome,
        detail,
        coverage,
      }) => html`<tr><td>${badge(outcome)}</td><td class="name">${shownName(name)}</td><td class="wide">${withCode(checkText({ detail, coverage }))}</td></tr>
`,
    );
  return table(['Outcome', 'Check', 'Result'], rows);
}

function stepTable(steps: readonly TimelineRow[], startMs: number): Markup {
  const rows = steps.map(
    (
      step,
    ) => html`<tr><td class="time">${clockText(step.atMs - startMs)}</td><td><code>${shownName(step.text)}</code></td><td class="wide">${step.outcome === 'passed' ? null : html`${badge(step.outcome)} `}${step.detail}</td></tr>
`,
  );
  return table(['At', 'What', 'Result'], rows);
}

function faultTable(faults: readonly FaultBand[], startMs: number): Markup {
  const rows = faults.map(({ id, text, fromMs, toMs, afterMs }) => {
    const effect = afterMs === null ? 'no effect was seen' : `took effect after ${durationText(afterMs)}`;
    return html`<tr><td class="time">${clockText(fromMs - startMs)}</td><td>${id}: ${text}</td><td class="wide">for ${durationText(toMs - fromMs)}, ${effect}</td></tr>
`;
  });
  return table(['At', 'Fault', 'How long'], rows);
}

/** `startedMs` is in Unix time, like the times of elections. */
function electionList(elections: readonly Election[], startedMs: number): Markup {
  const more = elections.length - rowsMax;
  const items = elections.slice(0, rowsMax).map(
    (
      election,
    ) => html`<dt>Term ${election.term} <span class="note">at ${clockText(Math.max(0, election.atMs - startedMs))}</span></dt>
${election.sentences.map((sentence) => html`<dd>${sentence}</dd>`)}
`,
  );
  return html`<dl>
${items}</dl>
${more > 0 ? html`<p class="note">${more} more are in the recording.</p>` : null}`;
}

/** Draws the contradictory operations as bars, by call time. `startMs` is the start of the run, on the same clock. */
function failureFigure(witness: readonly WitnessEntry[], startMs: number): Markup {
  const percentOf = placesOf(witness);
  const rows = witness.map((entry) => {
    const { who, request, answer, line, callMs, returnMs } = entry;
    const left = percentOf(callMs);
    const width = returnMs === null ? 100 - left : percentOf(returnMs) - left;
    const took = returnMs === null ? 'no answer' : returnMs === callMs ? '' : `took ${preciseText(returnMs - callMs)}`;
    return html`<li><p><b>${who}</b> <code>${request}</code> <span>→ <code>${answer}</code></span></p>
<div class="span" aria-hidden="true"><i class="${returnMs === null ? 'open' : 'closed'}" style="left:${left}%;width:${width}%"></i></div>
<small>at ${clockText(callMs - startMs)}${took === '' ? '' : `, ${took}`} · line ${line}</small></li>`;
  });
  return html`<ol class="ops">${rows}</ol>
<p class="note">The bars show what overlapped. Long waits between them are drawn short.</p>`;
}

/**
 * Returns the axis position of each timestamp, in percent. Operations take a millisecond but may be minutes apart, so
 * the axis preserves order and overlap, and compresses long gaps.
 */
function placesOf(witness: readonly WitnessEntry[]): (ms: number) => number {
  const all = witness.flatMap(({ callMs, returnMs }) => [callMs, returnMs ?? callMs]);
  const moments = [...new Set(all)].sort((a, b) => a - b);
  const gaps = moments.slice(1).map((ms, at) => ms - (moments[at] ?? ms));
  const shortest = Math.min(...gaps);
  const places = [0];
  for (const gap of gaps) places.push((places.at(-1) ?? 0) + Math.min(stretchMax, Math.log2(1 + gap / shortest)));
  // Operations without a response extend past the last timestamp.
  const end = (places.at(-1) ?? 0) + (witness.some(({ returnMs }) => returnMs === null) ? 2 : 0);
  return (ms) => Math.round((1_000 * (places[moments.indexOf(ms)] ?? 0)) / Math.max(end, 1)) / 10;
}

function preciseText(ms: number): string {
  return ms < 100 ? `${Number(ms.toPrecision(2))} ms` : durationText(ms);
}
