// `npm run sim:random-bugs`: draws small changes of the member's pure folders at random, and reports those that no seed finds. Whoever
// plants a bug by hand knows where the checks look; chance does not.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { bundleSim } from './bundle-sim.mjs';
import { pureFolders, pureSources } from './pure-sources.mjs';
import { changesIn, withChanges } from './small-changes.mjs';

const usage = `Usage: npm run sim:random-bugs -- [FOLDER…] [--draw D] [--bugs N] [--only B,…] [--seeds N] [--from S] [--jobs J]

  FOLDER…     only these of ${pureFolders.join(', ')}
  --draw D    the same D draws the same changes from the same sources (default: a random number)
  --bugs N    how many changes to draw (default: 100)
  --only B,…  try only the changes with these numbers
  --seeds N   ordinary seeds that each has to survive (default: 50)
  --from S    the first of them (default: 1)
  --jobs J    seeds that run at a time (default: one for each processor)`;

const root = fileURLToPath(new URL('..', import.meta.url));
const bundle = join(root, 'dist', 'sim', 'random-bugs.mjs');
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    draw: { type: 'string', default: String(Math.floor(Math.random() * 2 ** 31)) },
    bugs: { type: 'string', default: '100' },
    only: { type: 'string' },
    seeds: { type: 'string', default: '50' },
    from: { type: 'string', default: '1' },
    jobs: { type: 'string', default: String(availableParallelism()) },
    help: { type: 'boolean', default: false },
  },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const [count, seeds, from, jobs] = ['bugs', 'seeds', 'from', 'jobs'].map(whole);
const possible = pureSources(positionals.length > 0 ? positionals : pureFolders).flatMap(changesOfSource);
const drawn = draw().filter(({ number }) => values.only?.split(',').includes(String(number)) ?? true);
console.log(`draw ${values.draw}: ${drawn.length} of ${possible.length} possible changes`);
await bundleWithSwitches();
process.argv = [process.argv[0], bundle, JSON.stringify({ bugs: drawn.map(describe), seeds, from, jobs })];
await import(pathToFileURL(bundle).href);

function whole(flag) {
  if (!/^[1-9]\d*$/.test(values[flag])) throw new Error(`--${flag} takes a number above 0, not ${values[flag]}`);
  return Number(values[flag]);
}

function changesOfSource(source) {
  const text = readFileSync(join(root, source), 'utf8');
  return changesIn(text).map((change) => ({ ...change, source, line: text.slice(0, change.at).split('\n').length }));
}

/** Gives each change the same chance. Its lot does not depend on other files, so a draw hardly changes when those do. */
function draw() {
  const lotOf = ({ source, line, what }) => createHash('sha256').update(`${values.draw} ${source} ${line} ${what}`);
  return possible
    .map((change) => ({ change, lot: lotOf(change).digest().readUIntBE(0, 6) }))
    .sort((a, b) => a.lot - b.lot)
    .slice(0, count)
    .map(({ change }, at) => ({ ...change, number: at + 1 }));
}

/** All changes are in one bundle, so that V8 compiles the simulator only once. */
function bundleWithSwitches() {
  const switched = drawn.map((change, number) => ({ ...change, number }));
  const sources = [...new Set(drawn.map(({ source }) => source))];
  const ownOf = (path) => switched.filter(({ source }) => source === path);
  const edits = new Map(sources.map((source) => [source, (text) => withChanges(text, ownOf(source))]));
  // A file that the simulator does not use must still be bundled, so that its changes count as survivors.
  const contents = [...sources, 'test/simulator/random-bugs.ts'].map((path) => `import './${path}';`).join('\n');
  const inject = [join(root, 'test', 'simulator', 'bug-switches.ts')];
  return bundleSim(bundle, edits, { entryPoints: [], stdin: { contents, resolveDir: root }, inject, sourcemap: false });
}

function describe({ number, source, line, kind, what }) {
  return `${number}. ${source}:${line}: ${kind}: ${what}`;
}
