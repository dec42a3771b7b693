// `node scripts/plant-bug.mjs NAME FOLDER` builds a member with a bug of test/chaos/planted/bugs.txt or of test/simulator/mutants. Then
// `clusterctl chaos run SCENARIO --etcd FOLDER/shims` shows whether a scenario finds it. Without words, this lists the bugs of the first
// file, and fails if one does not match the source.
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundleMember } from './bundle-member.mjs';
import { readMutants } from './mutants.mjs';

const bugs = readMutants(fileURLToPath(new URL('../test/chaos/planted', import.meta.url)));
const [name, folder] = process.argv.slice(2);
const bug = name === undefined ? undefined : (bugs.get(name) ?? readMutants().get(name));
if (name === undefined) for (const { name, what } of bugs.values()) console.log(`${name}: ${what}`);
else if (bug === undefined || folder === undefined) {
  console.error(`plant-bug: expected the name of a bug and a folder; there are ${[...bugs.keys()].join(', ')}`);
  process.exitCode = 2;
} else await bundleMember(resolve(folder), bug.edits);
