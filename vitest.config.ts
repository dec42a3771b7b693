import { realpathSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { LongestFirst } from './test/support/runner/longest-first.ts';
import { QuietReporter } from './test/support/runner/quiet-reporter.ts';
import { sessionPool } from './test/support/runner/session-pool.ts';
import { isFull } from './test/support/sweep.ts';

const areFilesNamed = process.argv.some((word) => word.includes('test/'));
const runsSlow = isFull || areFilesNamed;
const slowFiles = runsSlow ? [] : ['**/*.slow.test.ts'];
const runsDeep = process.argv.some((word) => !word.startsWith('-') && word.includes('.deep.'));
const deepFiles = runsDeep ? [] : ['**/*.deep.test.ts'];
/** Vitest ignores the flag --exclude in a project that has the key `exclude`. */
const excludedByFlag = process.argv.flatMap((word) => /^--exclude=(.+)/.exec(word)?.[1] ?? []);
const elsewhere = 'the tests with real etcd, the long tests and the simulations (.ci/run, .ci/deep)';
const leftOut = isFull ? elsewhere : `the slow tests and 7/8 of each sweep (TEST_SWEEPS=full); ${elsewhere}`;

/** CI sets these two: the file for the results, and the program that gives a worker its network namespace. */
const recordsResults = Boolean(process.env['CI_RESULTS']);
const wrapper = process.env['TEST_WORKER_WRAPPER'];

/** For tests that download nothing. Node parses the extra certificates at every process start, which takes longer than the rest. */
const offlineEnv = {
  NODE_EXTRA_CA_CERTS: '',
  // The temporary folder of macOS is behind a link, and its path leaves little room for that of a socket.
  ...(process.platform === 'darwin' && { TMPDIR: realpathSync('/tmp') }),
};

// Most tests need a failover, but not etcd's seconds for it. Those of the default, of examples and of guides empty this variable.
process.env['CLUSTERCTL_RECOVERY'] = 'fast';

const common = {
  pool: sessionPool(wrapper),
  ...(wrapper && { env: offlineEnv }),
  setupFiles: recordsResults ? ['test/support/runner/file-cpu-time.ts', 'test/support/runner/count-starts.ts'] : [],
  // Keeping transformed modules saves a third of the next run of one file. The global setup may reinstall node_modules.
  fsModuleCache: true,
  fsModuleCachePath: 'tmp/module-cache',
  // What `.slow` in the name does for a file, the tag `slow` does for one test. .ci/run leaves the tag `deep` to .ci/deep.
  tags: [{ name: 'slow', ...(!runsSlow && { skip: true }) }, { name: 'deep' }],
  // Most tests of programs wait half of the time. Projects overlap only if they have the same number of workers.
  // Three workers with slow tests fill two cores: a fourth makes the requests of the others time out.
  maxWorkers: Math.max(isFull ? 3 : 4, availableParallelism() - 1),
  // A timeout only ends a test that hangs, so a busy machine must not reach it.
  expect: { poll: { timeout: 60_000 } },
  testTimeout: 120_000,
  hookTimeout: 120_000,
};
/** These projects run dist/, which is rebuilt if a source is newer. */
const onPrograms = { ...common, globalSetup: ['test/support/runner/built.ts'] };
const endToEnd = {
  ...onPrograms,
  env: offlineEnv,
  isolate: false,
  // Each concurrent test runs a whole stack. Twenty at once starve members past their election timeouts.
  maxConcurrency: 2,
};

export default defineConfig({
  test: {
    reporters: recordsResults
      ? ['default', './.ci/reporter.ts']
      : [new QuietReporter(process.env['npm_lifecycle_event'] === 'test' && !areFilesNamed ? leftOut : '')],
    sequence: { sequencer: LongestFirst },
    projects: [
      {
        // Soak tests, fuzzing and whole examples.
        test: {
          ...onPrograms,
          name: 'long',
          include: ['test/long/**/*.test.ts'],
          testTimeout: 600_000,
          // The examples have fixed ports.
          maxWorkers: wrapper ? 3 : 1,
          sequence: { groupOrder: 1 },
        },
      },
      {
        // Real etcd, its tools and its clients.
        test: {
          ...onPrograms,
          name: 'interop',
          include: ['test/interop/**/*.test.ts'],
          testTimeout: 180_000,
          hookTimeout: 180_000,
        },
      },
      {
        // A real Docker engine or Kubernetes node, which the scripts in test/engines provide.
        test: {
          ...onPrograms,
          name: 'engines',
          include: ['test/engines/**/*.test.ts'],
          env: offlineEnv,
          testTimeout: 300_000,
          maxConcurrency: 2,
        },
      },
      {
        // The built programs, with only what this repository holds.
        test: {
          ...endToEnd,
          name: 'e2e',
          include: ['test/e2e/**/*.test.ts'],
          exclude: ['test/e2e/chaos/**', ...slowFiles, ...excludedByFlag],
        },
      },
      {
        // Verdicts from real processes in real time, which a busy machine makes inconclusive. They run after the other projects.
        test: {
          ...endToEnd,
          name: 'chaos',
          include: ['test/e2e/chaos/**/*.test.ts'],
          exclude: [...slowFiles, ...deepFiles, ...excludedByFlag],
          maxWorkers: Math.max(2, Math.floor(availableParallelism() / 2)),
          sequence: { groupOrder: 2 },
        },
      },
      {
        // The sources, in the folders that mirror src.
        test: {
          ...common,
          name: 'unit',
          include: ['test/**/*.test.ts'],
          exclude: ['test/{e2e,engines,interop,long}/**', ...slowFiles, ...excludedByFlag],
          setupFiles: [...common.setupFiles, 'test/support/runner/unit-setup.ts'],
          env: offlineEnv,
          // Files share a worker's modules, because loading them for each file takes a third of the time.
          isolate: false,
        },
      },
    ],
  },
});
