/** Opens a recording that an earlier version has made on another machine. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { leaveSequence } from '../../../src/ui/terminal/terminal.ts';
import { DashboardTerminal, environmentIn } from './dashboard-terminal.ts';

const pathOf = (file: string) => fileURLToPath(new URL(`../../../${file}`, import.meta.url));
const recording = pathOf('test/testdata/recording/version-1.jsonl');

function replay(...args: readonly string[]) {
  const env = { ...process.env, TZ: 'UTC' };
  return spawnSync(pathOf('bin/clusterctl'), ['replay', ...args], { env, encoding: 'utf8' });
}

it('tells what happened in a recorded run, with who voted for whom and why', () => {
  const { stdout, stderr, status } = replay(recording);
  expect([stderr, status]).toEqual(['', 0]);
  const lines = stdout.split('\n');
  const from = lines.findIndex((line) => line.endsWith('step: fault kill leader --for 2.5s'));
  const texts = lines.slice(from, from + 8).map((line) => line.replace(/^\d\d:\d\d:\d\d\.\d{3} {2}/, ''));
  expect(texts).toEqual([
    'step: fault kill leader --for 2.5s',
    'fault f1: etcd1 is killed (SIGKILL) and stays down',
    'etcd1 does not lead any more (term 2)',
    'etcd1 was terminated by SIGKILL',
    'etcd3 asked for votes, because the leader had closed its connections: etcd1 silent, etcd2 yes',
    'etcd2 asked whether it would get votes, because the leader had closed its connections: etcd3 no, etcd1 silent',
    'etcd3 leads in term 3 in place of etcd1, after 168 ms without a leader',
    'fault f1 is effective after 181 ms',
  ]);
  expect(stdout).toMatch(/^LEADER +TERM +FROM .*\netcd1 +2 .*\netcd3 +3 .*\netcd1 +4 /m);
  expect(JSON.parse(replay(recording, '--json').stdout).leaders).toHaveLength(3);
});

it('says what is wrong with a file', { tags: 'slow' }, () => {
  const other = replay(pathOf('package.json'));
  expect([other.status, other.stderr]).toEqual([1, expect.stringContaining('is not a recording')]);
  expect(replay('nosuch.jsonl').stderr).toContain('nosuch.jsonl: no such file or directory');
  expect(replay().status).toBe(2);
});

it('gives the terminal back when a signal ends it', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-replay-'));
  const place = { cwd, env: environmentIn(cwd), columns: 80, rows: 24 };
  const terminal = new DashboardTerminal({ file: pathOf('bin/clusterctl'), args: ['replay', recording], ...place });
  try {
    await terminal.shows(/━━ Leadership/);
    terminal.kill('SIGTERM');
    expect(await terminal.ended).toBe(143);
    expect(terminal.bytes.endsWith(leaveSequence)).toBe(true);
  } finally {
    terminal.kill('SIGKILL');
    rmSync(cwd, { recursive: true, force: true });
  }
});
