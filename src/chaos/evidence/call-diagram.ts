/** Draws the calls of an action as a sequence diagram. Pure. */
import { counted } from '../../base/english.ts';
import { type CallPhase, phaseOf } from '../../faults/calls/call.ts';
import { effectText } from '../../faults/calls/call-words.ts';
import type { CallSite } from '../call-sites.ts';
import { html, type Markup } from './markup.ts';

export interface CallSequence {
  readonly action: string;
  /** What the action has reported, such as `succeeded`. */
  readonly reported: string;
  /** Of a long sequence, only the ends and the calls around a fault. */
  readonly calls: readonly SequenceCall[];
}

interface SequenceCall {
  readonly number: number;
  readonly caller: string;
  readonly server: string;
  readonly label: string;
  readonly hasResponse: boolean;
  readonly fault?: { readonly phase: CallPhase; readonly text: string };
}

const callsAtEachEnd = 15;
const faultsMax = 10;
/** In pixels. */
const size = { row: 46, head: 34, character: 7.4, columnMin: 150 } as const;

export function sequenceOf(action: string, sites: readonly CallSite[], reported: string): CallSequence {
  const hits = sites.filter(({ call }) => call.effect !== undefined).slice(0, faultsMax);
  const isShown = ({ number }: CallSite) =>
    number <= callsAtEachEnd ||
    number > sites.length - callsAtEachEnd ||
    hits.some((hit) => Math.abs(hit.number - number) <= 2);
  const calls = sites.filter(isShown).map(({ number, call: { caller, server, label, responseBytes, effect } }) => ({
    number,
    caller,
    server,
    label,
    hasResponse: responseBytes !== null,
    ...(effect && { fault: { phase: phaseOf(effect), text: effectText(effect) } }),
  }));
  return { action, reported, calls };
}

export function callDiagram({ action, reported, calls }: CallSequence): Markup {
  const names = [...new Set(calls.flatMap(({ caller, server }) => [caller, server]))];
  const widest = (texts: readonly string[]) =>
    Math.ceil(size.character * Math.max(0, ...texts.map(({ length }) => length + 4)));
  const margin = widest(names) / 2;
  const column = Math.max(size.columnMin, widest([...names, ...calls.map(titleOf)]));
  const xOf = (name: string) => margin + column * names.indexOf(name);
  const rows = calls.flatMap((call, at) => {
    const skipped = call.number - (calls[at - 1]?.number ?? 0) - 1;
    const gap = html`<text x="${margin + 10}" y="24" class="gap">… ${counted(skipped, 'more call')}</text>`;
    return [...(skipped > 0 ? [gap] : []), callRow(call, xOf(call.caller), xOf(call.server))];
  });
  const [width, height] = [2 * margin + column * Math.max(0, names.length - 1), size.head + size.row * rows.length];
  const description = calls.map((call) => `${call.caller} to ${call.server}: ${titleOf(call)}`).join('; ');
  return html`<figure class="calls" tabindex="0"><svg role="img" aria-label="${description}" width="${width}" height="${height}">
${names.map((name) => html`<text class="name" x="${xOf(name)}" y="16">${name}</text><path class="life" d="M${xOf(name)} 24V${height}"/>`)}
${rows.map((row, at) => html`<g transform="translate(0 ${size.head + size.row * at})">${row}</g>\n`)}</svg>
<figcaption class="note">${action} ${reported}. Solid arrows are requests, and dashed ones are responses.</figcaption></figure>`;
}

function callRow(call: SequenceCall, callerX: number, serverX: number): Markup {
  const { fault, hasResponse } = call;
  return html`<text x="${Math.min(callerX, serverX) + 10}" y="12" class="${fault ? 'hit' : ''}">${titleOf(call)}</text>
${arrow('request', callerX, serverX, fault?.phase === 'request')}${hasResponse ? arrow('response', serverX, callerX, fault?.phase === 'response') : null}`;
}

/** An arrow that a fault has hit ends in a cross, short of its target. */
function arrow(phase: CallPhase, fromX: number, toX: number, isHit: boolean): Markup {
  const [y, sign] = [phase === 'request' ? 20 : 31, Math.sign(toX - fromX)];
  const endX = isHit ? toX - 30 * sign : toX;
  const tip = isHit ? 'm-5 -5l10 10m0 -10l-10 10' : `m${-7 * sign} -4l${7 * sign} 4l${-7 * sign} 4`;
  return html`<g class="${phase}${isHit ? ' hit' : ''}"><path d="M${fromX} ${y}H${endX}"/><path d="M${endX} ${y}${tip}"/></g>`;
}

function titleOf({ number, label, fault }: SequenceCall): string {
  return `${number}. ${label}${fault ? ` (${fault.text})` : ''}`;
}
