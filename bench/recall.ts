/**
 * Measures the recall of `chaos explore`: which planted Raft bugs an unaided search finds in real member processes, when, and by which
 * trial. It then replays the scenario of each finding.
 * The members have etcd's timers, and a low snapshot threshold. `support/recall-bugs.ts` lists the bugs.
 *
 *   npm run bench -- recall [NAME… | --sample 1..5] [--seconds 300] [--seed 1] [--jobs N] [--clusterctl CHECKOUT] [--out FOLDER]
 *   npm run bench -- recall NAME… --build --out FOLDER
 *   npm run bench -- recall --list
 *
 * Without names, it searches the controls, which have no bug, and all observable bugs: that takes up to five hours. It exits with 1 if
 * a control does not pass. `--sample N` is every fifth of the first 45 bugs, from the Nth on.
 * `--clusterctl` names the built checkout that searches; the members always come from this one. `--out` keeps
 * the projects, with the output and the report of each search. `--build` only writes the projects, and prints their scenario files.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { stringify } from 'yaml';
import { extentText, rateText } from '../src/chaos/search/result.ts';
import { type RecallBug, recallBugs } from './support/recall-bugs.ts';
import { failsAgain, programOf, refuse, runSearch, type Search } from './support/search.ts';

type Edits = ReadonlyMap<string, (source: string) => string>;

// These scripts locate the sources from their own paths, so they must stay out of the bundle.
const { readMutants }: { readMutants(): ReadonlyMap<string, { readonly what: string; readonly edits: Edits }> } =
  await import(pathToFileURL('scripts/mutants.mjs').href);
const { bundleMember }: { bundleMember(folder: string, edits: Edits): Promise<void> } = await import(
  pathToFileURL('scripts/bundle-member.mjs').href
);

const controls: readonly RecallBug[] = [
  { name: 'control', members: 3 },
  { name: 'control-4', members: 4 },
  { name: 'control-5', members: 5 },
];
const all = [...controls, ...recallBugs];
const nameWidth = Math.max(...all.map(({ name }) => name.length));
const mutants = readMutants();

const { values, positionals } = parseArgs({
  args: process.argv.slice(2),
  options: {
    seconds: { type: 'string', default: '300' },
    seed: { type: 'string', default: '1' },
    jobs: { type: 'string' },
    sample: { type: 'string' },
    clusterctl: { type: 'string', default: '.' },
    out: { type: 'string' },
    build: { type: 'boolean', default: false },
    list: { type: 'boolean', default: false },
  },
  allowPositionals: true,
});
const limitSeconds = Number(values.seconds);
if (!Number.isInteger(limitSeconds) || limitSeconds < 1)
  refuse(`invalid --seconds ${values.seconds}: expected a positive integer`);
if (values.build && (values.out === undefined || positionals.length === 0))
  refuse('--build requires --out FOLDER and the name of a bug');
const program = programOf(values.clusterctl);
if (values.sample !== undefined && (!/^[1-5]$/.test(values.sample) || positionals.length > 0))
  refuse(`invalid --sample ${values.sample}: expected a number from 1 to 5, and no names`);
const unnamed =
  values.sample === undefined
    ? all.filter(({ unobservable }) => unobservable === undefined)
    : recallBugs.slice(0, 45).filter((_, at) => (at % 5) + 1 === Number(values.sample));
const chosen =
  positionals.length === 0
    ? unnamed
    : positionals.map(
        (name) => all.find((bug) => bug.name === name) ?? refuse(`unknown bug ${name}: --list prints the names`),
      );

if (values.list) printList();
else {
  const folder = resolve(values.out ?? mkdtempSync(join(tmpdir(), 'clusterctl-bench-')));
  try {
    if (values.build) for (const bug of chosen) printProject(await buildProject(bug, folder));
    else await printRecall(folder);
  } finally {
    if (values.out === undefined) rmSync(folder, { recursive: true });
  }
}

async function printRecall(folder: string): Promise<void> {
  const args = ['explore.yaml', `--for=${limitSeconds}s`, `--seed=${values.seed}`, '--max-findings=1'];
  if (values.jobs !== undefined) args.push(`--jobs=${values.jobs}`);
  const times: number[] = [];
  const found = new Set<RecallBug>();
  let replayed = 0;
  const isScored = (bug: RecallBug) => !controls.includes(bug) && bug.unobservable === undefined;
  for (const bug of chosen) {
    const project = await buildProject(bug, folder);
    const search = await runSearch(program, project, args);
    const finding = search.result.findings.find(({ outcome }) => outcome === 'failed');
    const hasFailedAgain = finding !== undefined && (await failsAgain(program, project, finding.file));
    const replay = finding === undefined ? '' : `; its replay ${hasFailedAgain ? 'failed' : 'did not fail'}`;
    printRow(bug, searchText(search) + replay);
    if (isScored(bug) && hasFailedAgain) replayed++;
    if (controls.includes(bug) && search.result.outcome !== 'passed') process.exitCode = 1;
    if (isScored(bug) && search.foundSeconds !== null) times.push(search.foundSeconds);
    if ((search.foundSeconds ?? Number.POSITIVE_INFINITY) <= limitSeconds) found.add(bug);
  }
  const inTime = times.filter((seconds) => seconds <= limitSeconds).length;
  const late = times.length > inTime ? `, and ${times.length - inTime} later` : '';
  console.log(`found ${inTime} of ${chosen.filter(isScored).length} within ${limitSeconds} s${late} (goal: 4 of 5)`);
  console.log(`scenarios that failed again: ${replayed} of ${times.length}`);
  const harmful = chosen.filter((bug) => isScored(bug) && bug.harmless === undefined);
  console.log(`without the harmless bugs: ${harmful.filter((bug) => found.has(bug)).length} of ${harmful.length}`);
  console.log(`load average: ${loadavg()[1]?.toFixed(1)}`);
}

/** Returns the folder of the project, which has the member and `explore.yaml`. */
async function buildProject(bug: RecallBug, parent: string): Promise<string> {
  const edits: Edits | undefined = controls.includes(bug) ? new Map() : mutants.get(bug.name)?.edits;
  if (edits === undefined) throw new Error(`${bug.name} is not in test/simulator/mutants`);
  const project = join(parent, bug.name);
  const member = join(project, 'member');
  mkdirSync(member, { recursive: true });
  await bundleMember(member, edits);
  const flags = { 'snapshot-count': 100, 'snapshot-catchup-entries': 50 };
  const cluster = { members: bug.members, etcd: join(member, 'shims'), recovery: 'etcd', flags };
  writeFileSync(join(project, 'explore.yaml'), stringify({ cluster }));
  return project;
}

function searchText({ result, foundSeconds }: Search): string {
  const finding = result.findings.find(({ outcome }) => outcome === 'failed');
  if (finding === undefined || foundSeconds === null)
    return `${result.outcome}: ${result.extent.planned === 0 ? result.summary : extentText(result.extent)}`;
  const trial = result.trials.find(({ finding: file }) => file === finding.file);
  const cause = trial === undefined ? finding.faults || 'no fault' : `${trial.phase}: ${trial.faults}`;
  return `found after ${foundSeconds.toFixed(0)} s by ${cause}; ${finding.check} failed, ${rateText(finding)}`;
}

function printProject(project: string): void {
  const file = join(project, 'explore.yaml');
  console.log(`# ${file}\n${readFileSync(file, 'utf8')}`);
}

function printList(): void {
  for (const bug of all) {
    const what = mutants.get(bug.name)?.what ?? 'no bug';
    printRow(bug, bug.unobservable === undefined ? what : `${what} (unobservable: ${bug.unobservable})`);
  }
}

function printRow({ name, members }: RecallBug, text: string): void {
  console.log(`${name.padEnd(nameWidth)}  ${members}  ${text}`);
}
