import { once } from 'node:events';
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeEach, expect, it } from 'vitest';
import { copyData } from '../../../src/chaos/evidence/copy-data.ts';

const mib = 1024 * 1024;
let [from, to] = ['', ''];

beforeEach(() => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  [from, to] = [join(folder, 'from'), join(folder, 'to')];
  mkdirSync(join(from, 'db'), { recursive: true });
  writeFileSync(join(from, 'db/log'), 'first', { mode: 0o600 });
  return () => rmSync(folder, { recursive: true });
});

it('keeps the content, the mode and the holes of a sparse file', () => {
  const [source, copy] = [join(from, 'db/log'), join(to, 'db/log')];
  truncateSync(source, 32 * mib - 2);
  appendFileSync(source, 'second');
  truncateSync(source, 64 * mib + 1);
  copyData(from, to);
  expect(readFileSync(copy).equals(readFileSync(source))).toBe(true);
  expect(statSync(copy).mode).toBe(statSync(source).mode);
  expect((statSync(copy).blocks - statSync(source).blocks) * 512).toBeLessThan(mib);
});

it('copies the files beside a socket and a named pipe', async ({ onTestFinished }) => {
  const server = createServer().listen(join(from, 'db/socket'));
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  await execa('mkfifo', [join(from, 'db/pipe')]);
  copyData(from, to);
  expect(readdirSync(join(to, 'db'))).toEqual(['log']);
});

it('keeps a relative link working after the original folder is removed', () => {
  symlinkSync('log', join(from, 'db/current'));
  copyData(from, to);
  rmSync(from, { recursive: true });
  expect(readFileSync(join(to, 'db/current'), 'utf8')).toBe('first');
});
