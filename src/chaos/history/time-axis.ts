/** Draws a witness for people. Time goes down, and each operation has a bar from its call to its return. */
import type { WitnessEntry } from './verdict.ts';

/** An event beside the operations, such as the restart of a member. */
export interface AxisNote {
  readonly ms: number;
  readonly who: string;
  readonly text: string;
}

type Moment =
  | { readonly ms: number; readonly type: 'call' | 'return' | 'told'; readonly entry: WitnessEntry }
  | { readonly ms: number; readonly type: 'note'; readonly entry: AxisNote };

const marks = { call: '┬', return: '┴', told: '•', note: '·' } as const;
const timeDigits = 3;

/** Returns a line for each moment at which something began or ended. */
export function timeAxis(witness: readonly WitnessEntry[], notes: readonly AxisNote[] = []): string[] {
  const noted = notes.map((entry): Moment => ({ ms: entry.ms, type: 'note', entry }));
  const moments = [...witness.flatMap(momentsOf), ...noted].sort((a, b) => a.ms - b.ms);
  const times = ['ms', ...moments.map(({ ms }) => ms.toFixed(timeDigits))];
  const timeWidth = Math.max(...times.map((time) => time.length));
  const whoWidth = Math.max(...moments.map(({ entry }) => entry.who.length));
  const bars = barsOf(moments);
  const barsWidth = Math.max(...bars.map((bar) => bar.length));
  const lines = moments.map((moment, at) => {
    const { who } = moment.entry;
    return `  ${(bars[at] ?? '').padEnd(barsWidth)}  ${who.padEnd(whoWidth)}  ${textOf(moment)}`;
  });
  return times.map((time, at) => time.padStart(timeWidth) + (lines[at - 1] ?? ''));
}

function momentsOf(entry: WitnessEntry): Moment[] {
  const { callMs, returnMs } = entry;
  if (returnMs === callMs) return [{ ms: callMs, type: 'told', entry }];
  const call: Moment = { ms: callMs, type: 'call', entry };
  return returnMs === null ? [call] : [call, { ms: returnMs, type: 'return', entry }];
}

/** Returns the bars of all operations that are going on at each moment. A bar keeps its column until it ends. */
function barsOf(moments: readonly Moment[]): string[] {
  const columns: (Moment['entry'] | null)[] = [];
  return moments.map(({ type, entry }) => {
    const free = columns.includes(null) ? columns.indexOf(null) : columns.length;
    const column = type === 'return' ? columns.indexOf(entry) : free;
    columns[column] = entry;
    const bars = columns.map((other, at) => (at === column ? marks[type] : other === null ? ' ' : '│'));
    if (type !== 'call') columns[column] = null;
    return bars.join(' ');
  });
}

function textOf({ type, entry }: Moment): string {
  if (type === 'note') return entry.text;
  const { request, answer, line, returnMs } = entry;
  if (type === 'return') return `→ ${answer}`;
  const told = type === 'told' ? `: ${answer}` : returnMs === null ? `, ${answer}` : '';
  return `${request}${told}  (line ${line})`;
}
