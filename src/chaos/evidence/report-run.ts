/** Draws the run over time: who led, faults, which processes were running, probes, throughput and latency. Pure. */

import { counted } from '../../base/text/english.ts';
import type { Span } from '../result/result.ts';
import type { LoadBucket, LoadSeries } from './load-series.ts';
import { html, type Markup } from './markup.ts';
import { hasCluster, leadershipText, type Story } from './story.ts';
import { clockText, type TimeScale } from './time-scale.ts';
import { type DrawnFault, type Lane, laneTitle, type Timeline } from './timeline.ts';

/** Further faults that are active at the same time are drawn over the others. */
const faultRowsMax = 6;
/** The slider names the others. */
const keyedFaultsMax = 20;
/** Narrower bands have no room for a word, in percent. */
const wordMin = 3;
/** A label that is centred further right would leave the page. */
const tickPercentMax = 96;
const probeLatencyMinMs = 1;
const chartWidth = 1_000;
const chartHeight = 100;

export interface RunFigure {
  readonly scale: TimeScale;
  readonly story: Story | null;
  readonly load: LoadSeries | null;
  readonly timeline: Timeline;
}

export function runFigure(figure: RunFigure): Markup {
  const { scale, story, load, timeline } = figure;
  const { faults, lanes, failures } = timeline;
  const gaps = story?.leaderless ?? [];
  const rows = [
    ...packed(faults).map((some, at) =>
      row(
        at === 0 ? 'Faults' : '',
        bands(scale, some, 'fault', ({ id }) => id),
      ),
    ),
    ...lanes.map(({ name, good, bad, failure }) =>
      row(name, [...bands(scale, good, 'holds'), ...bands(scale, bad, 'fails'), ...bands(scale, failure, 'found')]),
    ),
    ...(failures.length === 0 ? [] : [row('Failures', bands(scale, failures, 'witness'))]),
    ...processRows(figure),
    ...lanes.map((lane) => probeRow(lane, scale)),
    ...(load === null ? [] : [throughputRow(load, scale), latencyRow(load, scale)]),
  ];
  const ticks = scale
    .ticks()
    .map((ms) => ({ text: clockText(ms), left: scale.percentOf(scale.fromMs + ms) }))
    .filter(({ left }) => left <= tickPercentMax)
    .map(({ text, left }) => html`<span style="left:${left}%">${text}</span>`);
  return html`<figure class="run" role="img" aria-label="${describe(figure)}">
<div class="gaps">${bands(scale, gaps, 'gap')}</div>
${rows}
<div class="row"><span></span><div class="axis">${ticks}</div></div>
</figure>
${legend(figure)}`;
}

function row(label: string, content: Markup | readonly Markup[]): Markup {
  return html`<div class="row"><span>${label}</span><div class="track">${content}</div></div>
`;
}

/** Without a recording, only the processes that have exited get a row. */
function processRows({ story, scale, timeline: { exits } }: RunFigure): Markup[] {
  const { members = [], others = [], leaders = [], leaderless = [], splitBrains = [] } = story ?? {};
  const exitBands = (name: string) => {
    const own = (cause: string) => exits.filter((exit) => exit.process === name && exit.cause === cause);
    return [...bands(scale, own('fault'), 'killed'), ...bands(scale, own('crash'), 'crashed')];
  };
  const names = [...new Set([...members.map(({ name }) => name), ...leaders.map(({ leader }) => leader)])];
  const lanes = names.map((name) => {
    const member = members.find((one) => one.name === name);
    const own = leaders.filter(({ leader }) => leader === name);
    return row(name, [
      ...bands(scale, member?.down ?? [], 'down'),
      ...bands(scale, own, 'leads', ({ term }) => String(term ?? '')),
      ...bands(scale, member?.paused ?? [], 'paused'),
      ...exitBands(name),
    ]);
  });
  const otherRows = others.map(({ name, running, down, paused }) =>
    row(name, [
      ...bands(scale, running, 'runs'),
      ...bands(scale, down, 'down'),
      ...bands(scale, paused, 'paused'),
      ...exitBands(name),
    ]),
  );
  const unrecorded = new Set(exits.map(({ process }) => process)).difference(
    new Set([...names, ...others.map(({ name }) => name)]),
  );
  const leaderRows = story !== null && hasCluster(story) ? [row('No leader', bands(scale, leaderless, 'nobody'))] : [];
  const rivalRows = splitBrains.length === 0 ? [] : [row('Two leaders', bands(scale, splitBrains, 'found'))];
  return [
    ...lanes,
    ...leaderRows,
    ...rivalRows,
    ...otherRows,
    ...[...unrecorded].map((name) => row(name, exitBands(name))),
  ];
}

/** Returns bands for spans. `wordOf` gives the word in those that are wide enough. */
function bands<T extends Span>(
  scale: TimeScale,
  spans: readonly T[],
  type: string,
  wordOf?: (span: T) => string,
): Markup[] {
  return scale.visible(spans).map((span) => {
    const left = scale.percentOf(span.fromMs);
    const width = Math.round((scale.percentOf(span.toMs) - left) * 1e3) / 1e3;
    const word = wordOf === undefined || width < wordMin ? '' : wordOf(span);
    return html`<i class="${type}" style="left:${left}%;width:${width}%">${word}</i>`;
  });
}

/** Puts faults into rows, so that those of the same time do not cover each other. */
function packed(faults: readonly DrawnFault[]): DrawnFault[][] {
  const rows: DrawnFault[][] = [];
  for (const fault of faults) {
    const free = rows.find((some) => (some.at(-1)?.toMs ?? 0) <= fault.fromMs);
    if (free !== undefined) free.push(fault);
    else if (rows.length < faultRowsMax) rows.push([fault]);
    else rows[0]?.push(fault);
  }
  return rows;
}

function throughputRow({ buckets, widthMs }: LoadSeries, scale: TimeScale): Markup {
  const perSecond = (count: number) => (count * 1_000) / widthMs;
  const all = ({ ok, failed, unknown }: LoadBucket) => perSecond(ok + failed + unknown);
  const top = roundUp(Math.max(...buckets.map(all)));
  const area = (pick: (bucket: LoadBucket) => number) => {
    const points = buckets.map((bucket) => {
      const x = (scale.percentOf(bucket.fromMs + widthMs / 2) * chartWidth) / 100;
      return `${round1(x)} ${round1(chartHeight - (pick(bucket) * chartHeight) / top)}`;
    });
    const [first = '0', last = '0'] = [points[0]?.split(' ')[0], points.at(-1)?.split(' ')[0]];
    return `M${first} ${chartHeight}L${points.join('L')}L${last} ${chartHeight}Z`;
  };
  return chart(
    'Requests a second, of the scenario’s load',
    [
      { percent: 0, text: String(top) },
      { percent: 100, text: '0' },
    ],
    html`<path class="lost" d="${area(all)}"/><path class="ok" d="${area(({ ok }) => perSecond(ok))}"/>`,
  );
}

function latencyRow({ buckets, widthMs }: LoadSeries, scale: TimeScale): Markup | null {
  const line = (type: string, pick: (bucket: LoadBucket) => number | null) => ({
    type,
    points: buckets.map((bucket) => ({ atMs: bucket.fromMs + widthMs / 2, tookMs: pick(bucket) })),
  });
  const lines = [line('p99', ({ p99Ms }) => p99Ms), line('p50', ({ p50Ms }) => p50Ms)];
  return latencyChart('Latency of the load’s requests', lines, scale);
}

function probeRow(lane: Lane, scale: TimeScale): Markup | null {
  // A logarithmic axis has no place for 0.
  const points = lane.latencies
    .filter(({ atMs }) => scale.fromMs <= atMs && atMs <= scale.toMs)
    .map(({ atMs, tookMs }) => ({ atMs, tookMs: Math.max(tookMs, probeLatencyMinMs) }));
  return latencyChart(`Latency of ${laneTitle(lane)}, also of its failed attempts`, [{ type: 'probe', points }], scale);
}

interface LatencyLine {
  readonly type: string;
  /** A point without a time interrupts the line. */
  readonly points: readonly { readonly atMs: number; readonly tookMs: number | null }[];
}

function latencyChart(label: string, lines: readonly LatencyLine[], scale: TimeScale): Markup | null {
  const times = lines.flatMap(({ points }) => points.flatMap(({ tookMs }) => tookMs ?? []));
  if (times.length === 0) return null;
  // A logarithmic axis, from one power of ten to another.
  const low = Math.floor(Math.log10(Math.min(...times)));
  const high = Math.max(low + 1, Math.ceil(Math.log10(Math.max(...times))));
  const yOf = (ms: number) => (chartHeight * (high - Math.log10(ms))) / (high - low);
  const pathOf = ({ type, points }: LatencyLine) => {
    let path = '';
    let isOpen = false;
    for (const { atMs, tookMs } of points) {
      const x = (scale.percentOf(atMs) * chartWidth) / 100;
      // A single point still gets a dot.
      if (tookMs !== null) path += `${isOpen ? 'L' : 'M'}${round1(x)} ${round1(yOf(tookMs))}${isOpen ? '' : 'h0'}`;
      isOpen = tookMs !== null;
    }
    return html`<path class="${type}" d="${path}"/>`;
  };
  const powers = Array.from({ length: high - low + 1 }, (_, at) => high - at);
  const marks = powers.map((power) => ({ percent: yOf(10 ** power), text: powerText(power) }));
  return chart(label, marks, html`${lines.map(pathOf)}`);
}

function chart(
  label: string,
  lines: readonly { readonly percent: number; readonly text: string }[],
  paths: Markup,
): Markup {
  const marks = lines.map(
    ({ percent, text }) => html`<hr style="top:${round1(percent)}%"><em style="top:${round1(percent)}%">${text}</em>`,
  );
  return html`<div class="row"><span></span><small>${label}</small></div>
<div class="row"><span></span><div class="chart">${marks}<svg viewBox="0 0 ${chartWidth} ${chartHeight}" preserveAspectRatio="none" aria-hidden="true">${paths}</svg></div></div>
`;
}

function powerText(power: number): string {
  return power >= 3 ? `${10 ** (power - 3)} s` : `${10 ** power} ms`;
}

function round1(value: number): number {
  return Math.round(value * 10) / 10;
}

/** Returns the next number of the row 1, 2, 5, 10, 20… */
function roundUp(value: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(value, 1)));
  return ([1, 2, 5].find((digit) => digit * power >= value) ?? 10) * power;
}

/** Says what the figure shows, for those who do not see it. */
function describe({ story, load, timeline: { faults, lanes, exits } }: RunFigure): string {
  const parts: string[] = [];
  if (story !== null && hasCluster(story)) {
    const { leaders } = story;
    parts.push(`Leaders in turn: ${leaders.map(({ leader }) => leader).join(', ') || 'none'}.`);
    parts.push(leadershipText(story));
  }
  parts.push(`${counted(faults.length, 'fault')}.`);
  for (const lane of lanes)
    parts.push(
      `${laneTitle(lane)}: ${lane.bad.length + lane.failure.length === 0 ? 'no failure' : 'failed at times'}.`,
    );
  for (const { process, text } of exits.slice(0, keyedFaultsMax)) parts.push(`${process} ${text}.`);
  if (load !== null) {
    const sum = (pick: (bucket: LoadBucket) => number) =>
      load.buckets.reduce((total, bucket) => total + pick(bucket), 0);
    parts.push(
      `${sum(({ ok }) => ok)} requests were answered, ${sum(({ failed }) => failed)} failed, and ${sum(({ unknown }) => unknown)} had no answer.`,
    );
  }
  return parts.join(' ');
}

function legend({ story, load, timeline }: RunFigure): Markup {
  const { faults, exits, failures } = timeline;
  const hasFailure = timeline.lanes.some(({ failure }) => failure.length > 0);
  const has = (type: string) => timeline.lanes.some((lane) => lane.type === type);
  const entry = (type: string, text: string) => html`<li><i class="${type}"></i>${text}</li>`;
  const lanes = story === null ? [] : [...story.members, ...story.others];
  const hasPaused = lanes.some(({ paused }) => paused.length > 0);
  const hasDown = lanes.some(({ down }) => down.length > 0);
  return html`<ul class="key">
${story === null || !hasCluster(story) ? null : entry('leads', story.leaders.some(({ term }) => term === null) ? 'leads' : 'leads, with its term')}
${story === null || story.others.length === 0 ? null : entry('runs', 'runs')}
${hasDown ? entry('down', 'is down') : null}
${hasPaused ? entry('paused', 'is paused') : null}
${story === null || story.leaderless.length === 0 ? null : entry('nobody', 'nobody leads')}
${exits.some(({ cause }) => cause === 'fault') ? entry('killed', 'ended by a fault') : null}
${exits.some(({ cause }) => cause === 'crash') ? entry('crashed', 'has crashed') : null}
${has('probe') ? entry('holds', 'probe holds') : null}
${has('action') ? [entry('holds', 'action succeeds'), entry('line idle', 'action is not run')] : null}
${hasFailure ? entry('found', 'the failure that is reported above') : null}
${timeline.lanes.some(({ bad }) => bad.length > 0) ? entry('fails', hasFailure ? 'other failed attempts' : 'failed attempts') : null}
${failures.length === 0 ? null : entry('witness', 'a failed check, or its operations')}
${load === null ? null : [entry('calm', 'answered'), entry('lost', 'failed, or no answer'), entry('line mid', 'median latency'), entry('line slow', '99th percentile')]}
${faults.slice(0, keyedFaultsMax).map(({ id, text }) => html`<li><b>${id}</b> ${text}</li>`)}
</ul>`;
}
