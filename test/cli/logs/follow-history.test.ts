import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { valuesOf } from '../../../src/cli/command-line/flags.ts';
import { lineFlags } from '../../../src/cli/command-line/shared-flags.ts';
import { followHistory } from '../../../src/cli/logs/follow-history.ts';
import type { ProcessStatus } from '../../../src/supervisor/control/protocol.ts';
import { HistoryWriter } from '../../../src/supervisor/history/history.ts';

const startMs = Date.parse('2026-01-02T03:04:05Z');
let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-follow-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

/** Writes lines as a run would, which begins with opening the files. */
async function write(name: string, afterMs: number, ...lines: string[]): Promise<void> {
  const writer = new HistoryWriter(folder, name);
  for (const line of lines) writer.append(startMs + afterMs, 'o', Buffer.from(`${line}\n`));
  await writer.close();
}

/** Follows a run of `web`. Returns what is printed, and the function that prints what is new. */
async function follow() {
  const printed: string[] = [];
  const web = { name: 'web', entry: 'web' } as ProcessStatus;
  const status = { processes: [web], startedAt: new Date(startMs).toISOString() };
  const showNew = await followHistory(folder, status, [], valuesOf(lineFlags, new Map()), (lines) => {
    printed.push(...lines.map(({ name, bytes }) => `${name}: ${bytes}`.trimEnd()));
  });
  return { printed, showNew };
}

it('shows a process that is started later, but not what it said in an earlier run', async () => {
  await write('worker', -1_000, 'old');
  await write('web', -1_000, 'old');
  await write('web', 1, 'up');
  const { printed, showNew } = await follow();
  expect(printed).toEqual(['web: up']);
  await write('worker', 2, 'one', 'two');
  await write('added', 3, 'three');
  await showNew();
  expect(printed).toEqual(['web: up', 'worker: one', 'worker: two', 'added: three']);
});

it('shows new lines after the clock was set back', async () => {
  await write('web', 1, 'up');
  const { printed, showNew } = await follow();
  await write('web', -3_600_000, 'on');
  await showNew();
  expect(printed).toEqual(['web: up', 'web: on']);
});
