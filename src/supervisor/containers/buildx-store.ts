/**
 * Keeps the builds of an observed Compose client away from the observing socket. Compose passes its own endpoint on to
 * buildx, which would build there, and erase the user's choice of a builder, since that is stored for one endpoint.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseObject } from '../../base/json/json-check.ts';
import { namesIn, readIfThere } from '../small-files.ts';
import type { Announcement } from './shim-script.ts';

/**
 * Writes a store for buildx that links to the user's. Its choice holds for every endpoint, and its default builder is
 * the user's engine. Returns the name of the builder that the user has chosen, or null. Throws if it cannot write.
 */
export function writeBuildxStore(folder: string, announcement: Announcement): string | null {
  const { engine, buildxStore } = announcement;
  const link = (subfolder: string, except: readonly string[]) => {
    mkdirSync(join(folder, subfolder), { recursive: true });
    for (const name of namesIn(join(buildxStore, subfolder)).filter((one) => !except.includes(one)))
      symlinkSync(join(buildxStore, subfolder, name), join(folder, subfolder, name));
  };
  link('', ['current', 'defaults', 'instances']);
  link('instances', ['default']);
  // Without a driver, buildx chooses that of the engine, which it refuses by name.
  const ofEngine = { Name: 'default', Nodes: [{ Name: 'default', Endpoint: `unix://${engine}` }] };
  writeFileSync(join(folder, 'instances/default'), JSON.stringify(ofEngine));
  const chosen = chosenBuilder(announcement);
  writeFileSync(join(folder, 'current'), JSON.stringify({ Name: chosen ?? 'default', Global: true }));
  return chosen;
}

/** `buildx use` writes `current`, and with `--default` also a file that is named after the context or endpoint. */
function chosenBuilder({ context, engine, buildxStore }: Announcement): string | null {
  const key = context === 'default' ? `unix://${engine}` : context;
  const builders = namesIn(join(buildxStore, 'instances'));
  const current = parseObject(readIfThere(join(buildxStore, 'current'))) ?? {};
  const isCurrent = current['Name'] !== '' && (current['Global'] === true || current['Key'] === key);
  const hash = createHash('sha256').update(key).digest('hex').slice(0, 20);
  const name = isCurrent ? current['Name'] : readIfThere(join(buildxStore, 'defaults', hash));
  return builders.find((builder) => builder === name) ?? null;
}
