import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { DockerEngine } from '../../../src/supervisor/containers/docker-engine.ts';

it("reads Docker Desktop's spelling of a mount, and a stop without a timeout", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'engine-'));
  const sources = ['/host_mnt/private/var/db', '/Users/me/host_mnt/db', '/host_mnt2'];
  const Mounts = sources.map((Source) => ({ Type: 'bind', Source, RW: true }));
  const body = JSON.stringify({ Id: 'a', Mounts, Config: { StopTimeout: -1 } });
  const server = createServer((_, response) => response.end(body)).listen(join(folder, 'socket'));
  onTestFinished(() => {
    server.close();
    rmSync(folder, { recursive: true });
  });
  expect(await new DockerEngine(join(folder, 'socket')).inspect('a')).toMatchObject({
    value: {
      folders: ['/private/var/db', '/Users/me/host_mnt/db', '/host_mnt2'],
      stopTimeoutMs: Number.POSITIVE_INFINITY,
    },
  });
});
