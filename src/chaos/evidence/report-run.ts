/** Draws the run over time: who led, faults, which processes were running, probes, throughput and latency. Pure. */

import type { ActionSpan, ProbeResult, Span } from '../result/result.ts';
import type { LoadBucket, LoadSeries } from './load-series.ts';
import { html, type Markup } from './markup.ts';
import { type FaultBand, hasCluster, leadershipText, type Story } from './story.ts';
import { clockText, type TimeScale } from './time-scale.ts';

/** Further faults that are active at the same time are drawn over the others. */
const faultRowsMax = 6;
/** The slider names the others. */
const keyedFaultsMax = 20;
/** Narrower bands have no room for a word, in percent. */
const wordMin = 3;
/** A label that is centred further right would leave the page. */
const tickPercentMax = 96;
const chartWidth = 1_000;
const chartHeight = 100;

export interface RunFigure {
  readonly scale: TimeScale;
  readonly story: Story | null;
  readonly load: LoadSeries | null;
  readonly probes: readonly ProbeResult[];
  readonly actions: readonly ActionSpan[];
  /** When the operations of failed checks took place. */
  readonly failures: readonly Span[];
}

export function runFigure(figure: RunFigure): Markup {
  const { scale, story, load, probes, actions, failures } = figure;
  const gaps = story?.leaderless ?? [];
  const rows = [
    ...(story === null ? [] : storyRows(story, scale)),
    ...[...probes, ...actions].map((one) =>
      row(one.name, [...bands(scale, [one], 'holds'), ...bands(scale, one.bad, 'found')]),
    ),
    ...(failures.length === 0 ? [] : [row('Failures', bands(scale, failures, 'witness'))]),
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

function storyRows(story: Story, scale: TimeScale): Markup[] {
  const { members, others, leaders, leaderless, splitBrains, faults } = story;
  const names = [...new Set([...members.map(({ name }) => name), ...leaders.map(({ leader }) => leader)])];
  const lanes = names.map((name) => {
    const member = members.find((one) => one.name === name);
    const own = leaders.filter(({ leader }) => leader === name);
    return row(name, [
      ...bands(scale, member?.down ?? [], 'down'),
      ...bands(scale, own, 'leads', ({ term }) => String(term ?? '')),
      ...bands(scale, member?.paused ?? [], 'paused'),
    ]);
  });
  const faultRows = packed(faults).map((some, at) =>
    row(
      at === 0 ? 'Faults' : '',
      bands(scale, some, 'fault', ({ id }) => id),
    ),
  );
  const otherRows = others.map(({ name, running, down, paused }) =>
    row(name, [...bands(scale, running, 'runs'), ...bands(scale, down, 'down'), ...bands(scale, paused, 'paused')]),
  );
  const leaderRows = hasCluster(story) ? [row('No leader', bands(scale, leaderless, 'nobody'))] : [];
  const rivalRows = splitBrains.length === 0 ? [] : [row('Two leaders', bands(scale, splitBrains, 'found'))];
  return [...lanes, ...leaderRows, ...rivalRows, ...faultRows, ...otherRows];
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
function packed(faults: readonly FaultBand[]): FaultBand[][] {
  const rows: FaultBand[][] = [];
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
  const times = buckets.flatMap(({ p50Ms, p99Ms }) => [p50Ms, p99Ms].filter((ms) => ms !== null));
  if (times.length === 0) return null;
  // A logarithmic axis, from one power of ten to another.
  const low = Math.floor(Math.log10(Math.min(...times)));
  const high = Math.max(low + 1, Math.ceil(Math.log10(Math.max(...times))));
  const yOf = (ms: number) => (chartHeight * (high - Math.log10(ms))) / (high - low);
  const line = (pick: (bucket: LoadBucket) => number | null) => {
    let path = '';
    let isOpen = false;
    for (const bucket of buckets) {
      const ms = pick(bucket);
      const x = (scale.percentOf(bucket.fromMs + widthMs / 2) * chartWidth) / 100;
      // A single point still gets a dot.
      if (ms !== null) path += `${isOpen ? 'L' : 'M'}${round1(x)} ${round1(yOf(ms))}${isOpen ? '' : 'h0'}`;
      isOpen = ms !== null;
    }
    return path;
  };
  const powers = Array.from({ length: high - low + 1 }, (_, at) => high - at);
  const lines = powers.map((power) => ({ percent: yOf(10 ** power), text: powerText(power) }));
  return chart(
    'Latency of the load’s requests',
    lines,
    html`<path class="p99" d="${line(({ p99Ms }) => p99Ms)}"/><path class="p50" d="${line(({ p50Ms }) => p50Ms)}"/>`,
  );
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
function describe({ story, load, probes, actions }: RunFigure): string {
  const parts: string[] = [];
  if (story !== null && hasCluster(story)) {
    const { leaders } = story;
    parts.push(`Leaders in turn: ${leaders.map(({ leader }) => leader).join(', ') || 'none'}.`);
    parts.push(leadershipText(story));
  }
  if (story !== null) parts.push(`${story.faults.length} faults.`);
  for (const { name, bad } of probes)
    parts.push(`Probe ${name} ${bad.length === 0 ? 'always held' : 'did not always hold'}.`);
  for (const { name, bad } of actions) parts.push(`Action ${name} ${bad.length === 0 ? 'always worked' : 'was down'}.`);
  if (load !== null) {
    const sum = (pick: (bucket: LoadBucket) => number) =>
      load.buckets.reduce((total, bucket) => total + pick(bucket), 0);
    parts.push(
      `${sum(({ ok }) => ok)} requests were answered, ${sum(({ failed }) => failed)} failed, and ${sum(({ unknown }) => unknown)} had no answer.`,
    );
  }
  return parts.join(' ');
}

function legend({ story, load, probes, actions, failures }: RunFigure): Markup {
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
${probes.length === 0 ? null : entry('holds', 'probe holds')}
${probes.some(({ bad }) => bad.length > 0) ? entry('found', 'probe does not hold') : null}
${actions.length === 0 ? null : entry('holds', 'action works')}
${actions.some(({ bad }) => bad.length > 0) ? entry('found', 'action is down') : null}
${failures.length === 0 ? null : entry('witness', 'operations of a failed check')}
${load === null ? null : [entry('calm', 'answered'), entry('lost', 'failed, or no answer'), entry('line mid', 'median latency'), entry('line slow', '99th percentile')]}
${story?.faults.slice(0, keyedFaultsMax).map(({ id, text }) => html`<li><b>${id}</b> ${text}</li>`) ?? null}
</ul>`;
}
