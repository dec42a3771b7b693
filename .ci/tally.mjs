// tally.mjs FOLDER PASSED FAILED: adds the results that reporter.mjs wrote to the counts of the checks that are not vitest suites, and names
// everything that failed. A skip that is not in expected-skips.txt counts as a failure.
// tally.mjs --failed FILE: lists the test files to run again. There are none unless all that have failed are in flaky-files.txt.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const skipList = 'expected-skips.txt';
const flakyList = 'flaky-files.txt';

const words = process.argv.slice(2);
if (words[0] === '--failed') listFailed(words[1]);
else tally(words[0], Number(words[1]), Number(words[2]));

function listFailed(path) {
  const failed = testFilesIn(path).filter(({ file, results }) => file !== '' && results.some(isFailure));
  if (failed.every(({ file }) => entriesOf(flakyList).includes(file)))
    console.log(failed.map(({ file }) => file).join('\n'));
}

function tally(folder, passed, failed) {
  const count = { passed, failed, skipped: 0 };
  const expectedSkips = entriesOf(skipList);
  const newSkips = new Set();
  for (const name of readdirSync(folder).filter((one) => one.endsWith('.results'))) {
    const [, suite] = /^\d+\.(.*)\.results$/.exec(name);
    for (const { results, earlier } of testFilesIn(join(folder, name))) {
      const hasFailed = results.some(isFailure);
      for (const result of earlier.filter(isFailure)) show('failed at first', result);
      for (const result of results) {
        // A hook that fails skips its tests, which is no news.
        const isNewSkip = result.state === 'skipped' && !hasFailed && !isExpected(result, suite, expectedSkips);
        count[isNewSkip ? 'failed' : result.state]++;
        if (isFailure(result)) show('FAILED', result);
        if (!isNewSkip) continue;
        show('FAILED, because it was skipped', result);
        newSkips.add(`${suite}: ${reasonOf(result)}`);
      }
    }
  }
  suggest(`Make the skipped tests run, or add these lines to .ci/${skipList}:`, newSkips);
  console.log(`${count.passed} passed, ${count.failed} failed, ${count.skipped} skipped`);
  process.exitCode = count.failed === 0 ? 0 : 1;
}

/** Returns each test file of a suite, with the results of its last try and of the earlier ones. Unhandled errors have the file ''. */
function testFilesIn(path) {
  const files = new Map();
  for (const line of linesOf(path).map((text) => JSON.parse(text))) {
    const { file, state } = line;
    const known = files.get(file) ?? { file, results: [], earlier: [] };
    files.set(file, known);
    if (state === 'queued') {
      const message = 'vitest was killed at its time limit, or has crashed';
      const unfinished = { state: 'failed', file, name: '(did not finish)', message };
      Object.assign(known, { earlier: [...known.earlier, ...known.results], results: [unfinished] });
    } else if (state === 'finished') known.results.shift();
    else known.results.push(line);
  }
  return [...files.values()];
}

function isFailure({ state }) {
  return state === 'failed';
}

function isExpected({ file, name, message }, suite, entries) {
  return entries.some((entry) => {
    const [, suites, text] = /^([^:]*):\s*(.*)$/.exec(entry);
    return suites.split(' ').includes(suite) && `${file} > ${name}\n${message}`.includes(text);
  });
}

/** Returns what the test has passed to `skip()`, or else the last parenthesis of its title that gives a reason, or else its whole name. */
function reasonOf({ file, name, message }) {
  const inTitle = [...name.matchAll(/\(((?:needs|skipped)\b[^()]*)\)/g)].at(-1)?.[1];
  return message.split('\n')[0] || (inTitle ?? `${file} > ${name}`);
}

function show(what, { file, name, message }) {
  console.log(`${what}: ${file} > ${name}${message === '' ? '' : `\n${message.replace(/^/gm, '    ')}`}`);
}

function suggest(advice, lines) {
  if (lines.size > 0) console.log([advice, ...lines].join('\n'));
}

function entriesOf(list) {
  return linesOf(join(import.meta.dirname, list)).filter((line) => !line.startsWith('#'));
}

function linesOf(path) {
  return existsSync(path) ? readFileSync(path, 'utf8').split('\n').filter(Boolean) : [];
}
