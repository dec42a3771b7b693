// `npm run sim:coverage`: runs ordinary seeds, and reports which lines of the member's pure folders they have not reached. A line counts if
// it has a word that is left when the types are removed. It is reached if V8 has run the first such word.
import { readFileSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import { SourceMap } from 'node:module';
import { join, posix } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { bundleSim } from './bundle-sim.mjs';
import { pureFolders, pureSources } from './pure-sources.mjs';

const usage = `Usage: npm run sim:coverage -- [FOLDER…] [--seeds N] [--from S]

  FOLDER…     only these of ${pureFolders.join(', ')}
  --seeds N   how many seeds to run (default: 200)
  --from S    the first of them (default: 1)`;

const root = fileURLToPath(new URL('..', import.meta.url));
const bundle = join(root, 'dist', 'sim', 'coverage.mjs');
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seeds: { type: 'string', default: '200' },
    from: { type: 'string', default: '1' },
    help: { type: 'boolean', default: false },
  },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const folders = positionals.length > 0 ? positionals : pureFolders;
const sources = pureSources(folders);
await bundleWithAll();
const code = readFileSync(bundle, 'utf8');
report(linesOf(await runSeeds(Number(values.from), Number(values.seeds))));

/** Bundles the simulator with all code of the folders, so that what it does not import counts as missed. */
function bundleWithAll() {
  const contents = [
    "export { runScenario } from './test/simulator/run.ts';",
    "export { scenarioOf } from './test/simulator/scenario.ts';",
    ...sources.map((source) => `import './${source}';`),
  ].join('\n');
  const options = { entryPoints: [], stdin: { contents, resolveDir: root }, treeShaking: false, sourcemap: 'external' };
  return bundleSim(bundle, undefined, options);
}

/** Returns a byte for each character of the bundle, which is 1 if that has run. */
async function runSeeds(from, count) {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  const { href } = pathToFileURL(bundle);
  const { runScenario, scenarioOf } = await import(href);
  for (let seed = from; seed < from + count; seed++) {
    const { violation } = await runScenario(scenarioOf(seed));
    if (violation === null) continue;
    console.log(`seed ${seed} fails: ${violation.check}: ${violation.message.split('\n')[0]}`);
    process.exitCode = 1;
  }
  const { result } = await session.post('Profiler.takePreciseCoverage');
  session.disconnect();
  const hasRun = new Uint8Array(code.length);
  // Each range comes after those that contain it.
  for (const { ranges } of result.find(({ url }) => url === href).functions)
    for (const { startOffset, endOffset, count } of ranges) hasRun.fill(Math.sign(count), startOffset, endOffset);
  return hasRun;
}

/** Returns for each source its lines by their numbers, each with the column of its first word, and whether that has run. */
function linesOf(hasRun) {
  const map = new SourceMap(JSON.parse(readFileSync(`${bundle}.map`, 'utf8')));
  const found = new Map(sources.map((source) => [source, new Map()]));
  let offset = 0;
  for (const [row, text] of code.split('\n').entries()) {
    for (const { index } of /^\s*(?:\/\/|\/?\*)/.test(text) ? [] : text.matchAll(/#?\w+/g)) {
      const { generatedLine, generatedColumn, originalSource, originalLine, originalColumn } = map.findEntry(
        row,
        index,
      );
      if (generatedLine !== row || generatedColumn !== index) continue;
      const lines = found.get(posix.join('dist/sim', originalSource));
      if (lines === undefined || lines.get(originalLine + 1)?.column <= originalColumn) continue;
      lines.set(originalLine + 1, { column: originalColumn, isReached: hasRun[offset + index] === 1 });
    }
    offset += text.length + 1;
  }
  return found;
}

function report(found) {
  for (const [source, lines] of found) {
    const missed = missedRanges(lines);
    if (missed.length > 0) console.log(`${source}: ${missed.join(' ')}`);
  }
  console.log(`\n${'folder'.padEnd(12)}  lines missed reached`);
  for (const folder of [...folders, '']) {
    const own = sources.filter((source) => source.startsWith(posix.join('src/server', folder, '/')));
    const lines = own.flatMap((source) => [...found.get(source).values()]);
    const missed = lines.filter(({ isReached }) => !isReached).length;
    const cells = [lines.length, missed, (100 - (100 * missed) / lines.length).toFixed(1)];
    console.log(`${(folder || 'all').padEnd(12)}${cells.map((cell) => String(cell).padStart(7)).join('')} %`);
  }
}

/** Returns the numbers of the missed lines, with neighbours joined as in "12-15". */
function missedRanges(lines) {
  const ranges = [];
  let isOpen = false;
  for (const [number, { isReached }] of [...lines].sort(([a], [b]) => a - b)) {
    if (!isReached && isOpen) ranges.at(-1)[1] = number;
    else if (!isReached) ranges.push([number]);
    isOpen = !isReached;
  }
  return ranges.map((range) => range.join('-'));
}
