/** Lists the histories that differ from a given one in one field, one item of a list, one line, or the time of one operation. */

import { isObject } from '../../../src/base/json/json-check.ts';
import type { Line } from './model.ts';

export interface Mutant<T> {
  /** What has changed, such as `put.revision`, `put.key unheard-of` or `events.events dropped`. */
  readonly kind: string;
  readonly value: T;
}

/** Fields that only name something. */
const names = ['version', 'client', 'member'];

export function mutantsOf<T extends Line>(lines: readonly T[]): Mutant<readonly T[]>[] {
  const texts = new Map<string, Set<unknown>>();
  JSON.stringify(lines, (field, value: unknown) => {
    if (typeof value === 'string') texts.set(field, (texts.get(field) ?? new Set(['other'])).add(value));
    return value;
  });
  const lastMs = Math.max(...lines.map((line) => Number(line['return'] ?? line['at'] ?? 0)));

  const othersOf = (field: string, value: unknown): readonly unknown[] => {
    if (names.includes(field)) return [];
    if (field === 'at') return [0, lastMs];
    if (field === 'outcome') return ['failed', 'unknown'].filter((one) => one !== value);
    if (field === 'call') return [0];
    if (field === 'return') return [lastMs];
    // Revision 0 would mean that the client did not record it.
    if (typeof value === 'number')
      return [value - 1, value + 1].filter((one) => one > 0 || !/^(mod)?revision$/i.test(field));
    if (typeof value === 'boolean') return [!value];
    if (field === 'type') return value === 'put' ? ['delete'] : [];
    // The texts before and after it in the history are the likeliest to be confused with it.
    const all = [...(texts.get(field === 'prevValue' ? 'value' : field) ?? [])];
    const at = all.indexOf(value);
    const missing = field === 'value' ? [null] : field === 'prevValue' ? [undefined] : [];
    return [...new Set([all.at(at - 1), all.at((at + 1) % all.length), ...missing])].filter((one) => one !== value);
  };
  const ofList = (kind: (item: unknown) => string, items: readonly unknown[]): Mutant<unknown[]>[] =>
    items.flatMap((item, at) => [
      { kind: `${kind(item)} dropped`, value: items.toSpliced(at, 1) },
      { kind: `${kind(item)} repeated`, value: items.toSpliced(at, 0, item) },
      ...(isObject(item) ? ofObject(kind(item), item) : []).map((one) => ({
        ...one,
        value: items.with(at, one.value),
      })),
    ]);
  const ofObject = (kind: string, object: Line): Mutant<Line>[] => [
    ...Object.entries(object).flatMap(([field, value]) => {
      const path = `${kind}.${field}`;
      const others = Array.isArray(value)
        ? [
            ...ofList(() => path, value),
            ...(value.length > 1 ? [{ kind: `${path} overwritten`, value: value.with(1, value[0]) }] : []),
          ]
        : othersOf(field, value).map((other) => ({
            kind: other === 'other' ? `${path} unheard-of` : path,
            value: other,
          }));
      return others.map((one) => ({ ...one, value: { ...object, [field]: one.value } }));
    }),
    ...('call' in object ? [0, lastMs + 1] : []).map((ms) => ({
      kind: `${kind} moved`,
      value: { ...object, call: ms, return: ms },
    })),
  ];

  const [first, ...rest] = lines;
  // A mutant has the fields of its original, and a test that cares about their values parses it first.
  return ofList((line) => String((line as Line)['type']), rest).map(({ kind, value }) => ({
    kind,
    value: [first, ...value] as T[],
  }));
}
