import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { watchFiles } from '../../../src/supervisor/watch/file-watch.ts';

it("says how to raise the system's limit on watches", async () => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'ctl-watch-'));
  const watch = vi.spyOn(fs, 'watch').mockImplementation(() => {
    throw Object.assign(new Error('ENOSPC: System limit for number of file watchers reached'), { code: 'ENOSPC' });
  });
  const notes: string[] = [];
  const settings = { folder, paths: ['.'], ignore: [], debounceMs: 0 };
  const close = watchFiles(settings, Date.now(), { onNote: (text) => notes.push(text), onChanged() {} });
  onTestFinished(() => {
    close();
    watch.mockRestore();
    fs.rmSync(folder, { recursive: true });
  });
  await expect.poll(() => notes.join()).toMatch(/limit on watches is reached.*(?:max_user_watches|ulimit)/);
});
