// Records docs/search.svg: the first minutes of a search in a real terminal (tmux), played fast. The application is the shop of the tests, so
// this needs a build, PostgreSQL, Redis, and Debian's Python with psycopg and redis. Usage: node scripts/record-search.mjs
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { postgresPrograms, startDevelopment } from '../test/support/isolation/development-servers.ts';
import { picture } from './terminal-picture.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const [columns, rows] = [100, 24];
const title =
  'The screen of a search: it fails over, restarts and silences two databases, and lists the things to fix as it finds them';
const pollMs = 4_000;
const speed = 10;
/** The recording ends with the first frame that has four confirmed things to fix. */
const lastFrame = /4\. ✗/;

await using development = await startDevelopment(1);
await development.sql(`set role app; create table purchases (id text, created timestamptz default now());
  create table mails (id text primary key)`);
const work = mkdtempSync(join(tmpdir(), 'clusterctl-record-'));
const folder = join(work, 'shop');
const socket = join(work, 'tmux');
const tmux = (...args) => execFileSync('tmux', ['-u', '-S', socket, ...args], { encoding: 'utf8' });

mkdirSync(folder);
cpSync(join(root, 'test/testdata/what-to-fix/shop.py'), join(folder, 'shop.py'));
const files = {
  '.env': development.dotenv,
  'clusterctl.yaml':
    'processes: { web: { ready: port } }\nservices: { db: { env: DATABASE_URL }, redis: { env: REDIS_URL } }',
  Procfile: 'web: exec /usr/bin/python3 shop.py web\nworker: exec /usr/bin/python3 shop.py worker',
};
for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);

const action = 'curl -fsS -X POST 127.0.0.1:$CLUSTERCTL_PORT_WEB/$CLUSTERCTL_ACTION_ID';
// This tmux does not say that its background is dark.
const variables = `CI= COLORFGBG='15;0' MENDED= PATH="$PATH:${postgresPrograms}"`;
const search = `${join(root, 'bin/clusterctl')} chaos explore --action '${action}' --seed 1 --report ../report`;
const command = `${variables} ${search}; tmux -S ${socket} wait-for -S over; sleep 1`;
tmux('-f', '/dev/null', 'new-session', '-d', '-x', `${columns}`, '-y', `${rows}`, '-c', folder, command);
try {
  const frames = [];
  do {
    await sleep(pollMs);
    frames.push({ atMs: performance.now() / speed, rows: tmux('capture-pane', '-e', '-p').split('\n').slice(0, rows) });
  } while (
    !lastFrame.test(
      frames
        .at(-1)
        .rows.map((row) => stripVTControlCharacters(row))
        .join('\n'),
    )
  );
  writeFileSync(join(root, 'docs/search.svg'), picture(frames, { title, columns, rows }));
} finally {
  tmux('send-keys', 'q');
  tmux('wait-for', 'over');
  rmSync(work, { recursive: true });
}
