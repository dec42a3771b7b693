import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { runsBufferedPython, runsNode } from '../../../src/supervisor/process/interpreter.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-interpreter-'));
  mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true });
  for (const [name, text] of [
    ['serve', '#!/usr/bin/env node\n'],
    ['start.sh', '#!/usr/bin/env bash\nset -e\nexec node server.js\n'],
    ['other', '#!/bin/sh\n# starts a node\nexec nginx # or node\n'],
    ['outer', '#!/bin/sh\n./start.sh\n'],
    ['empty', ''],
    ['node_modules/.bin/vite', '#!/bin/sh\nexec node "$basedir/vite.js"\n'],
  ] as const) {
    writeFileSync(join(folder, name), text);
    chmodSync(join(folder, name), 0o755);
  }
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

it.each([
  ['node server.js', true],
  ['exec /opt/node/bin/node server.js', true],
  ['cd app && PORT=1 npm start', true],
  ["sh -c 'yarn dev'", true],
  ['serve', true],
  ['A=b exec ./serve --port 1', true],
  ['node_modules/.bin/vite', true],
  ['./start.sh', true],
  ['timeout 60 serve', true],
  ['vite --port 1', true],
  ['nginx -g "daemon off;"', false],
  ['cat node.txt', false],
  ['other; ./outer; ./empty; ./nosuch; .', false],
  ['', false],
])('%j runs Node: %s', (command, expected) => {
  expect(runsNode({ command, cwd: folder, env: { PATH: `node_modules/.bin:${folder}:/usr/bin:/bin` } })).toBe(expected);
});

it.each([
  ['.venv/bin/python3.12 -m uvicorn app:app', {}, true],
  ['cd api && uv run manage.py runserver', {}, true],
  ['python3 worker.py -u redis://localhost', {}, true],
  ['python3 -B -u worker.py', {}, false],
  ['PYTHONUNBUFFERED=1 python worker.py', {}, false],
  ['python worker.py', { PYTHONUNBUFFERED: '1' }, false],
  ['node python-docs.js', {}, false],
])('%s with %j runs Python with buffered output: %s', (command, env, expected) => {
  expect(runsBufferedPython({ command, cwd: '/', env })).toBe(expected);
});
