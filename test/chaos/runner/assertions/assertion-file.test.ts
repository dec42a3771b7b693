/** Workers that share a file for their assertions, and do not append to it. */
import { closeSync, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { AssertionFile } from '../../../../src/chaos/runner/assertions/assertion-file.ts';

const record = (message: string) => JSON.stringify({ antithesis_assert: { message } });

function sharedFile() {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  const path = join(folder, 'assertions');
  const lines = new Set<string>();
  const file = new AssertionFile(path, { onLine: (line) => lines.add(line), onError: expect.fail });
  onTestFinished(() => {
    file.close();
    rmSync(folder, { recursive: true });
  });
  const startWorker = () => {
    const descriptor = openSync(path, 'w');
    onTestFinished(() => closeSync(descriptor));
    return (message: string) => writeSync(descriptor, `${record(message)}\n`);
  };
  return { file, lines, startWorker };
}

it('reads every line and no remnant, although workers overwrite and truncate the file', () => {
  const { file, lines, startWorker } = sharedFile();
  const workers = [startWorker(), startWorker()];
  const messages = Array.from({ length: 40 }, (_, index) => `${index}${'é'.repeat((index * 7) % 23)}`);
  for (const [index, message] of messages.entries()) {
    if (index === 20) workers.push(startWorker());
    workers[index % workers.length]?.(message);
    file.read();
  }
  expect([...lines]).toEqual(messages.map(record));
});

it('passes on the remnant of a line that was overwritten before it could be read', () => {
  const { file, lines, startWorker } = sharedFile();
  const [first, second] = [startWorker(), startWorker()];
  first('a long message');
  second('a');
  file.read();
  expect([...lines]).toEqual([record('a'), 'g message"}}']);
});
