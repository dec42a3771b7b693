/** What etcdutl does as a process of its own. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';

const etcdutl = resolve(import.meta.dirname, '../../../dist/shims/etcdutl');

it('snapshot restore does not end as if it had succeeded while the host of a peer URL does not resolve', {
  tags: 'slow',
}, async () => {
  const host = 'a'.repeat(64); // too long for a name, so no server is asked
  const words = ['snapshot', 'restore', 'no-such.db', '--data-dir', 'no-such', '--initial-advertise-peer-urls'];
  const run = execa(etcdutl, [...words, `http://${host}:2380`], { reject: false, timeout: 20_000 });
  let output = '';
  run.stderr.on('data', (chunk: Buffer) => {
    output += chunk;
    if (output.split('failed to resolve URL Host').length > 2) run.kill('SIGTERM');
  });
  expect((await run).signal).toBe('SIGTERM');
});

it('migrate says that it cannot write', { tags: 'slow' }, async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const packed = readFileSync(resolve(import.meta.dirname, '../../testdata/bolt/etcd-3.6.5.db.gz'));
  writeFileSync(join(cwd, 'backup.db'), gunzipSync(packed));
  await execa(etcdutl, ['snapshot', 'restore', 'backup.db', '--skip-hash-check', '--data-dir', 'data'], { cwd });
  const script = `trap '' XFSZ; ulimit -f 1; exec "$0" migrate --data-dir data --target-version 3.5`;
  const { exitCode, stderr } = await execa('sh', ['-c', script, etcdutl], { cwd, reject: false });
  expect(exitCode).toBe(1);
  expect(stderr).toMatch(/^Error: .*data\/member\/snap\/db.*file too large.*$/);
});
