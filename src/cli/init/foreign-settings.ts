/** Carries the settings of another supervisor over. Pure. */
import type { Note } from '../../base/files/foreign-file.ts';
import { configSchema } from '../../supervisor/config/schema.ts';
import type { RawSettings } from '../../supervisor/config/setting-table.ts';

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
