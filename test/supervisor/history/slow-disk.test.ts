import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { HistoryWriter } from '../../../src/supervisor/history/history.ts';
import * as outputs from '../../../src/supervisor/output/open-output.ts';
import { Output } from '../../../src/supervisor/output/output.ts';

it.each([
  { state: 'is slow', writeMs: 400, closed: { writes: 5, atMs: 2_000 } },
  { state: 'hangs', writeMs: 60_000, closed: { writes: 0, atMs: 1_000 } },
])('close waits for $closed.writes of 5 rotated files if the disk $state', async ({ writeMs, closed }) => {
  const folder = mkdtempSync(join(tmpdir(), 'history-'));
  vi.useFakeTimers({ now: 0 });
  onTestFinished(() => {
    vi.useRealTimers();
    vi.restoreAllMocks();
    rmSync(folder, { recursive: true, force: true });
  });
  let writes = 0;
  vi.spyOn(outputs, 'fileOutput').mockImplementation((_descriptor, _gatherMs, after) => {
    return new Output((_buffers, done) => {
      const written = () => {
        writes++;
        done(null);
      };
      void Promise.resolve(after).then(() => setTimeout(written, writeMs));
    }, null);
  });
  const writer = new HistoryWriter(folder, 'a', { fileBytes: 100, files: 9 });
  for (let at = 0; at < 5; at++) writer.append(1, 'o', Buffer.from(`${'x'.repeat(99)}\n`));
  const closing = writer.close().then(() => ({ writes, atMs: Date.now() }));
  await vi.advanceTimersByTimeAsync(10_000);
  expect(await closing).toEqual(closed);
});
