import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { copyData } from '../../../../src/run/isolation/files/copies.ts';
import { withMovedPaths } from '../../../../src/run/isolation/files/databases.ts';

let root = '';
const at = (path: string) => join(root, path);
const read = (path: string) => readFileSync(at(path), 'utf8');
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
});
afterEach(() => rmSync(root, { recursive: true }));

it('copies a database with its log, once', async () => {
  for (const name of ['db', 'db-wal', 'db-shm']) writeFileSync(at(name), name);
  await copyData('database', at('db'), at('copies/a/db'));
  writeFileSync(at('db'), 'later');
  await copyData('database', at('db'), at('copies/a/db'));
  expect([readdirSync(at('copies/a')), read('copies/a/db')]).toEqual([['db', 'db-wal'], 'db']);
});

it('never takes a database and a log of different moments', async () => {
  let count = 0;
  const write = () => {
    count++;
    for (const name of ['db', 'db-wal']) writeFileSync(at(name), String(count));
    if (count < 300) setImmediate(write);
  };
  write();
  const copied = await copyData('database', at('db'), at('copies/a/db'));
  expect([copied.ok, read('copies/a/db'), read('copies/a/db-wal')]).toEqual([true, '300', '300']);
});

it('gives up on a database that is written all the time', { timeout: 30_000 }, async () => {
  let count = 0;
  const timer = setInterval(() => writeFileSync(at('db'), 'x'.repeat(++count)), 1);
  onTestFinished(() => clearInterval(timer));
  const copied = await copyData('database', at('db'), at('copies/a/db'));
  clearInterval(timer);
  expect(copied).toEqual({ ok: false, error: 'it was written without a pause for 3 s' });
});

it('copies what the links in a folder lead to, and ends at a cycle', async () => {
  for (const folder of ['media', 'elsewhere']) mkdirSync(at(folder));
  writeFileSync(at('elsewhere/photo'), 'mine');
  symlinkSync(at('elsewhere'), at('media/linked'));
  symlinkSync(at('media'), at('media/self'));
  await copyData('folder', at('media'), at('copies/a/media'));
  rmSync(at('copies/a/media/linked/photo'));
  expect(read('elsewhere/photo')).toBe('mine');
});

it.each([
  ['dev.db', '/copy/dev.db'],
  ['file:./dev.db?cache=shared', 'file:/copy/dev.db?cache=shared'],
  ['sqlite:///dev.db', 'sqlite:////copy/dev.db'],
  ['sqlite:///app/dev.db', 'sqlite:///copy/dev.db'],
  ['sqlite:////app/dev.db', 'sqlite:////copy/dev.db'],
  ['Cache=Shared;Data Source=dev.db', 'Cache=Shared;Data Source=/copy/dev.db'],
  ['file:dev.db?mode=ro', 'file:dev.db?mode=ro'],
  ['other.db', 'other.db'],
])('the value %s becomes %s', (value, expected) => {
  expect(withMovedPaths(value, '/app', (path) => (path === '/app/dev.db' ? '/copy/dev.db' : undefined))).toBe(expected);
});
