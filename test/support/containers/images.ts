/** Builds container images from programs of this machine, because the engines of the tests cannot pull. */
import { chmodSync, cpSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { execa } from 'execa';
import { programOnPath } from '../real-etcd/real-etcd.ts';

/**
 * Imports an image into Docker. It has busybox's tools in /bin, and the programs with their libraries in /usr/local/bin.
 * A program is a path, or a name on the PATH. `changes` are instructions of a Dockerfile. `files` keep their paths.
 */
export async function importImage(
  name: string,
  programs: readonly string[],
  changes: readonly string[] = [],
  files: { readonly copied?: readonly string[]; readonly written?: Readonly<Record<string, string>> } = {},
): Promise<void> {
  const root = mkdtempSync(join(tmpdir(), 'clusterctl-image-'));
  try {
    for (const folder of ['bin', 'tmp', 'usr/local/bin']) mkdirSync(join(root, folder), { recursive: true });
    chmodSync(root, 0o755);
    chmodSync(join(root, 'tmp'), 0o1777);
    cpSync(pathOf('busybox'), join(root, 'bin/busybox'));
    const { stdout: applets } = await execa({ lines: true })`busybox --list`;
    for (const applet of applets) if (applet !== 'busybox') symlinkSync('busybox', join(root, 'bin', applet));
    for (const program of programs) cpSync(pathOf(program), join(root, 'usr/local/bin', basename(program)));
    for (const path of files.copied ?? []) await execa('cp', ['-rL', '--parents', resolve(path), root]);
    for (const [path, text] of Object.entries(files.written ?? {})) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text);
    }
    // ldd omits the loader of a program that has no libraries, so the shell's is always there.
    for (const program of ['/bin/sh', ...programs]) {
      const { stdout } = await execa('ldd', [pathOf(program)], { reject: false });
      for (const library of stdout.match(/\/\S+/g) ?? []) cpSync(realpathSync(library), join(root, library));
    }
    // Without its cache, the loader would miss the libraries that are outside its own folders.
    cpSync('/etc/ld.so.cache', join(root, 'etc/ld.so.cache'));
    const flags = ['ENV PATH=/usr/local/bin:/bin', ...changes].map((change) => `--change=${change}`);
    await execa('tar', ['-cC', root, '.'], { buffer: false }).pipe('docker', ['import', ...flags, '-', name]);
  } finally {
    rmSync(root, { recursive: true });
  }
}

function pathOf(program: string): string {
  const path = program.includes('/') ? program : programOnPath(program);
  if (path === null) throw new Error(`${program} is not on the PATH: .ci/run docker installs it`);
  return realpathSync(path);
}
