// Reads the results that steps.sh and reporter.ts have written.
// tally.mjs summary REPORTS FAILED [BUDGET]: prints the times, the failures and the counts, and exits with 1 if anything failed. A skip that
//   is not in expected-skips.txt is a failure, and so is a file that exceeds BUDGET. Leaves a file in FAILED for each failed step, which
//   lists its test files unless all must be repeated.
// tally.mjs retries RESULTS: lists the test files of one suite that get a second try.
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { excessOf, updatedBudget } from './budget.mjs';

const skipList = 'expected-skips.txt';
/** More failed files in one suite have a common cause, and retrying each would exceed CI's time. */
const retriesMax = 20;
const slowFilesShown = 10;
/** The order of shorter files does not matter. */
const recordedSecondsMin = 15;

const [command, path, failedFolder, budgetFile] = process.argv.slice(2);
if (command === 'retries') listRetries(path);
else summarize(path, failedFolder, budgetFile);

function listRetries(results) {
  const failed = testFilesIn(results).filter(({ file, results }) => file !== '' && results.some(isFailure));
  if (failed.length > retriesMax) return;
  for (const { file, results } of failed) if (!results.some(({ retryProblem }) => retryProblem)) console.log(file);
}

function summarize(reports, failedFolder, budgetFile) {
  const steps = [...new Set(linesOf(join(reports, 'steps')))].map((name) => readStep(reports, name));
  const budgetAdvice = budgetFile ? applyBudget(budgetFile, steps, reports) : [];
  const files = steps.flatMap((step) => step.files);
  const slowest = files.filter(({ seconds }) => seconds >= 0).sort((a, b) => b.seconds - a.seconds);
  showTimes('step', [...steps, ...['retries', 'total'].flatMap((name) => readTime(reports, name) ?? [])]);
  showTimes(
    'slowest files',
    slowest.slice(0, slowFilesShown).map((one) => ({ ...one, name: one.file })),
  );
  writeDurations(join(reports, 'durations.json'), slowest);
  for (const file of files) showFailures(file);
  const results = files.flatMap((file) => file.results);
  const newSkips = new Set(results.flatMap(({ skipEntry }) => skipEntry ?? []));
  suggest(`Make the skipped tests run, or add these lines to .ci/${skipList}:`, newSkips);
  for (const line of budgetAdvice) console.log(line);
  for (const step of steps) recordFailure(join(failedFolder, step.name), step);
  const count = (state) => results.filter((result) => result.state === state).length;
  console.log(`${count('passed')} passed, ${count('failed')} failed, ${count('skipped')} skipped`);
  process.exitCode = count('failed') === 0 ? 0 : 1;
}

/** Adds a failure to each file that exceeds the budget, and writes the counts of this run to REPORTS. Returns lines for the summary. */
function applyBudget(budgetFile, steps, reports) {
  const budget = JSON.parse(readFileSync(budgetFile, 'utf8'));
  const measured = relative('.', join(reports, 'budget.json'));
  writeFileSync(measured, updatedBudget(budget, steps));
  const exceeded = new Set();
  for (const { name, files } of steps)
    for (const one of files) {
      const message = excessOf(budget, name, one);
      if (message === null) continue;
      one.results.push({ state: 'failed', file: one.file, name: `step ${name}`, message, isExcess: true });
      exceeded.add(name);
    }
  const unlimited = steps.filter(({ name, files }) => !(name in budget.steps) && files.some(({ starts }) => starts));
  const command = `cp ${measured} ${budgetFile}`;
  return [
    ...(unlimited.length > 0
      ? [`No budget for ${unlimited.map(({ name }) => name).join(', ')}. To add it: ${command}`]
      : []),
    ...(exceeded.size > 0 ? [`Test without processes, or raise the budget and say why in the commit: ${command}`] : []),
  ];
}

function readStep(reports, name) {
  const expectedSkips = entriesOf(skipList);
  const files = readdirSync(reports)
    .filter((entry) => entry.startsWith(`${name}.`) && entry.endsWith('.results'))
    .flatMap((entry) => testFilesIn(join(reports, entry)));
  // A hook that fails skips its tests, so only the skips of other files are judged.
  for (const { results } of files.filter((file) => !file.results.some(isFailure)))
    for (const result of results)
      if (result.state === 'skipped' && !isExpected(result, name, expectedSkips))
        Object.assign(result, { state: 'failed', skipEntry: `${name}: ${reasonOf(result)}` });
  const time = readTime(reports, name);
  if (time === null)
    files.push({
      file: '',
      earlier: [],
      results: [{ state: 'failed', file: '', name: `step ${name} did not finish` }],
    });
  return { name, files, ...time };
}

function readTime(reports, name) {
  const [line] = linesOf(join(reports, `${name}.time`));
  if (line === undefined) return null;
  const [seconds, user, system] = line.split(' ').map(Number);
  return { name, seconds, cpuSeconds: user + system };
}

/** Returns each test file of a suite, with the results of its last try and of the one before. Gates have the file ''. */
function testFilesIn(path) {
  const files = new Map();
  for (const line of linesOf(path).map((text) => JSON.parse(text))) {
    const { file, state, seconds, cpuSeconds, starts } = line;
    const known = files.get(file) ?? { file, results: [], earlier: [] };
    files.set(file, known);
    if (state === 'queued') {
      const retryProblem = 'the suite reached its timeout, or crashed';
      const unfinished = { state: 'failed', file, name: '(did not finish)', retryProblem };
      Object.assign(known, { earlier: known.results, results: [unfinished] });
    } else if (state === 'finished')
      Object.assign(known, { results: known.results.slice(1), seconds, cpuSeconds, starts });
    else known.results.push(line);
  }
  return [...files.values()].map((file) => ({ ...file, results: [...file.results, ...standingFailures(file)] }));
}

/** Returns the failures of the first try that a second try without failures does not lift. */
function standingFailures({ results, earlier }) {
  if (results.some(isFailure)) return [];
  const isTest = (name) => !/\(load or hooks\)$|^unhandled error$/.test(name);
  const hasPassed = (name) => results.some((result) => result.name === name && result.state === 'passed');
  return earlier
    .filter(isFailure)
    .filter(({ name, retryProblem }) => retryProblem || (isTest(name) && !hasPassed(name)));
}

function showTimes(title, rows) {
  if (rows.length === 0) return;
  const cell = (seconds) => (seconds === undefined ? '-' : `${Math.round(seconds)} s`).padStart(8);
  console.log(` elapsed     CPU  ${title}`);
  for (const { name, seconds, cpuSeconds } of rows) console.log(`${cell(seconds)}${cell(cpuSeconds)}  ${name}`);
}

function showFailures({ results, earlier }) {
  const failures = results.filter(isFailure);
  for (const result of earlier.filter(isFailure)) show(failures.length === 0 ? 'FLAKY' : 'first try', result);
  for (const result of failures) {
    if (result.skipEntry) show('FAILED, because it was skipped', result);
    else if (result.isExcess) show('FAILED, because it exceeds the budget', result);
    else if (earlier.length > 0) show('FAILED twice', result);
    else show(result.retryProblem ? `FAILED (not retried: ${result.retryProblem})` : 'FAILED', result);
  }
}

function writeDurations(path, files) {
  const long = files.filter(({ file, seconds }) => file.endsWith('.ts') && seconds >= recordedSecondsMin);
  const entries = long.map(({ file, seconds }) => [file, Math.round(seconds)]).sort();
  writeFileSync(path, `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`);
}

function recordFailure(path, step) {
  const failed = step.files.filter(({ results }) => results.some(isFailure)).map(({ file }) => file);
  if (failed.length === 0) rmSync(path, { force: true });
  else writeFileSync(path, failed.includes('') ? '' : failed.join('\n'));
}

function isFailure({ state }) {
  return state === 'failed';
}

function isExpected({ file, name, message }, step, entries) {
  return entries.some((entry) => {
    const [, steps, text] = /^([^:]*):\s*(.*)$/.exec(entry);
    return steps.split(' ').includes(step) && `${file} > ${name}\n${message}`.includes(text);
  });
}

/** Returns what the test has passed to `skip()`, or else the last parenthesis of its title that gives a reason, or else its whole name. */
function reasonOf({ file, name, message }) {
  const inTitle = [...name.matchAll(/\(((?:needs|skipped)\b[^()]*)\)/g)].at(-1)?.[1];
  return message.split('\n')[0] || (inTitle ?? `${file} > ${name}`);
}

function show(what, { file, name, message = '' }) {
  console.log(
    `${what}: ${file === '' ? '' : `${file} > `}${name}${message === '' ? '' : `\n${message.replace(/^/gm, '    ')}`}`,
  );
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
