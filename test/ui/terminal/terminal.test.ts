import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import type { ReadStream, WriteStream } from 'node:tty';
import { expect, it, vi } from 'vitest';
import { enterSequence, leaveSequence, Terminal } from '../../../src/ui/terminal/terminal.ts';
import { until } from '../../support/until.ts';

it('a terminal that the shell has is left alone until the run is in the foreground', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-terminal-'));
  const fd = openSync(join(folder, 'screen'), 'w');
  const written = () => readFileSync(join(folder, 'screen'), 'utf8');
  const setRawMode = vi.fn();
  // What a terminal needs of the two streams.
  const input = Object.assign(new PassThrough(), { isTTY: true, setRawMode }) as unknown as ReadStream;
  const output = Object.assign(new PassThrough(), { fd }) as unknown as WriteStream & { readonly fd: number };
  let isWithShell = true;
  let hasReturned = false;
  const ignore = () => {};
  const events = {
    onText: ignore,
    onResize: ignore,
    onReturned: () => {
      hasReturned = true;
    },
    onDrained: ignore,
    onTaken: ignore,
  };
  const terminal = new Terminal(input, output, events, () => isWithShell);
  try {
    terminal.enter();
    terminal.write('frame');
    expect([written(), setRawMode.mock.calls, input.listenerCount('data')]).toEqual(['', [], 0]);
    isWithShell = false;
    await until(() => hasReturned);
    expect(written()).toBe(enterSequence);
  } finally {
    terminal.close();
    closeSync(fd);
  }
  expect(written()).toBe(enterSequence + leaveSequence);
  rmSync(folder, { recursive: true });
});
