import { mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { err, ok } from '../../../src/base/result.ts';
import { makeLogFolder } from '../../../src/cli/export/log-folder.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-logs-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

describe('the folder for logs', () => {
  it.runIf(process.getuid?.() === 0)('belongs to the user whose jobs open their logs (needs root)', () => {
    expect(makeLogFolder(join(folder, 'a/logs'), 'nobody')).toEqual(ok(undefined));
    expect(statSync(join(folder, 'a/logs')).uid).not.toBe(0);
    expect(statSync(join(folder, 'a')).uid).toBe(0);
  });

  it('keeps its owner if it was there, and the user is told', () => {
    const logs = join(folder, 'logs');
    mkdirSync(logs, 0o755);
    const other = process.getuid?.() === 0 ? 'nobody' : 'root';
    expect(makeLogFolder(logs, other)).toEqual(err(`chown ${other} ${logs}`));
    expect(makeLogFolder(logs, userInfo().username)).toEqual(ok(undefined));
    expect(makeLogFolder(logs, null)).toEqual(ok(undefined));
  });

  it('is left to the user if it cannot be made, or if there is no such account here', () => {
    writeFileSync(join(folder, 'file'), '');
    const logs = join(folder, 'file/logs');
    expect(makeLogFolder(logs, null)).toEqual(err(`mkdir -p ${logs}`));
    expect(makeLogFolder(logs, 'app')).toEqual(err(`mkdir -p ${logs} && chown app ${logs}`));
    expect(makeLogFolder(join(folder, 'new'), 'no-such-user')).toEqual(
      err(`chown no-such-user ${join(folder, 'new')}`),
    );
  });
});
