import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { Redactor } from '../../../../src/base/notices/redactor.ts';
import { LogFiles } from '../../../../src/chaos/runner/logs/log-files.ts';

it('keeps the logs of processes whatever their names are', () => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  const listen = (onMessage: (name: string, block: Buffer) => void, signal: AbortSignal) => {
    for (const name of ['web/api', 'db']) if (!signal.aborted) onMessage(name, Buffer.from('up\n'));
  };
  try {
    new LogFiles({ listen, allUnfinished: () => [] }, folder, new Redactor([])).close();
    expect(readdirSync(folder)).toEqual(['db.log', 'web%2Fapi.log']);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

it.each([
  ['throw new TypeError("no such user")', 'TypeError: no such user'],
  [
    'throw Object.assign(new Error("fetch failed", { cause: new Error("refused") }), { code: 7 })',
    'Error: fetch failed',
  ],
  ['console.error("Error: long ago\\na\\nb\\nc")', 'a / b / c'],
])('the last words of node -e %j are %j, not the version of Node', (script, words) => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  const { stderr } = spawnSync(process.execPath, ['-e', script]);
  const logs = new LogFiles(
    { listen: (onMessage) => onMessage('web', stderr), allUnfinished: () => [] },
    folder,
    new Redactor([]),
  );
  try {
    expect(logs.lastWords('web')).toBe(words);
  } finally {
    logs.close();
    rmSync(folder, { recursive: true });
  }
});
