/** Tells the evidence in a folder from other files there. The user names the folder, which may well be that of a project. */

import { mkdirSync, readdirSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** This file lists the names in its folder that hold evidence, one a line. Nothing else is ever deleted. */
const markName = '.clusterctl-evidence';
/** What every run may write. */
const usual = [
  'scenario.yaml',
  'history.jsonl',
  'recording.jsonl',
  'result.json',
  'junit.xml',
  'summary.md',
  'report.html',
  'logs',
];
/** The data of the members, which only some runs keep. */
const dataName = 'data';
const all = [...usual, dataName];

/** No file system takes names with more than 255 bytes, and a character has up to four. */
const nameMax = 60;

/**
 * Returns the name of the folder for one of several runs. Whatever the scenario is called, it is a single name that is not hidden, and that CI
 * systems can upload.
 */
export function folderName(scenario: string, seed: number): string {
  const name = scenario.replace(/[^\p{L}\p{M}\p{N}._ -]/gu, '-').replace(/^\./, '-');
  return `${[...name].slice(0, nameMax).join('')}-${seed}`;
}

/**
 * Prepares an existing folder for the evidence of a run, and deletes that of an earlier one. If there are files of somebody else in its
 * place, it returns their names and changes nothing.
 */
export function takeFolder(folder: string): readonly string[] {
  const present = new Set(readdirSync(folder));
  const evidence = evidenceIn(folder, present);
  const others = all.filter((name) => present.has(name) && !evidence.includes(name));
  if (others.length > 0) return others;
  clearFolder(folder);
  mark(folder, usual);
  return [];
}

/** Creates a folder if necessary, and takes it. Throws if other files are in the way. */
export function createEvidenceFolder(folder: string): void {
  mkdirSync(folder, { recursive: true });
  const others = takeFolder(folder).join(', ');
  if (others !== '')
    throw new Error(`${folder} has files that are not from an earlier run: ${others}: choose another --report`);
}

/** Deletes the evidence of earlier runs, of one scenario or of several. Files of somebody else stay, with their folders. */
export function clearFolder(folder: string): void {
  deleteEvidence(folder);
  clearRuns(folder);
}

/** Deletes the evidence of earlier runs that have folders in this one (`folderName`). */
function clearRuns(folder: string): void {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (!entry.isDirectory() || !/-\d+$/.test(entry.name) || !deleteEvidence(path)) continue;
    if (readdirSync(path).length === 0) rmdirSync(path);
  }
}

/** Returns false if there is none. */
function deleteEvidence(folder: string): boolean {
  const evidence = evidenceNames(folder);
  for (const name of all) if (evidence.includes(name)) rmSync(join(folder, name), { recursive: true, force: true });
  rmSync(join(folder, markName), { force: true });
  return evidence.length > 0;
}

/** Creates the folder for the data of the members, and returns its path. Throws the error of the system if the name is taken. */
export function makeDataFolder(folder: string): string {
  const path = join(folder, dataName);
  mkdirSync(path, { mode: 0o700 });
  mark(folder, all);
  return path;
}

function mark(folder: string, names: readonly string[]): void {
  writeFileSync(join(folder, markName), `${names.join('\n')}\n`);
}

/** Returns the names in a folder that hold the evidence of a run. */
export function evidenceNames(folder: string): readonly string[] {
  return evidenceIn(folder, new Set(readdirSync(folder)));
}

function evidenceIn(folder: string, present: ReadonlySet<string>): readonly string[] {
  const read = (name: string) => (present.has(name) ? readFileSync(join(folder, name), 'utf8') : '');
  if (present.has(markName)) return read(markName).split('\n');
  // The results of several scenarios may be in a folder that has no other evidence.
  return read('junit.xml').includes('<testsuite id="0" package="chaos" ') ? ['junit.xml'] : [];
}
