// `npm run sim`: bundles the simulator and runs it; `npm run sim -- --help` says how. With `--mutant NAME` it runs with that planted bug.
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { bundleSim } from './bundle-sim.mjs';
import { readMutants } from './mutants.mjs';

const args = process.argv.slice(2);
const at = args.indexOf('--mutant');
const [, name] = at === -1 ? [] : args.splice(at, 2);
const mutant = name === undefined ? undefined : readMutants().get(name);
if (at !== -1 && mutant === undefined) {
  console.error(`sim: --mutant takes a name of test/simulator/mutants, not ${name ?? 'nothing'}`);
  process.exit(2);
}
const outfile = join(fileURLToPath(new URL('..', import.meta.url)), 'dist', 'sim', 'main.mjs');
await bundleSim(outfile, mutant?.edits);
process.argv = [process.argv[0], outfile, ...args];
await import(pathToFileURL(outfile).href);
