/** Reads another program's YAML file by a schema of the supported keys, and lists all other keys. Pure. */

import * as z from 'zod';
import { ok, type Result } from '../result.ts';
import { readYaml } from './checked-yaml.ts';
import type { Problem } from './problem.ts';
import type { YamlPath } from './yaml.ts';
import type { ReadScalar } from './yaml-values.ts';

/** Records that the value at a path is not carried over as it is. */
export type Note = (path: YamlPath, reason?: string) => void;

export interface ForeignFile<T> {
  readonly data: T;
  readonly note: Note;
  /** Returns the notes so far, in the order of the file. */
  notes(): string[];
}

/** Makes a key optional. A value of another form is noted, like an unknown key, instead of being an error. */
export function maybe<Schema extends z.ZodType>(schema: Schema) {
  return schema.optional().catch(undefined);
}

export const text = maybe(z.string());
export const texts = maybe(z.array(z.string()));
export const flag = maybe(z.stringbool());
export const count = maybe(z.string().regex(/^\d+$/).transform(Number));

/** Reads every value as the text in the file: VERSION: 1.10 must not become 1.1. */
const readScalar: ReadScalar = ({ value, source }) => (value === null ? null : (source ?? String(value)));

export function readForeignFile<T>(
  file: string,
  content: string,
  schema: z.ZodType<T>,
): Result<ForeignFile<T>, readonly Problem[]> {
  const format = { keysAt: () => [], nameOf: (path: YamlPath) => path.join('.'), readScalar };
  const whole = readYaml(file, content, { ...format, schema: z.unknown() });
  if (!whole.ok) return whole;
  const known = readYaml(file, content, { ...format, schema });
  if (!known.ok) return known;
  const { data, problemsOf } = known.value;
  const noted: Problem[] = [];
  const note: Note = (path, reason) => {
    const message = reason === undefined ? path.join('.') : `${path.join('.')}: ${reason}`;
    noted.push(...problemsOf([{ path, target: 'key', message }]));
  };
  for (const path of droppedPaths(whole.value.data, data, [])) note(path);
  const notes = () => noted.sort((a, b) => a.line - b.line).map(({ line, message }) => `${file}:${line}: ${message}`);
  return ok({ data, note, notes });
}

function* droppedPaths(whole: unknown, known: unknown, path: YamlPath): Generator<YamlPath> {
  // By convention, keys with `x-` only hold anchors.
  if (whole === null || String(path[0]).startsWith('x-')) return;
  if (known === undefined) yield path;
  else if (typeof whole === 'object') {
    const kept = new Map(Object.entries(known ?? {}));
    for (const [key, value] of Object.entries(whole))
      yield* droppedPaths(value, kept.get(key), [...path, Array.isArray(whole) ? Number(key) : key]);
  }
}
