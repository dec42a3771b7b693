import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { openInBrowser } from '../../src/ui/effects.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-browser-'));
  vi.stubEnv('PATH', folder);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

function install(script: string): void {
  for (const name of ['xdg-open', 'open']) {
    writeFileSync(join(folder, name), `#!/bin/sh\n${script}\n`);
    chmodSync(join(folder, name), 0o755);
  }
}

it('gives the address to the program of the desktop', async () => {
  install(`echo "$1" > '${join(folder, 'asked')}'`);
  expect(await openInBrowser('http://localhost:5000/')).toBe(true);
  expect(readFileSync(join(folder, 'asked'), 'utf8')).toBe('http://localhost:5000/\n');
});

it('notices that there is none, or that it has failed', async () => {
  expect(await openInBrowser('http://localhost:5000/')).toBe(false);
  install('exit 3');
  expect(await openInBrowser('http://localhost:5000/')).toBe(false);
});
