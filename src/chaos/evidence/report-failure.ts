/** Draws the few operations that contradict each other, each with a bar on a common time axis. Pure. */
import { durationText } from '../../supervisor/observe/event-text.ts';
import type { WitnessEntry } from '../check/verdict.ts';
import { html, type Markup } from './markup.ts';
import { clockText } from './time-scale.ts';

/** How wide the longest time between two moments is, compared with the shortest. */
const stretchMax = 6;

/** Returns the operations in the order of their calls. `startMs` is the start of the run, on the same clock. */
export function failureFigure(witness: readonly WitnessEntry[], startMs: number): Markup {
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
 * Returns where each moment is, in percent. Operations take a millisecond, and may be minutes apart. So the axis keeps the order of calls and
 * returns and what overlaps, but long waits are drawn short.
 */
function placesOf(witness: readonly WitnessEntry[]): (ms: number) => number {
  const all = witness.flatMap(({ callMs, returnMs }) => [callMs, returnMs ?? callMs]);
  const moments = [...new Set(all)].sort((a, b) => a - b);
  const gaps = moments.slice(1).map((ms, at) => ms - (moments[at] ?? ms));
  const shortest = Math.min(...gaps);
  const places = [0];
  for (const gap of gaps) places.push((places.at(-1) ?? 0) + Math.min(stretchMax, Math.log2(1 + gap / shortest)));
  // Operations without an answer go on after the last moment.
  const end = (places.at(-1) ?? 0) + (witness.some(({ returnMs }) => returnMs === null) ? 2 : 0);
  return (ms) => Math.round((1_000 * (places[moments.indexOf(ms)] ?? 0)) / Math.max(end, 1)) / 10;
}

function preciseText(ms: number): string {
  return ms < 100 ? `${Number(ms.toPrecision(2))} ms` : durationText(ms);
}
