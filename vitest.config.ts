import { realpathSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { integrationTests } from './test/support/integration.ts';
import { QuietReporter } from './test/support/quiet-reporter.ts';
import { isFull } from './test/support/sweep.ts';

// unit: deterministic tests. integration: those beside them that use real processes, sockets or clocks.
// e2e: the built binaries, only what this repository holds.
// interop: real etcd, etcdctl and friends; long: soaks and sweeps. Both run behind named scripts and in CI, bounded.
/** All but the unit and integration tests run dist/: it is built anew if a source is younger. */
const globalSetup = ['test/support/built.ts'];
/** Node parses these certificates at every start of a process, which takes longer than the rest of it. These tests need none of them. */
const env = {
  NODE_EXTRA_CA_CERTS: '',
  // The temporary folder of macOS is behind a link, and its path leaves little room for that of a socket.
  ...(process.platform === 'darwin' && { TMPDIR: realpathSync('/tmp') }),
};
/** Files share a worker's modules: a third of the time was spent on loading them a hundred times. */
const isolate = false;
/**
 * Unit tests mostly compute, and each worker loads all modules: more workers than this take longer on two cores. Most of an end-to-end test
 * is waiting for processes. Vitest runs projects with different numbers of workers one after the other, in the order of their groups.
 */
const unitWorkers = Math.max(3, availableParallelism() - 1);
const e2eWorkers = Math.max(4, availableParallelism() - 1);

const areFilesNamed = process.argv.some((word) => word.includes('test/'));
const areAllWanted = isFull || areFilesNamed;
const elsewhere = 'the tests with real etcd, the long tests and the simulations (.ci/run, .ci/deep)';
const leftOut = isFull ? elsewhere : `the slow files and 7/8 of each sweep (TEST_SWEEPS=full); ${elsewhere}`;

const slowFiles = areAllWanted ? [] : ['**/*.slow.test.ts'];
const onPrograms = ['test/e2e', 'test/interop', 'test/long'];
const integration = integrationTests(onPrograms);
const onSources = {
  env,
  isolate,
  setupFiles: ['test/support/property-seed.ts'],
  maxWorkers: unitWorkers,
  sequence: { groupOrder: 0 },
  testTimeout: 20_000,
};

export default defineConfig({
  test: {
    reporters: [new QuietReporter(process.env['npm_lifecycle_event'] === 'test' && !areFilesNamed ? leftOut : '')],
    projects: [
      {
        test: {
          ...onSources,
          name: 'unit',
          include: ['test/**/*.test.ts'],
          exclude: [...onPrograms.map((folder) => `${folder}/**`), ...integration, ...slowFiles],
        },
      },
      { test: { ...onSources, name: 'integration', include: integration, exclude: slowFiles } },
      {
        test: {
          name: 'e2e',
          globalSetup,
          env,
          isolate,
          include: ['test/e2e/**/*.test.ts'],
          exclude: slowFiles,
          maxWorkers: e2eWorkers,
          // Each concurrent test runs a whole stack. Twenty at once starve members past their election timeouts.
          maxConcurrency: 2,
          sequence: { groupOrder: 1 },
          // Programs may need longer than the usual second while many of them start.
          expect: { poll: { timeout: 20_000 } },
          testTimeout: 60_000,
          hookTimeout: 60_000,
        },
      },
      {
        test: {
          name: 'interop',
          globalSetup,
          include: ['test/interop/**/*.test.ts'],
          testTimeout: 180_000,
          hookTimeout: 180_000,
          // These mostly wait for elections and leases.
          maxWorkers: 3,
          sequence: { groupOrder: 2 },
        },
      },
      {
        test: {
          name: 'long',
          globalSetup,
          include: ['test/long/**/*.test.ts'],
          testTimeout: 600_000,
          hookTimeout: 60_000,
          fileParallelism: false,
          sequence: { groupOrder: 3 },
        },
      },
    ],
  },
});
