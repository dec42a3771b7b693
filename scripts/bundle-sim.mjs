// Bundles the simulator into one file that workers and other versions of Node can run. `edits` are those of edited-sources.mjs.
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { editedSources } from './edited-sources.mjs';
import { readMutants } from './mutants.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
/** Makes buffers, chunks and batches so small that a few requests fill them. The format is that of mutants.mjs. */
const smallLimits = [...readMutants(join(root, 'test', 'simulator', 'limits')).values()];

/** `options` replace those that esbuild gets otherwise. */
export async function bundleSim(outfile, edits = new Map(), options = {}) {
  const edited = editedSources(withSmallLimits(edits));
  await build({
    entryPoints: [`${root}/test/simulator/main.ts`],
    outfile,
    bundle: true,
    platform: 'node',
    target: 'node26',
    format: 'esm',
    // The global is a getter, which V8 calls at each use.
    banner: { js: "import { Buffer } from 'node:buffer';" },
    sourcemap: 'inline',
    logLevel: 'warning',
    plugins: [edited.plugin],
    ...options,
  });
  edited.finish();
}

function withSmallLimits(edits) {
  const all = new Map(edits);
  for (const { edits: limit } of smallLimits) {
    for (const [source, reduce] of limit) {
      const earlier = all.get(source) ?? ((text) => text);
      all.set(source, (text) => reduce(earlier(text)));
    }
  }
  return all;
}
