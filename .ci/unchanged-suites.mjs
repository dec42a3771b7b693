// unchanged-suites.mjs BASE: prints the steps and test files of member-suites.txt whose inputs are the same as in the commit BASE.
// Uncommitted and untracked files count as changes. Prints nothing and exits with 1 if BASE is unknown or an import cannot be resolved.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { build } from 'esbuild';
import picomatch from 'picomatch';

const [base] = process.argv.slice(2);
try {
  for (const name of await unchangedSuites()) console.log(name);
} catch (error) {
  console.error(error.message.trim());
  process.exitCode = 1;
}

async function unchangedSuites() {
  const untracked = git('ls-files', '-z', '--others', '--exclude-standard');
  const changed = [...git('diff', '-z', '--name-only', '--no-renames', `${base}^{commit}`, '--'), ...untracked];
  const files = [...git('ls-files', '-z'), ...untracked].filter((file) => existsSync(file));
  const suites = readSuites(files);
  const modules = files.filter((file) => /\.(?:ts|mjs)$/.test(file) && suites.some(({ isInput }) => isInput(file)));
  const affected = await withImporters(changed, modules);
  return suites.filter(({ isInput }) => !affected.some(isInput)).map(({ name }) => name);
}

/** Returns each step and each test file. `isInput` matches its inputs, without what they import. */
function readSuites(files) {
  const lines = readFileSync(new URL('member-suites.txt', import.meta.url), 'utf8').split('\n');
  const entries = lines.filter((line) => /^[^#]/.test(line)).map((line) => line.split(/:? +|:$/).filter(Boolean));
  const common = entries.flatMap(([subject, ...globs]) => (subject === '*' ? globs : []));
  return entries.flatMap(([subject, ...globs]) => {
    if (subject === '*') return [];
    const matches = picomatch([...common, ...globs], { dot: true });
    const isSubject = picomatch(subject);
    const names = subject.includes('/') ? files.filter((file) => isSubject(file)) : [subject];
    return names.map((name) => ({ name, isInput: (file) => file === name || matches(file) }));
  });
}

/** Returns the changed files, and those of `modules` and of their imports that import one, directly or not. */
async function withImporters(changed, modules) {
  const { metafile } = await build({
    entryPoints: modules,
    bundle: true,
    splitting: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    metafile: true,
    write: false,
    outdir: 'unwritten',
    logLevel: 'silent',
  });
  const inputs = Object.entries(metafile.inputs);
  const affected = new Set(changed);
  // The loop also visits the files that it adds.
  for (const file of affected)
    for (const [importer, { imports }] of inputs) if (imports.some(({ path }) => path === file)) affected.add(importer);
  return [...affected];
}

function git(...args) {
  return execFileSync('git', args, { encoding: 'utf8', stdio: 'pipe' }).split('\0').filter(Boolean);
}
