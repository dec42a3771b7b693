import { closeSync, mkdirSync, mkdtempSync, openSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { system } from '../../../src/base/system/system.ts';
import { dataFilesOf, dataNames } from '../../../src/chaos/search/data-files.ts';

const folder = realpathSync(mkdtempSync(join(tmpdir(), 'clusterctl-test-')));
const root = join(folder, 'build/shop');
afterAll(() => rmSync(folder, { recursive: true }));

const data = ['orders.json', 'pgdata/base/1', 'pgdata/base/2', 'level/000003.log', 'dist/app.sqlite'];
const others = ['web.log', 'log/today', '.next/page.js', 'dist/app.js', '__pycache__/a.pyc', 'thumbnails/1.png'];
for (const name of [...data, ...others]) {
  mkdirSync(dirname(join(root, name)), { recursive: true });
  writeFileSync(join(root, name), '');
}
const scan = { roots: [root], excluded: [join(root, 'thumbnails')], sinceMs: 0, openFiles: [] };

it('distinguishes data from caches and logs', () => {
  expect(dataNames(dataFilesOf(scan), root).toSorted()).toEqual([
    'dist/app.sqlite',
    'level/000003.log',
    'orders.json',
    'pgdata/',
  ]);
});

it('does not blame the run for a change of what it has copied, unless it has that open', () => {
  const copied = ['pgdata', 'dist/app.sqlite'].map((name) => join(root, name));
  const openFiles = [{ process: 'web', path: join(root, 'dist/app.sqlite') }];
  const names = (more: object) => dataNames(dataFilesOf({ ...scan, copied, ...more }), root).toSorted();
  expect(names({})).toEqual(['level/000003.log', 'orders.json']);
  expect(names({ openFiles })).toContain('dist/app.sqlite');
});

it('leaves out the folders of other tests if TMPDIR is in the project', () => {
  const project = join(folder, 'project');
  const files = ['tmp/clusterctl-run-a/db/1.db', 'tmp/clusterctl-server-1-a/data/1', 'tmp/a.db', 'clusterctl-a/b.db'];
  for (const name of files) {
    mkdirSync(dirname(join(project, name)), { recursive: true });
    writeFileSync(join(project, name), '');
  }
  vi.stubEnv('TMPDIR', join(project, 'tmp'));
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(dataNames(dataFilesOf({ ...scan, roots: [project] }), project).toSorted()).toEqual([
    'clusterctl-a/b.db',
    'tmp/a.db',
  ]);
});

it('counts an unchanged file only if it is open for writing', () => {
  const descriptors = [openSync(join(root, 'orders.json'), 'r+'), openSync(join(root, 'pgdata/base/1'), 'r')];
  const paths = system.writableFiles([process.pid]).filter((path) => path.startsWith(root));
  for (const descriptor of descriptors) closeSync(descriptor);
  const openFiles = paths.map((path) => ({ process: 'web', path }));
  expect(dataFilesOf({ ...scan, sinceMs: Number.POSITIVE_INFINITY, openFiles })).toEqual([
    { process: 'web', path: join(root, 'orders.json') },
  ]);
});

it('takes no folder for data into which only the start has built assets', () => {
  const project = join(folder, 'assets');
  for (const name of ['collected/admin/base.css', 'collected/LICENSE', 'mixed/a.js', 'mixed/a.db', 'seeds/a.json']) {
    mkdirSync(dirname(join(project, name)), { recursive: true });
    writeFileSync(join(project, name), '');
  }
  const names = (stepsMs: number) => dataNames(dataFilesOf({ ...scan, roots: [project], stepsMs }), project).toSorted();
  expect(names(Date.now() + 1_000)).toEqual(['mixed/', 'seeds/a.json']);
  expect(names(Date.now() - 60_000)).toContain('collected/');
});
