/** What becomes of a backup when the file system fails. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { etcdctl } from '../../../../src/cli/etcd-tools/etcdctl/commands.ts';
import { type AnsweringServer, answerWith, grpcServer } from '../../../support/clients/grpc-answers.ts';
import { runTool } from '../../../support/real-etcd/tool-host.ts';

let folder: string;
let server: AnsweringServer;
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  server = await grpcServer((stream) =>
    answerWith(stream, '/etcdserverpb.Maintenance/Snapshot', { blob: Buffer.alloc(512 + 32) }),
  );
});
afterEach(() => {
  vi.restoreAllMocks();
  server.close();
  rmSync(folder, { recursive: true });
});

it.each([
  ['sync', 'could not fsync snapshot: sync'],
  ['close', 'could not close file descriptor: close'],
] as const)('a failed %s is reported, and nothing stays', async (call, attempt) => {
  const any = await open(import.meta.filename);
  const handles: FileHandle = Object.getPrototypeOf(any);
  await any.close();
  const full = Object.assign(new Error('full'), { code: 'ENOSPC' });
  vi.spyOn(handles, 'sync').mockImplementation(async function (this: FileHandle) {
    if (call === 'sync') throw full;
    const { close } = this;
    this.close = async () => {
      await close();
      throw full;
    };
  });
  const path = join(folder, 'backup.db');
  const stderr = expect.stringMatching(`\nError: ${attempt} ${path}.part: no space left on device\n$`);
  const ended = await runTool(etcdctl, ['--endpoints', server.address, 'snapshot', 'save', path]);
  expect(ended).toMatchObject({ code: 5, stdout: '', stderr });
  expect(readdirSync(folder)).toEqual([]);
});
