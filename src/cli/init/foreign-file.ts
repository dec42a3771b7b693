/** Reads another supervisor's YAML file by a schema of the supported keys, and lists all other keys. Pure. */

import * as z from 'zod';
import { readYaml } from '../../base/files/checked-yaml.ts';
import type { Problem } from '../../base/files/problem.ts';
import type { YamlPath } from '../../base/files/yaml.ts';
import type { ReadScalar } from '../../base/files/yaml-values.ts';
import { ok, type Result } from '../../base/result.ts';
import { configSchema } from '../../supervisor/config/schema.ts';
import type { RawSettings } from '../../supervisor/config/setting-table.ts';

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

/** Returns the settings that `clusterctl.yaml` accepts, and notes the others. */
export function accepted(settings: { readonly [Key in keyof RawSettings]?: unknown }, note: Note): RawSettings {
  const valid: RawSettings = {};
  for (const [key, value] of Object.entries(settings)) {
    if (value === undefined || /^(?:\[\]|\{\})$/.test(JSON.stringify(value))) continue;
    const checked = configSchema.safeParse({ processes: { one: { [key]: value } } });
    if (checked.success) Object.assign(valid, { [key]: value });
    else note([], `${key} cannot be ${JSON.stringify(value)}: ${checked.error.issues[0]?.message}`);
  }
  return valid;
}

/** Returns the entries that the processes of these names have become, and notes those that have become none. */
export function entriesOf(names: readonly string[], entries: ReadonlyMap<string, string>, note: Note): string[] {
  for (const name of names) if (!entries.has(name)) note([], `it does not wait for ${name}, which has no command here`);
  return names.flatMap((name) => entries.get(name) ?? []);
}
