// Records docs/dashboard.svg: the dashboard in a real terminal (tmux) while a client writes and the leader is killed.
// Usage: node scripts/record-dashboard.mjs
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { picture } from './terminal-picture.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const [columns, rows] = [100, 26];
const pollMs = 500;
const title =
  'The dashboard of clusterctl: a client writes to three members, the leader is killed, and another takes over';

const folder = mkdtempSync(join(tmpdir(), 'clusterctl-record-'));
const socket = join(folder, 'tmux');
const tmux = (...args) => execFileSync('tmux', ['-S', socket, ...args], { encoding: 'utf8' });

/** Adds what the terminal shows to `frames` until it matches the pattern, and for `moreMs` after that. */
async function record(frames, pattern, moreMs) {
  for (let endMs = null; endMs === null || performance.now() < endMs; await sleep(pollMs)) {
    frames.push({ atMs: performance.now(), rows: tmux('capture-pane', '-e', '-p').split('\n').slice(0, rows) });
    if (endMs === null && pattern.test(tmux('capture-pane', '-p'))) endMs = performance.now() + moreMs;
  }
}

const program = join(root, 'bin/clusterctl');
// This tmux does not say that its background is dark.
const command = `COLORFGBG='15;0' ${program} start --members 3; tmux -S ${socket} wait-for -S over`;
tmux('-f', '/dev/null', 'new-session', '-d', '-x', `${columns}`, '-y', `${rows}`, '-c', folder, command);
try {
  const frames = [];
  await record([], /3 of 3 connected/, 1_000);
  tmux('send-keys', '2', '+', 'w');
  await record([], /load/, 4_000);
  await record(frames, /load/, 2_000);
  tmux('send-keys', 'K');
  await record(frames, /leads in term.*after/, 5_000);
  writeFileSync(join(root, 'docs/dashboard.svg'), picture(frames, { title, columns, rows }));
} finally {
  tmux('send-keys', 'C-c');
  tmux('wait-for', 'over');
  rmSync(folder, { recursive: true });
}
