// tally.mjs FOLDER PASSED FAILED: adds the results that reporter.mjs wrote to the counts of the checks that are not vitest suites. Names
// every test that failed, and every test that failed before its file ran again. `tally.mjs --failed FILE` lists the files to run again:
// none if a unit test has failed.
import { existsSync, readdirSync, readFileSync } from 'node:fs';

const read = (file) =>
  readFileSync(file, 'utf8')
    .trimEnd()
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line));

const [folder, passedChecks, failedChecks] = process.argv.slice(2);
if (folder === '--failed') {
  const failed = read(passedChecks).filter(({ state }) => state === 'failed');
  if (failed.every(({ project }) => project !== 'unit'))
    console.log([...new Set(failed.map(({ file }) => file))].join('\n'));
} else {
  const count = { passed: Number(passedChecks), failed: Number(failedChecks), skipped: 0 };
  for (const name of readdirSync(folder).filter((name) => name.endsWith('.results'))) {
    const results = new Map();
    for (const file of [name, `${name}.2`, `${name}.3`].filter((file) => existsSync(`${folder}/${file}`))) {
      const again = read(`${folder}/${file}`);
      const files = new Set(again.map(({ file }) => file));
      // A hook has a result only if it failed, so the next run of its file decides.
      for (const [test, { file, state, message }] of [...results]) {
        if (!files.has(file) || state !== 'failed') continue;
        results.delete(test);
        console.log(`failed at first: ${test}\n${message.replace(/^/gm, '    ')}`);
      }
      for (const result of again) results.set(`${result.file} > ${result.name}`, result);
    }
    for (const [test, { state, message }] of results) {
      count[state] += 1;
      if (state === 'failed') console.log(`FAILED: ${test}\n${message.replace(/^/gm, '    ')}`);
    }
  }
  console.log(`${count.passed} passed, ${count.failed} failed, ${count.skipped} skipped`);
  process.exitCode = count.failed === 0 ? 0 : 1;
}
