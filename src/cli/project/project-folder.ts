/** Finds the project that the working folder belongs to, so that commands work in its subfolders as those of git do. */
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { defaultProcfile } from '../../run/options.ts';
import { readOrigins } from '../../supervisor/control/origin.ts';
import { realPath } from '../../supervisor/control/path.ts';
import { settingsFiles } from './read-settings.ts';

/** A folder with one of these is a project of its own, even inside another. */
const signs = [defaultProcfile, 'Procfile.dev', '.clusterctl', '.git', ...settingsFiles];

/** Returns the nearest folder, from the working one upwards, that is a project or has started a run. Without one, returns the working folder. */
export function projectFolder(): string {
  const here = process.cwd();
  if (isProject(here)) return here;
  const started = new Set(readOrigins().flatMap(({ folders }) => folders));
  // The folders in these have nothing to do with each other.
  const shared = ['/', '/tmp', tmpdir(), process.env['HOME'] || '/'].map(realPath);
  for (let folder = here; !shared.includes(folder); folder = dirname(folder))
    if (started.has(folder) || isProject(folder)) return folder;
  return here;
}

function isProject(folder: string): boolean {
  return signs.some((name) => existsSync(join(folder, name)));
}
