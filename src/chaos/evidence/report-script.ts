/**
 * The script of the report. It adds a slider that says what was going on at any moment. Everything else is there without it. It gets its data
 * from `#moments`, which `MomentData` describes, and writes them only as text.
 */
import { inTerm, rivalsText } from '../../supervisor/observe/event-text.ts';
import type { Span } from '../result/result.ts';
import type { LoadSeries } from './load-series.ts';
import type { Story } from './story.ts';
import { downTexts, laneTitle, type Timeline } from './timeline.ts';

/** Times are in milliseconds since the start of the run. */
export interface MomentData {
  readonly lengthMs: number;
  /** From, to, and what to say in between. */
  readonly spans: readonly (readonly [fromMs: number, toMs: number, text: string])[];
  readonly load: {
    readonly fromMs: number;
    readonly widthMs: number;
    /** For each bucket: requests that were answered, failed or left open, then the median and the 99th percentile of the latency. */
    readonly buckets: readonly (readonly (number | null)[])[];
  } | null;
}

/** The most spans that the slider knows of. */
const spansMax = 2_000;

export function momentData(
  { faults, lanes, exits }: Timeline,
  story: Story | null,
  load: LoadSeries | null,
  { fromMs, toMs }: Span,
): MomentData {
  const { leaders = [], leaderless = [], splitBrains = [] } = story ?? {};
  const told = [
    ...leaders.map((span) => ({ ...span, text: `${span.leader} leads${inTerm(span.term)}` })),
    ...splitBrains.map((span) => ({ ...span, text: rivalsText(span.members) })),
    ...leaderless.map((span) => ({ ...span, text: 'nobody leads' })),
    ...faults.map((span) => ({ ...span, text: `${span.id}: ${span.text}` })),
    ...exits.map((exit) => ({ ...exit, text: `${exit.process} is down: it ${exit.text}` })),
    ...lanes.flatMap((lane) => [
      ...lane.failure.map((span) => ({ ...span, text: `${laneTitle(lane)} ${lane.failureText}` })),
      ...lane.bad.map((span) => ({ ...span, text: `${laneTitle(lane)} ${downTexts[lane.type]}` })),
      ...(lane.type === 'action' ? lane.good : []).map((span) => ({ ...span, text: `${laneTitle(lane)} works` })),
    ]),
  ];
  const two = (value: number | null) => (value === null ? null : Number(value.toPrecision(2)));
  return {
    lengthMs: Math.round(toMs - fromMs),
    spans: told
      .slice(0, spansMax)
      .map((span) => [Math.round(span.fromMs - fromMs), Math.round(span.toMs - fromMs), span.text] as const),
    load: load && {
      fromMs: Math.round((load.buckets[0]?.fromMs ?? fromMs) - fromMs),
      widthMs: load.widthMs,
      buckets: load.buckets.map(({ ok, failed, unknown, p50Ms, p99Ms }) => [
        ok,
        failed,
        unknown,
        two(p50Ms),
        two(p99Ms),
      ]),
    },
  };
}

export const reportScript = `
const {lengthMs,spans,load}=JSON.parse(document.getElementById('moments').textContent);
const form=document.querySelector('.moment'),slider=form.querySelector('input'),output=form.querySelector('output');
const gaps=document.querySelector('.gaps'),figure=document.querySelector('.run'),cursor=gaps.appendChild(document.createElement('b'));
const show=()=>{
  const ms=slider.value/1000*lengthMs,told=[(ms/1000).toFixed(2)+' s'];
  cursor.style.left=slider.value/10+'%';
  for(const [from,to,text] of spans)if(from<=ms&&(ms<to||to>=lengthMs))told.push(text);
  const at=load&&load.buckets[Math.floor((ms-load.fromMs)/load.widthMs)];
  if(at){
    const [ok,failed,open,p50,p99]=at,all=ok+failed+open;
    told.push(all?ok+' of '+all+' requests of the load answered':'no requests of the load');
    if(p50!==null)told.push('median '+p50+' ms, 99th percentile '+p99+' ms');
  }
  output.textContent=told.join(' \\u00b7 ');
  slider.setAttribute('aria-valuetext',output.textContent);
};
slider.addEventListener('input',show);
figure.addEventListener('pointermove',({clientX})=>{
  const {left,width}=gaps.getBoundingClientRect();
  if(clientX<left)return;
  slider.value=Math.min(1000,(clientX-left)/width*1000);
  show();
});
form.hidden=false;
show();
`;
