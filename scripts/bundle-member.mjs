// Builds a member with changed sources into a folder of its own, where `clusterctl … --etcd FOLDER/shims` finds it.
import { chmod, copyFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { editedSources } from './edited-sources.mjs';
import { writeLaunchers } from './launcher.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));

/** `edits` are those of edited-sources.mjs. */
export async function bundleMember(folder, edits) {
  const edited = editedSources(edits);
  await build({
    absWorkingDir: root,
    entryPoints: {
      'etcd.bundle': 'src/server/main.ts',
      'password-worker': 'src/server/login/password-worker.ts',
    },
    outdir: folder,
    bundle: true,
    platform: 'node',
    target: 'node26',
    format: 'cjs',
    supported: { 'dynamic-import': false },
    define: { 'process.env.CLUSTERCTL_VERSION': '"planted"' },
    logLevel: 'error',
    plugins: [edited.plugin],
  });
  edited.finish();
  await writeFile(join(folder, 'package.json'), '{"type":"commonjs"}\n');
  await writeLaunchers(folder, ['etcd']);
  await mkdir(join(folder, 'shims'), { recursive: true });
  await copyFile(join(root, 'scripts', 'shim.sh'), join(folder, 'shims', 'etcd'));
  await copyFile(join(root, 'scripts', 'node.sh'), join(folder, 'node.sh'));
  await chmod(join(folder, 'shims', 'etcd'), 0o755);
}
