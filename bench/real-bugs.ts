/**
 * Measures which reported bugs of released Raft libraries an unaided `chaos explore` finds, and when. `real-bugs/bugs.ts`
 * lists the bugs, their releases and the controls.
 *
 *   npm run bench -- real-bugs [NAME…] [--controls skip|only] [--for 5m] [--seed N] [--jobs N] [--max-findings N]
 *                              [--clusterctl CHECKOUT] [--out FOLDER]
 *   npm run bench -- real-bugs [NAME…] --build [--out FOLDER]
 *   npm run bench -- real-bugs [NAME…] --score FOLDER
 *   npm run bench -- real-bugs --list
 *
 * A NAME is a library. It exits with 1 if a control has a finding that no known bug of the control explains.
 * `--clusterctl` names the built checkout that searches; the stores always come from this one. `--out` keeps the projects,
 * with the output and the report of each search. `--score` searches nothing, and scores each `LIBRARY-VERSION/report`
 * of such a folder. `--build` only builds the stores, once, into ~/.cache/clusterctl/real-bugs, and writes the projects.
 */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { homedir, loadavg, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { extentText } from '../src/chaos/search/result.ts';
import { type Bug, bugsIn, type Case, cases, type Release } from './real-bugs/bugs.ts';
import { readReport } from './real-bugs/report.ts';
import { bugText, findingText, score } from './real-bugs/score.ts';
import { writeProject } from './real-bugs/stores.ts';
import { programOf, refuse, runSearch } from './support/search.ts';

/** A release to search, and the bugs that it has. */
interface Subject extends Release {
  readonly isControl: boolean;
  readonly bugs: readonly Bug[];
}

const { values, positionals } = parseArgs({
  args: process.argv.slice(2),
  options: {
    for: { type: 'string', default: '5m' },
    seed: { type: 'string' },
    jobs: { type: 'string' },
    'max-findings': { type: 'string' },
    controls: { type: 'string' },
    clusterctl: { type: 'string', default: '.' },
    out: { type: 'string' },
    score: { type: 'string' },
    build: { type: 'boolean', default: false },
    list: { type: 'boolean', default: false },
  },
  allowPositionals: true,
});
if (![undefined, 'skip', 'only'].includes(values.controls))
  refuse(`invalid --controls ${values.controls}: expected skip or only`);
const chosen =
  positionals.length === 0
    ? cases
    : positionals.map(
        (name) =>
          cases.find(({ release }) => release.library === name) ??
          refuse(`unknown library ${name}: --list prints the names`),
      );
const subjects = chosen
  .flatMap(subjectsOf)
  .filter(({ isControl }) => values.controls !== (isControl ? 'skip' : 'only'));
const nameWidth = Math.max(...cases.flatMap(({ bugs }) => bugs.map(({ name }) => name.length)));

if (values.list) printList();
else if (values.score !== undefined) printSaved(values.score);
else {
  const folder = resolve(values.out ?? mkdtempSync(join(tmpdir(), 'clusterctl-bench-')));
  try {
    await printSearches(folder);
  } finally {
    if (values.out === undefined) rmSync(folder, { recursive: true });
  }
}

function subjectsOf(entry: Case): readonly Subject[] {
  const subjectOf = (release: Release, isControl: boolean) => ({
    ...release,
    isControl,
    bugs: bugsIn(entry, isControl),
  });
  return [subjectOf(entry.release, false), ...(entry.control ? [subjectOf(entry.control, true)] : [])];
}

async function printSearches(folder: string): Promise<void> {
  const program = programOf(values.clusterctl);
  const cache = join(homedir(), '.cache', 'clusterctl', 'real-bugs');
  // All builds come first, so that one that fails costs no search.
  for (const subject of subjects)
    await writeProject(subject.library, subject.version, cache, projectOf(subject, folder));
  if (values.build) return;
  const flags = (['for', 'seed', 'jobs', 'max-findings'] as const).flatMap((name) =>
    values[name] === undefined ? [] : `--${name}=${values[name]}`,
  );
  for (const subject of subjects) {
    await runSearch(program, projectOf(subject, folder), ['kv.yaml', ...flags]);
    printScore(subject, folder);
    printRow('load average', loadavg()[1]?.toFixed(1) ?? '');
  }
}

function printSaved(folder: string): void {
  const saved = subjects.filter((subject) => existsSync(join(projectOf(subject, folder), 'report', 'result.json')));
  if (saved.length === 0) refuse(`invalid --score ${folder}: it has no LIBRARY-VERSION/report/result.json`);
  for (const subject of saved) printScore(subject, folder);
}

function printScore(subject: Subject, folder: string): void {
  const { library, version, isControl } = subject;
  const { exploration, sightings } = readReport(join(projectOf(subject, folder), 'report'));
  const { outcome, extent, summary, seed, findings } = exploration;
  const { bugs, unattributed } = score(subject.bugs, findings, sightings);
  const reach = extent.planned === 0 ? summary : extentText(extent);
  console.log(`${library} ${version}${isControl ? ' (control)' : ''}: ${outcome}; ${reach}; seed ${seed}`);
  for (const entry of bugs) printRow(entry.bug.name, bugText(entry));
  for (const finding of unattributed) printRow('unattributed', findingText(finding));
  if (isControl && unattributed.length > 0) process.exitCode = 1;
}

function printList(): void {
  for (const { release, control, bugs } of chosen) {
    const beside = control === undefined ? 'no control' : `control: ${control.library} ${control.version}`;
    console.log(`${release.library} ${release.version} (${beside})`);
    for (const { name, what, inControl } of bugs)
      printRow(name, inControl ? `${what} (${inControl} in the control)` : what);
  }
}

function projectOf({ library, version }: Release, folder: string): string {
  return join(folder, `${library}-${version}`);
}

function printRow(name: string, text: string): void {
  console.log(`  ${name.padEnd(nameWidth)}  ${text}`);
}
