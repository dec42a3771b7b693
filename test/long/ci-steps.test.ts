/** The steps of .ci, with real vitest on small suites in a folder of their own. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { parse } from 'yaml';
import { needsGit } from '../support/machine/git.ts';
import { isRunning } from '../support/machine/processes.ts';
import { until } from '../support/until.ts';

const root = join(import.meta.dirname, '../..');
const vitest = `'${process.execPath}' '${root}/node_modules/vitest/vitest.mjs' run --globals --reporter=./.ci/reporter.ts`;
const countingConfig = `export default { server: { fs: { strict: false } }, test: { setupFiles: '${root}/test/support/runner/count-starts.ts' } };`;

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-ci-'));
  cpSync(join(root, '.ci'), join(folder, '.ci'), { recursive: true });
  // Lists the top folder as depending on time.
  const rule = join(folder, '.ci/retry-rule.ts');
  writeFileSync(rule, readFileSync(rule, 'utf8').replace("['.', 'timed']", "['.', 'any']"));
});
afterEach(() => rmSync(folder, { recursive: true }));

function writeFiles(files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text, { mode: 0o755 });
  }
}

/** Writes a script with these steps, and the files beside the script. */
function writeScript(steps: Readonly<Record<string, string>>, files: Readonly<Record<string, string>> = {}): void {
  writeFiles(files);
  const names = Object.keys(steps).join(' ');
  const functions = Object.entries({ install: ':', ...steps }).map(([name, body]) => `step_${name}() { ${body}; }`);
  const lines = ['source .ci/steps.sh', `steps=(${names})`, ...functions, `schedule() { run ${names}; }`, 'main "$@"'];
  writeFileSync(join(folder, '.ci/script'), lines.join('\n'));
}

function editScript(text: string, replacement: string): void {
  const path = join(folder, '.ci/script');
  writeFileSync(path, readFileSync(path, 'utf8').replace(text, replacement));
}

const script = (...args: string[]) => execa('bash', ['.ci/script', ...args], { cwd: folder, reject: false });

/** Runs a script with the step `one`. Resolves to the script's exit code, and to the summary without the times. */
async function run(one: string, files: Readonly<Record<string, string>>) {
  writeScript({ one }, files);
  const { exitCode, stdout } = await script();
  const summary = stdout.slice(stdout.indexOf('== summary')).split('\n').slice(1);
  return { exitCode, lines: summary.filter((line) => !/^ +(elapsed|\d+ s|- +-) /.test(line)) };
}

/** Returns a test file that records each of its runs in the file `runs`, and throws in the first `failures`. */
const recording = (name: string, failures = 0, message = 'not yet') => `import fs from 'node:fs';
  it('works', () => {
    fs.appendFileSync('runs', '${name} ');
    if (fs.readFileSync('runs', 'utf8').split('${name}').length <= ${failures + 1}) throw new Error('${message}');
  });`;
const runs = () => readFileSync(join(folder, 'runs'), 'utf8').trim().split(' ');

it('retries a failed file after all steps, and names the file as flaky with its first failure', async () => {
  const files = { 'flaky.test.js': recording('flaky', 1), 'sound.test.js': recording('sound') };
  expect(await run(`suite 5 .test.js ${vitest}; printf 'later ' >> runs`, files)).toEqual({
    exitCode: 0,
    lines: ['FLAKY: flaky.test.js > works', '    not yet', '2 passed, 0 failed, 0 skipped'],
  });
  expect(runs().slice(2)).toEqual(['later', 'flaky']);
});

it('does not retry a file with a safety violation', async () => {
  const { exitCode, lines } = await run(`suite 5 '' ${vitest}`, { 'a.test.js': recording('a', 1, 'a stale read') });
  expect([exitCode, runs()]).toEqual([1, ['a']]);
  expect(lines[0]).toMatch(/^FAILED \(not retried: .*safety violation.*\): a.test.js > works$/);
});

it('does not retry a test that has started chaos run', async () => {
  const { lines } = await run(`suite 5 .test.js ${vitest}`, {
    clusterctl: '#!/bin/sh',
    'vitest.config.mts': countingConfig,
    'a.test.js': `import { execFile } from 'node:child_process';
      it('finds', () => new Promise((_, fail) => execFile('./clusterctl', ['chaos', 'run'], () => fail(new Error('x')))));`,
  });
  expect(lines[0]).toBe('FAILED (not retried: it may be a wrong verdict): a.test.js > finds');
});

it('fails for a file that fails twice, and repeats only the failed files and gates with --failed', async () => {
  const steps = {
    good: `printf 'good ' >> runs; gate a true`,
    bad: 'gate b test -e fixed',
    tests: `suite 5 .test.js ${vitest}`,
  };
  writeScript(steps, { 'broken.test.js': recording('broken', 2), 'sound.test.js': recording('sound') });
  const first = await script();
  expect(first.stdout).toMatch(/FAILED: bad: b\n.*FAILED twice: broken.test.js > works\n.*\n2 passed, 2 failed/s);
  expect((await script('good')).exitCode).toBe(0);
  writeFileSync(join(folder, 'fixed'), '');
  const before = runs().length;
  expect((await script('--failed')).stdout).toMatch(/\n2 passed, 0 failed, 0 skipped$/);
  expect(runs().slice(before)).toEqual(['broken']);
  expect((await script('--failed')).stdout).toBe('.ci/script: no step has failed');
});

it.each([
  [
    'a hook of a safety test',
    'test/e2e/safety',
    `beforeAll(() => { if (isFirst) throw new Error('x'); }); it('a', () => {});`,
  ],
  [
    'an unhandled error of a safety test',
    'test/e2e/safety',
    `it('a', async () => { if (isFirst) Promise.reject(new Error('x')); await new Promise(setImmediate); });`,
  ],
  [
    'a violation in a cause',
    '.',
    `it('a', () => { if (isFirst) throw new Error('x', { cause: new Error('stale read') }); });`,
  ],
  ['a test that its retry omits', '.', `it('a', () => {}); if (isFirst) it('b', () => { throw new Error('x'); });`],
])('stays red after a single failure of %s', async (_, parent, test) => {
  const prelude = `import fs from 'node:fs'; const isFirst = !fs.existsSync('ran'); fs.writeFileSync('ran', '');`;
  const { exitCode, lines } = await run(`suite 5 '' ${vitest}`, { [`${parent}/a.test.js`]: prelude + test });
  expect([exitCode, lines]).toEqual([1, expect.arrayContaining(['    x'])]);
});

it('fails for a selected step that never starts', async () => {
  writeScript({ one: 'gate a true', two: 'gate b true' });
  editScript('run one two', 'run one');
  expect((await script()).stdout).toMatch(/FAILED: step two did not finish\n1 passed, 1 failed/);
});

it('repeats the whole step with --failed if a failed file has been renamed', async () => {
  await run(`suite 5 '' ${vitest}`, { 'a.test.js': recording('a', 2), 'b.test.js': recording('b', 9) });
  renameSync(join(folder, 'b.test.js'), join(folder, 'c.test.js'));
  expect((await script('--failed')).stdout).toContain('FAILED twice: c.test.js');
});

it('lists the steps, runs only the named steps, and prints their times', async () => {
  writeScript({ one: 'gate a true', two: 'gate b false' });
  expect((await script('--list')).stdout).toBe('one\ntwo');
  expect((await script('one')).stdout).toMatch(/ \d+ s +\d+ s {2}one\n.* total\n1 passed, 0 failed, 0 skipped$/s);
});

it('fails for a step that exits before its end', async () => {
  expect(await run('gate a true; echo $unset', {})).toEqual({
    exitCode: 1,
    lines: ['FAILED: step one did not finish', '1 passed, 1 failed, 0 skipped'],
  });
});

it('ends its processes on SIGINT, and leaves the remaining steps for --failed', async () => {
  writeScript({
    one: `gate a timeout 600 sh -c '[ -e pid ] || { echo $$ > new; mv new pid; exec sleep 600; }'`,
    two: 'gate b touch two',
  });
  const running = script();
  const pid = await until(() => existsSync(join(folder, 'pid')) && Number(readFileSync(join(folder, 'pid'))));
  running.kill('SIGINT');
  expect([(await running).exitCode, existsSync(join(folder, 'two'))]).toEqual([130, false]);
  await until(() => !isRunning(pid));
  expect((await script('--failed')).stdout).toMatch(/\n2 passed, 0 failed/);
});

it('gives each worker a network namespace of its own', async ({ skip }) => {
  const runner = join(root, 'test/support/runner');
  skip((await execa(`${runner}/in-namespace.sh`, ['true'], { reject: false })).failed, 'needs root and ip');
  const test = `import fs from 'node:fs'; import net from 'node:net'; import { once } from 'node:events';
    it('listens', { timeout: 0 }, async () => {
      await once(net.createServer().listen(2379, '127.0.0.1'), 'listening').finally(() => fs.appendFileSync('runs', 'x'));
      await vi.waitUntil(() => fs.statSync('runs').size >= 2, 300_000);
    });`;
  const config = `import { sessionPool } from '${runner}/session-pool.ts';
    export default { test: { maxWorkers: 2, pool: sessionPool('${runner}/in-namespace.sh') } };`;
  const { lines } = await run(`suite 5 '' ${vitest}`, {
    'a.test.js': test,
    'b.test.js': test,
    'vitest.config.mts': config,
  });
  expect(lines).toEqual(['2 passed, 0 failed, 0 skipped']);
});

it.for(['SIGINT', 'SIGKILL'] as const)(
  'gives a worker a session of its own, and ends the worker and its command when Vitest gets %s',
  async (signal, { onTestFinished }) => {
    writeFiles({
      'vitest.config.mts': `import { sessionPool } from '${root}/test/support/runner/session-pool.ts';
        export default { test: { globals: true, pool: sessionPool() } };`,
      'a.test.js': `import { execSync } from 'node:child_process';
        it('blocks', () => { for (;;) execSync('echo $PPID $$ > new; mv new pids; exec sleep 600'); });`,
    });
    const running = execa(process.execPath, [`${root}/node_modules/vitest/vitest.mjs`, 'run'], {
      cwd: folder,
      reject: false,
    });
    const text = await until(() => existsSync(join(folder, 'pids')) && readFileSync(join(folder, 'pids'), 'utf8'));
    const pids = text.split(' ').map(Number);
    onTestFinished(() => {
      for (const pid of pids.filter(isRunning)) process.kill(pid, 'SIGKILL');
    });
    const { stdout: sessions } = await execa('ps', ['-o', 'sess=', '-p', pids.join()]);

    running.kill(signal);
    await running;
    await until(() => !pids.some(isRunning));
    expect(sessions.split('\n').map(Number)).toEqual([pids[0], pids[0]]);
  },
);

it('fails for skips that are not listed for this step, and passes with the lines that the step prints', async () => {
  const test = `it('a', ({ skip }) => skip('cc is missing\\nand more'));
    describe.skip('b (needs root)', () => { it('c', () => {}); it('d', () => {}); });
    it.skip('e', () => {});
    it.skip('f (needs a Mac)', () => {});`;
  const listed = 'one two: needs a Mac\ntwo: needs root\n';
  const steps = `suite 5 '' ${vitest}`;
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
  const { exitCode, lines } = await run(`suite 5 '' ${vitest}`, {
    'hook.test.js': `beforeAll(() => { throw new Error('no server'); }); it('a', () => {});`,
    'load.test.js': `throw new Error('no module');`,
    'stray.test.js': `it('b', async () => { Promise.reject(new Error('stray')); await new Promise(setImmediate); });`,
  });
  expect(lines.filter((line) => line.startsWith('FAILED')).sort()).toEqual([
    'FAILED twice: hook.test.js >  (load or hooks)',
    'FAILED twice: load.test.js >  (load or hooks)',
    'FAILED twice: stray.test.js > unhandled error',
  ]);
  expect([exitCode, lines.at(-1)]).toEqual([1, '1 passed, 3 failed, 1 skipped']);
});

it('prints the values that an assertion message abbreviates', async () => {
  const test = `const status = (version) => [{ rpc: 'Maintenance/Status', response: { leader: 'infra1', version } }];
    it('a', () => expect(status('3.5.0')).toEqual(status('3.6.0')));`;
  const { lines } = await run(`suite 5 '' env -u NO_COLOR FORCE_COLOR=1 ${vitest}`, { 'a.test.js': test });
  expect(lines.filter((line) => line.includes('"version"')).slice(0, 2)).toEqual([
    '    -       "version": "3.6.0",',
    '    +       "version": "3.5.0",',
  ]);
});

it('keeps the results of a suite that is killed, does not repeat the suite, and goes on', async () => {
  // The alarm makes `timeout` act as it does at its limit.
  const endless = `import fs from 'node:fs';
    it('a', () => {});
    it('b', { timeout: 0 }, async () => {
      await vi.waitUntil(() => fs.readFileSync(process.env.CI_RESULTS, 'utf8').includes('passed'), 300_000);
      process.kill(Number(process.env.TIMEOUT_PID), 'SIGALRM');
      await new Promise(() => {});
    });`;
  const killed = `suite 5 endless bash -c 'TIMEOUT_PID=$PPID exec "$@"' - ${vitest}`;
  const files = { 'endless.test.js': endless, 'sound.test.js': recording('sound') };
  expect(await run(`${killed}; suite 5 sound ${vitest}`, files)).toEqual({
    exitCode: 1,
    lines: [
      expect.stringMatching(/^FAILED .*: endless.test.js > \(did not finish\)$/),
      'FAILED: one: the suite exited with 124',
      '2 passed, 2 failed, 0 skipped',
    ],
  });
});

it('fails if vitest ends before it has any result', async () => {
  expect(await run(`suite 5 '' false`, {})).toEqual({
    exitCode: 1,
    lines: ['FAILED: one: the suite exited with 1, and ran no test', '0 passed, 1 failed, 0 skipped'],
  });
});

it('fails for a file that exceeds the budget, counts a retried file once, and passes with the budget that the step writes', async () => {
  const starting = (...commands: readonly string[]) => `import { execFile } from 'node:child_process';
    it.each(${JSON.stringify(commands)})('%s', (words) => new Promise((done) => execFile('./clusterctl', words.split(' '), done)));`;
  const one = {
    'below.test.js': { searches: 0, stacks: 5 },
    'flaky.test.js': { searches: 0, stacks: 1 },
    'left-out.js': { searches: 1, stacks: 0 },
  };
  const exempt = ['exempt.test.js'];
  writeScript(
    { one: `suite 5 .test.js ${vitest}` },
    {
      clusterctl: '#!/bin/sh',
      'vitest.config.mts': countingConfig,
      '.ci/budget.json': JSON.stringify({ exempt, steps: { one } }),
      'below.test.js': starting('start', 'status'),
      'flaky.test.js': starting('chaos run') + recording('flaky', 1),
      'left-out.js': '',
      'new.test.js': starting(
        '--json chaos explore',
        '-f Procfile test',
        'chaos lint',
        'start --help',
        '-p 7 run start',
      ),
      'exempt.test.js': starting('start'),
    },
  );
  editScript('main "$@"', 'budget=.ci/budget.json; main "$@"');
  const { exitCode, stdout } = await script();
  expect([exitCode, stdout.match(/^FAILED.*\n.*/gm)]).toEqual([
    1,
    ['FAILED, because it exceeds the budget: new.test.js > step one\n    searches: 1, budget: 0; stacks: 1, budget: 0'],
  ]);
  await execa('sh', ['-c', /cp \S+ \S+$/m.exec(stdout)?.[0] ?? expect.unreachable()], { cwd: folder });
  expect(JSON.parse(readFileSync(join(folder, '.ci/budget.json'), 'utf8'))).toEqual({
    exempt,
    steps: { one: { ...one, 'below.test.js': { searches: 0, stacks: 1 }, 'new.test.js': { searches: 1, stacks: 1 } } },
  });
  expect((await script('--failed')).exitCode).toBe(0);
});

it('leaves out the suites whose inputs have not changed since the base', async (test) => {
  needsGit(test);
  const lockOf = ({ unused = '1', indirect = '1' }): string =>
    JSON.stringify({
      packages: {
        'node_modules/used': { version: '1', dependencies: { indirect: '*' } },
        'node_modules/indirect': { version: indirect },
        'node_modules/unused': { version: unused },
      },
    });
  writeScript(
    { seeds: 'gate seeds true', other: 'gate other true' },
    {
      '.gitignore': 'tmp\nnode_modules',
      '.ci/suite-inputs.txt': '# A comment\n*: src/main.ts\nseeds:\ntest/*.test.ts: data/**\n',
      'src/main.ts': 'import "used/part"; import { used } from "./base.ts"; await import("./late.ts"); used();',
      'src/base.ts': 'export const used = () => console.log(1); export const unused = 1;',
      'package-lock.json': lockOf({}),
      'test/a.test.ts': 'import "./helper.ts";',
      ...Object.fromEntries(
        ['src/late.ts', 'src/other.ts', 'test/helper.ts', 'test/b.test.ts'].map((file) => [file, '']),
      ),
    },
  );
  editScript('schedule() {', 'schedule() { leave_out_unchanged "$(cat tmp/base)";');
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  const git = (words: string) =>
    execa('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...words.split(' ')], { cwd: folder });
  for (const words of ['init', 'add .', 'commit -m base']) await git(words);
  const leftOutAfter = async (file: string, text = 'console.log();', base = 'HEAD', ...args: string[]) => {
    await git('stash --include-untracked');
    writeFiles({ [file]: text, 'tmp/base': base });
    const { stdout } = await script(...args);
    const leftOut = [...stdout.matchAll(/left out, unchanged since .*: (.*)/g)].map(([, name]) => name);
    expect(stdout).toMatch(leftOut.includes('seeds') ? /\n1 passed, 0 failed/ : /\n2 passed, 0 failed/);
    return leftOut;
  };
  expect(await leftOutAfter('src/other.ts')).toEqual(['seeds', 'test/a.test.ts', 'test/b.test.ts']);
  expect(await leftOutAfter('test/helper.ts')).toEqual(['seeds', 'test/b.test.ts']);
  expect(await leftOutAfter('test/b.test.ts')).toEqual(['seeds', 'test/a.test.ts']);
  expect(await leftOutAfter('data/new')).toEqual(['seeds']);
  expect(await leftOutAfter('src/late.ts')).toEqual([]);
  expect(await leftOutAfter('src/base.ts', 'export const used = () => console.log(1);')).toHaveLength(3);
  expect(await leftOutAfter('src/base.ts', 'export const used = () => console.log(2);')).toEqual([]);
  expect(await leftOutAfter('package-lock.json', lockOf({ unused: '2' }))).toHaveLength(3);
  expect(await leftOutAfter('package-lock.json', lockOf({ indirect: '2' }))).toEqual([]);
  expect(await leftOutAfter('src/other.ts', '', 'unknown')).toEqual([]);
  expect(await leftOutAfter('src/other.ts', '', 'HEAD', '--all')).toEqual([]);
});

it('leaves out a file of each project with --exclude', async () => {
  const excluded = ['simulator/run', 'e2e/safety/cluster', 'e2e/chaos/trial', 'interop/tls', 'long/safety/fuzz'].map(
    (name) => `test/${name}.test.ts`,
  );
  const flags = excluded.map((file) => `--exclude=${file}`);
  const list = ['node_modules/vitest/vitest.mjs', 'list', '--filesOnly', ...excluded, 'test/tidy.test.ts'];
  const { stdout } = await execa(process.execPath, [...list, ...flags], { cwd: root });
  expect(stdout.match(/test\/\S+/g)).toEqual(['test/tidy.test.ts']);
});

it("has each step of .ci/run in the matrix of GitHub's workflow, with all its shards", async () => {
  const jobs: readonly { readonly steps: string; readonly shard?: string }[] = parse(
    readFileSync(join(root, '.github/workflows/test.yml'), 'utf8'),
  ).jobs.check.strategy.matrix.include;
  const { stdout } = await execa('bash', ['.ci/run', '--list'], { cwd: folder });
  expect(new Set(jobs.flatMap(({ steps }) => steps.split(' ')))).toEqual(new Set(stdout.split('\n')));
  const shards = jobs.flatMap(({ shard }) => shard ?? []);
  expect(shards).toEqual(shards.map((_, at) => `${at + 1}/${shards.length}`));
});

it('refuses an unknown step of .ci/deep before the script does anything', async () => {
  const { exitCode, all } = await execa('bash', ['.ci/deep', 'soak', 'sock'], {
    cwd: folder,
    reject: false,
    all: true,
  });
  expect([exitCode, all]).toEqual([
    2,
    expect.stringMatching(/^\.ci\/deep: "sock" is not a step\. The steps are: .+\nusage: .+$/),
  ]);
});
