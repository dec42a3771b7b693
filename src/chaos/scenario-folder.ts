/** Finds the scenarios that a folder stands for. */

import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { readTextFile, yamlBytesMax } from '../base/files/text-file.ts';
import { YamlText } from '../base/files/yaml.ts';
import { tryOr } from '../base/try-or.ts';
import { evidenceNames } from './evidence/folder.ts';

/** Where the searches of 0.11.0 have put the scenarios that they did not count as findings. */
const notesFolder = 'notes';
const scenarioName = /^(?!\.|clusterctl\.).*\.ya?ml$/;

/**
 * Returns the YAML files in a folder, and then those with `steps` in its subfolders, sorted by name. Returns the path
 * itself if it is no folder, or has no scenario, so that reading it gives the error.
 */
export function scenarioFilesAt(path: string): readonly string[] {
  const found = tryOr(() => [...yamlFilesIn(path), ...subfoldersOf(path).flatMap(scenariosBelow)], []);
  return found.length === 0 ? [path] : found;
}

/** Says why `scenarioFilesAt` has returned this folder. Null if the path is no folder that can be listed. */
export function emptyFolderText(path: string): string | null {
  if (tryOr(() => readdirSync(path), null) === null) return null;
  const notes = join(path, notesFolder);
  return scenarioFilesAt(notes).includes(notes)
    ? 'is a directory, and has no scenarios (*.yaml)'
    : `has only notes, which are skipped: pass ${notes} to run them`;
}

/** A subfolder that cannot be read is returned itself, because it may hide a scenario. */
function scenariosBelow(folder: string): readonly string[] {
  return tryOr(() => {
    const evidence = evidenceNames(folder);
    const files = entriesOf(folder).flatMap((entry) =>
      entry.isFile() && scenarioName.test(entry.name) && !evidence.includes(entry.name) ? join(folder, entry.name) : [],
    );
    return [...files.filter(mayHaveSteps), ...subfoldersOf(folder).flatMap(scenariosBelow)];
  }, [folder]);
}

function yamlFilesIn(folder: string): readonly string[] {
  return entriesOf(folder).flatMap(({ name }) => (scenarioName.test(name) ? join(folder, name) : []));
}

function subfoldersOf(folder: string): readonly string[] {
  const skipped = [notesFolder, 'node_modules', ...evidenceNames(folder)];
  return entriesOf(folder).flatMap((entry) =>
    entry.isDirectory() && !entry.name.startsWith('.') && !skipped.includes(entry.name) ? join(folder, entry.name) : [],
  );
}

function entriesOf(folder: string) {
  const entries = readdirSync(folder, { withFileTypes: true });
  return entries.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
}

/** A scenario with a syntax error, or one that cannot be read, counts too: it must be reported, not skipped. */
function mayHaveSteps(file: string): boolean {
  return tryOr(() => {
    const { text } = readTextFile(file, Math.max(yamlBytesMax, statSync(file).size));
    if (/^steps\s*:/m.test(text)) return true;
    const read = text.includes('steps') ? new YamlText(text).read() : null;
    return read?.ok === true && Object.hasOwn(Object(read.value), 'steps');
  }, true);
}
