/** Draws the calls of an action as a sequence diagram. Pure. */
import { counted } from '../../base/text/english.ts';
import { abridged } from '../../base/text/shortened.ts';
import type { CallPhase } from '../../faults/model/call.ts';
import type { CallSequence, SequenceCall } from '../result/call-sequence.ts';
import { type WriteComparison, writesText } from '../result/write-comparison.ts';
import { actionPhrase } from '../scenario/from-commands.ts';
import { html, type Markup } from './markup.ts';

interface Row extends Pick<SequenceCall, 'caller' | 'server'> {
  readonly type: 'call' | 'folded' | 'committed' | 'missing' | 'doubled';
  readonly text: string;
  readonly transaction?: number | undefined;
  readonly call?: SequenceCall;
}

/** In pixels. */
const size = { head: 34, character: 7.4, columnMin: 150, box: 10 } as const;
const heights = { call: 46, folded: 24, committed: 24, missing: 36, doubled: 24 } as const;
const textCharsMax = 90;
const committedLine = /(.{1,44}|[^,]+)(?:, |$)/g;

export function callDiagram({ action, reported, calls, writes }: CallSequence): Markup {
  const rows = [...callRows(calls), ...(writes === undefined ? [] : differenceRows(writes))];
  const names = [...new Set(rows.flatMap(({ caller, server }) => [caller, server]))];
  const widthOf = ({ length }: string) => Math.ceil(size.character * (Math.min(length, textCharsMax) + 4));
  const margin = Math.max(0, ...names.map(widthOf)) / 2;
  const leftOf = ({ caller, server }: Row) => Math.min(names.indexOf(caller), names.indexOf(server));
  const columns = names.map((_, at) =>
    Math.max(size.columnMin, 2 * margin, ...rows.filter((row) => leftOf(row) === at).map(({ text }) => widthOf(text))),
  );
  const xOf = (name = '') => columns.slice(0, names.indexOf(name)).reduce((x, column) => x + column, margin);
  const yOf = (at: number) => rows.slice(0, at).reduce<number>((y, { type }) => y + heights[type], size.head);
  const boxes = [...Map.groupBy(rows, ({ transaction }) => transaction)].flatMap(([transaction, [first, ...rest]]) => {
    if (transaction === undefined || first === undefined) return [];
    const [top, bottom] = [yOf(rows.indexOf(first)), yOf(rows.indexOf(rest.at(-1) ?? first) + 1)];
    const boxWidth = Math.abs(xOf(first.server) - xOf(first.caller)) + 2 * size.box;
    return html`<rect x="${xOf(names[leftOf(first)]) - size.box}" y="${top - 3}" width="${boxWidth}" height="${bottom - top - 4}" rx="5"/>`;
  });
  const [width, height] = [xOf(names.at(-1)) + margin, yOf(rows.length)];
  const hit = calls.filter(({ fault }) => fault).map((call) => ` The fault hit call ${titleOf(call)}.`);
  const whole = [
    ...calls.map(titleOf),
    ...rows.filter(({ type }) => type === 'missing' || type === 'doubled').map(({ text }) => text),
  ];
  const isAbridged = whole.some((line) => line.length > textCharsMax || !rows.some(({ text }) => text === line));
  const description = rows.map(({ caller, server, text }) => `${caller} to ${server}: ${text}`).join('; ');
  return html`<figure class="calls"><div class="scrolls" tabindex="0"><svg role="img" aria-label="${description}" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}">
${boxes}${names.map((name) => html`<text class="name" x="${xOf(name)}" y="16">${name}</text><path class="life" d="M${xOf(name)} 24V${height}"/>`)}
${rows.map((row, at) => html`<g class="${row.type}" transform="translate(0 ${yOf(at)})">${drawRow(row, xOf(row.caller), xOf(row.server))}</g>\n`)}</svg></div>
<figcaption class="note">${actionPhrase(action).replace(/^the /, 'The ')} ${reported}.${hit} Solid arrows are requests, and dashed ones are responses.${boxes.length === 0 ? '' : ' Boxes are transactions.'}${calls.some(({ isExtra }) => isExtra) ? ' + marks a call that the action does not usually make.' : ''}</figcaption></figure>
${isAbridged ? html`<details><summary>Each call in full</summary><pre>${whole.join('\n')}</pre></details>` : null}`;
}

/** Folds consecutive reads into one row, and likewise the repetitions of a statement with the reads between them. */
function callRows(calls: readonly SequenceCall[]): readonly Row[] {
  const groups: [SequenceCall, ...SequenceCall[]][] = [];
  for (const [at, call] of calls.entries()) {
    const group = groups.at(-1);
    const nextWrite = calls.slice(at).find(({ isRead }) => !isRead) ?? call;
    const isAdjacent = call.omitted === undefined && calls[at - 1]?.number === call.number - 1;
    if (group && isAdjacent && isFoldable(group[0], call, nextWrite)) group.push(call);
    else groups.push([call]);
  }
  return groups.flatMap((group) => {
    const [call] = group;
    const { caller, server, transaction, omitted, committed } = call;
    const place = { caller, server, transaction };
    const rows: Row[] = [];
    if (omitted !== undefined)
      rows.push({ caller, server, type: 'folded', text: `… ${counted(omitted, 'more call')}` });
    if (call.isRead && !call.fault) rows.push({ ...place, type: 'folded', text: groupText(group) });
    else rows.push({ ...place, type: 'call', text: groupText(group), call });
    for (const [, line] of committed === undefined ? [] : `committed: ${committed}`.matchAll(committedLine))
      rows.push({ ...place, type: 'committed', text: `✓ ${line}` });
    return rows;
  });
}

function isFoldable(first: SequenceCall, call: SequenceCall, nextWrite: SequenceCall): boolean {
  const isPlain = (other: SequenceCall): boolean =>
    other.fault === undefined &&
    other.committed === undefined &&
    (['caller', 'server', 'transaction', 'isExtra'] as const).every((key) => other[key] === first[key]);
  if (!isPlain(first) || !isPlain(call)) return false;
  return first.isRead ? call.isRead === true : isPlain(nextWrite) && nextWrite.label === first.label;
}

function groupText(group: readonly [SequenceCall, ...SequenceCall[]]): string {
  const [first] = group;
  if (group.length === 1) return titleOf(first);
  const reads = group.filter(({ isRead }) => isRead).length;
  const parts = [
    ...(first.isRead ? [] : [`${first.label} × ${group.length - reads}`]),
    ...(reads === 0 ? [] : [counted(reads, 'read')]),
  ];
  return `${first.isExtra ? '+' : `${first.number}–${first.number + group.length - 1}.`} ${parts.join(', ')}`;
}

function differenceRows(writes: WriteComparison): readonly Row[] {
  return (['missing', 'doubled'] as const).flatMap((type) =>
    writes[type].map((write) => ({ ...write, type, text: `✗ ${type}: ${writesText([write])}` })),
  );
}

function drawRow({ type, text, call }: Row, callerX: number, serverX: number): Markup {
  const phase = call?.fault?.phase;
  return html`<text x="${Math.min(callerX, serverX) + 10}" y="12" class="${phase ? 'hit' : ''}">${abridged(text, textCharsMax)}</text>
${call || type === 'missing' ? arrow('request', callerX, serverX, phase === 'request') : null}${call?.hasResponse ? arrow('response', serverX, callerX, phase === 'response') : null}`;
}

/** An arrow that a fault has hit ends in a cross, short of its target. */
function arrow(phase: CallPhase, fromX: number, toX: number, isHit: boolean): Markup {
  const [y, sign] = [phase === 'request' ? 20 : 31, Math.sign(toX - fromX)];
  const endX = isHit ? toX - 30 * sign : toX;
  const tip = isHit ? 'm-5 -5l10 10m0 -10l-10 10' : `m${-7 * sign} -4l${7 * sign} 4l${-7 * sign} 4`;
  return html`<g class="${phase}${isHit ? ' hit' : ''}"><path d="M${fromX} ${y}H${endX}"/><path d="M${endX} ${y}${tip}"/></g>`;
}

function titleOf({ number, isExtra, label, fault }: SequenceCall): string {
  return `${isExtra ? '+' : `${number}.`} ${label}${fault ? ` (${fault.text})` : ''}`;
}
