import { mkdtempSync, readlinkSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { setPackedFiles } from '../../../src/base/own-files.ts';
import { bundledFolders } from '../../../src/run/programs/bundled-folders.ts';

it('a single executable without its links makes one named clusterctl, for the PATH of its processes', () => {
  // The temporary folder may be too long for XDG_RUNTIME_DIR.
  const runtime = mkdtempSync('/tmp/clusterctl-links-');
  vi.stubEnv('XDG_RUNTIME_DIR', runtime);
  setPackedFiles({ paths: new Set(), read: () => Buffer.alloc(0) });
  onTestFinished(() => {
    Reflect.deleteProperty(globalThis, Symbol.for('clusterctl.packedFiles'));
    vi.unstubAllEnvs();
    rmSync(runtime, { recursive: true, force: true });
  });
  const folders = bundledFolders();
  expect(folders.ok && readlinkSync(join(folders.value.last, 'clusterctl'))).toBe(process.execPath);
});
