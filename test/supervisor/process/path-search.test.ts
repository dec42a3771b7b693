import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { directCommand } from '../../../src/supervisor/process/direct-command.ts';

it('searches the PATH once for the processes that start together, and again for later ones', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'path-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const fileOfSleep = () => directCommand('sleep 1', '/', `${folder}:/bin`)?.file;
  const first = fileOfSleep();
  writeFileSync(join(folder, 'sleep'), '#!/bin/sh\n');
  chmodSync(join(folder, 'sleep'), 0o755);
  expect([first, fileOfSleep()]).toEqual(['/bin/sleep', '/bin/sleep']);
  await setImmediate();
  expect(fileOfSleep()).toBe(join(folder, 'sleep'));
});
