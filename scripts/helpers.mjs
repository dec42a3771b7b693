// Compiles the C programs of a build in advance, into the folder in which src/run/programs/c-program.ts looks first.
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root, run } from './downloads/tools.mjs';

const recipes = JSON.parse(readFileSync(join(root, 'src', 'run', 'programs', 'c-programs.json'), 'utf8'));

/** `arch` is a value of `process.arch`. `compilerFor` returns the compiler command for a program's name. Returns the folder. */
export function compileHelpers(dist, arch, compilerFor) {
  const folder = join(dist, `linux-${arch}`);
  mkdirSync(folder, { recursive: true });
  for (const [name, { sources, flags }] of Object.entries(recipes)) {
    const files = readdirSync(dist).filter((file) => file.endsWith('.c') && new RegExp(sources).test(file));
    const [compiler, ...options] = compilerFor(name);
    run(compiler, [...options, '-O2', '-s', ...flags, '-o', join(folder, name), ...files], { cwd: dist });
  }
  return folder;
}
