// Builds src/base/launch, which runs the bundle that has the name of its own file.
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

/** Writes `folder`/PROGRAM.js for each of the programs. */
export async function writeLaunchers(folder, programs) {
  const main = fileURLToPath(new URL('../src/base/launch/main.ts', import.meta.url));
  await build({
    entryPoints: Object.fromEntries(programs.map((program) => [program, main])),
    outdir: folder,
    bundle: true,
    platform: 'node',
    // A Node that is too old must get far enough to say so.
    target: 'node12',
    format: 'cjs',
    minify: true,
    logLevel: 'warning',
  });
}
