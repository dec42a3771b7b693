/** The steps of .ci, with real vitest on small suites in a folder of their own. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeEach, expect, it } from 'vitest';

const root = join(import.meta.dirname, '../..');
const vitest = `'${process.execPath}' '${root}/node_modules/vitest/vitest.mjs' run --globals`;

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-ci-'));
  mkdirSync(join(folder, '.ci'));
  for (const file of ['steps.sh', 'reporter.mjs', 'tally.mjs', 'deep'])
    cpSync(join(root, '.ci', file), join(folder, '.ci', file));
});
afterEach(() => rmSync(folder, { recursive: true }));

/** Runs a script that has the steps, beside these files. Resolves to its exit code, and to what `tally` prints. */
async function run(steps: string, files: Readonly<Record<string, string>>) {
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  writeFileSync(join(folder, '.ci/script'), `source .ci/steps.sh\n{ ${steps}; } >&2\ntally`);
  const { exitCode, stdout } = await execa('bash', ['.ci/script'], { cwd: folder, reject: false });
  return { exitCode, lines: stdout.split('\n') };
}

/** Returns a test file that notes each of its runs in the file `runs`, and fails at first if it is `flaky`. */
const noting = (name: string) => `import fs from 'node:fs';
  it('works', () => {
    fs.appendFileSync('runs', '${name} ');
    if (fs.readFileSync('runs', 'utf8').split('flaky').length === 2 && '${name}' === 'flaky') throw new Error('not yet');
  });`;
const oneFlaky = { 'flaky.deep.test.js': noting('flaky'), 'sound.deep.test.js': noting('sound') };

const runs = () => readFileSync(join(folder, 'runs'), 'utf8').trim().split(' ').sort();

it('does not repeat a file that is not on the list', async () => {
  expect(await run(`suite one 5 .deep.test.js ${vitest}`, oneFlaky)).toEqual({
    exitCode: 1,
    lines: ['FAILED: flaky.deep.test.js > works', '    not yet', '1 passed, 2 failed, 0 skipped'],
  });
  expect(runs()).toEqual(['flaky', 'sound']);
});

it('repeats only the file that failed if that is on the list, and says so', async () => {
  const files = { ...oneFlaky, '.ci/flaky-files.txt': '# A comment.\nflaky.deep.test.js\n' };
  expect(await run(`suite one 5 .deep.test.js ${vitest}`, files)).toEqual({
    exitCode: 0,
    lines: ['failed at first: flaky.deep.test.js > works', '    not yet', '2 passed, 0 failed, 0 skipped'],
  });
  expect(runs()).toEqual(['flaky', 'flaky', 'sound']);
});

it('fails for skips that are not listed for this suite, and passes with the lines that it prints', async () => {
  const test = `it('a', ({ skip }) => skip('cc is missing\\nand more'));
    describe.skip('b (needs root)', () => { it('c', () => {}); it('d', () => {}); });
    it.skip('e', () => {});
    it.skip('f (needs a Mac)', () => {});`;
  const listed = 'one two: needs a Mac\ntwo: needs root\n';
  const steps = `suite one 5 '' ${vitest}`;
  const first = await run(steps, { 'a.test.js': test, '.ci/expected-skips.txt': listed });
  const advised = first.lines.slice(first.lines.findIndex((line) => line.endsWith('expected-skips.txt:')) + 1, -1);
  expect([first.exitCode, first.lines.at(-1)]).toEqual([1, '0 passed, 4 failed, 1 skipped']);
  expect(advised.toSorted()).toEqual(['one: a.test.js > e', 'one: cc is missing', 'one: needs root']);
  expect(await run(steps, { '.ci/expected-skips.txt': listed + advised.join('\n') })).toEqual({
    exitCode: 0,
    lines: ['0 passed, 0 failed, 5 skipped'],
  });
});

it('counts a file that cannot be loaded, a hook that fails, and an unhandled error', async () => {
  const { exitCode, lines } = await run(`suite one 5 '' ${vitest}`, {
    'hook.test.js': `beforeAll(() => { throw new Error('no server'); }); it('a', () => {});`,
    'load.test.js': `throw new Error('no module');`,
    'stray.test.js': `it('b', async () => { Promise.reject(new Error('stray')); await new Promise(setImmediate); });`,
  });
  expect(lines.filter((line) => line.startsWith('FAILED')).sort()).toEqual([
    'FAILED:  > unhandled error',
    'FAILED: hook.test.js >  (load or hooks)',
    'FAILED: load.test.js >  (load or hooks)',
  ]);
  expect([exitCode, lines.at(-1)]).toEqual([1, '1 passed, 4 failed, 1 skipped']);
});

it('prints the values that an assertion message abbreviates', async () => {
  const test = `const status = (version) => [{ rpc: 'Maintenance/Status', response: { leader: 'infra1', version } }];
    it('a', () => expect(status('3.5.0')).toEqual(status('3.6.0')));`;
  const { lines } = await run(`suite one 5 '' env -u NO_COLOR FORCE_COLOR=1 ${vitest}`, { 'a.test.js': test });
  expect(lines.filter((line) => line.includes('"version"'))).toEqual([
    '    -       "version": "3.6.0",',
    '    +       "version": "3.5.0",',
  ]);
});

it('keeps the results of a suite that is killed, does not repeat it, and goes on', async () => {
  // The alarm makes `timeout` act as it does at its limit.
  const endless = `import fs from 'node:fs';
    it('a', () => {});
    it('b', { timeout: 0 }, async () => {
      await vi.waitUntil(() => fs.readFileSync(process.env.CI_RESULTS, 'utf8').includes('passed'), 300_000);
      process.kill(Number(process.env.TIMEOUT_PID), 'SIGALRM');
      await new Promise(() => {});
    });`;
  const killed = `suite one 5 endless bash -c 'TIMEOUT_PID=$PPID exec "$@"' - ${vitest}`;
  const files = { 'endless.test.js': endless, 'sound.test.js': noting('sound') };
  expect(await run(`${killed}; suite one 5 sound ${vitest}`, files)).toEqual({
    exitCode: 1,
    lines: ['FAILED: endless.test.js > (did not finish)', expect.any(String), '2 passed, 2 failed, 0 skipped'],
  });
});

it('fails if vitest ends before it has any result', async () => {
  expect(await run(`suite one 5 '' false`, {})).toEqual({ exitCode: 1, lines: ['0 passed, 1 failed, 0 skipped'] });
});

it('refuses an unknown part of .ci/deep before it does anything', async () => {
  const { exitCode, all } = await execa('bash', ['.ci/deep', 'soak', 'sock'], {
    cwd: folder,
    reject: false,
    all: true,
  });
  expect([exitCode, all]).toEqual([
    2,
    expect.stringMatching(/^\.ci\/deep: there is no part sock\. The parts are: [^\n]+$/),
  ]);
});
