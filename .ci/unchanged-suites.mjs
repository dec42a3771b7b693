// unchanged-suites.mjs BASE: prints the steps and test files of suite-inputs.txt whose inputs are the same as in the commit BASE.
// Imported code is compared as a bundle, so a comment, an unused function or an unused package is no change.
// Uncommitted and untracked files count as changes. Prints nothing and exits with 1 if BASE is unknown or an import cannot be resolved.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import picomatch from 'picomatch';

const [base] = process.argv.slice(2);
const baseFolder = mkdtempSync(join(tmpdir(), 'clusterctl-base-'));
try {
  for (const name of await unchangedSuites()) console.log(name);
} catch (error) {
  console.error(error.message.trim());
  process.exitCode = 1;
} finally {
  rmSync(baseFolder, { recursive: true });
}

async function unchangedSuites() {
  const untracked = git('ls-files', '-z', '--others', '--exclude-standard');
  const changed = [...git('diff', '-z', '--name-only', '--no-renames', `${base}^{commit}`, '--'), ...untracked];
  const files = [...git('ls-files', '-z'), ...untracked].filter((file) => existsSync(file));
  git('archive', `--output=${baseFolder}/base.tar`, base);
  execFileSync('tar', ['-xf', 'base.tar'], { cwd: baseFolder });
  const trees = [baseFolder, process.cwd()].map((folder) => ({ folder, locked: lockedPackages(folder) }));

  const isSame = async (isInput) => {
    if (changed.some((file) => isInput(file))) return false;
    const modules = files.filter((file) => /\.(?:tsx?|mjs)$/.test(file) && isInput(file));
    const [before, now] = await Promise.all(trees.map((tree) => bundleOf(modules, tree)));
    return before === now;
  };
  const lines = readFileSync(new URL('suite-inputs.txt', import.meta.url), 'utf8').split('\n');
  const entries = lines.filter((line) => /^[^#]/.test(line)).map((line) => line.split(/:? +|:$/).filter(Boolean));
  const matcherOf = (globs) => picomatch(globs, { dot: true });
  if (!(await isSame(matcherOf(entries.flatMap(([subject, ...globs]) => (subject === '*' ? globs : [])))))) return [];

  const unchanged = [];
  for (const [subject, ...globs] of entries) {
    if (subject === '*' || !(await isSame(matcherOf(globs)))) continue;
    if (!subject.includes('/')) unchanged.push(subject);
    else
      for (const test of files.filter((file) => picomatch.isMatch(file, subject)))
        if (await isSame((file) => file === test)) unchanged.push(test);
  }
  return unchanged;
}

/** Returns the code that the modules can reach, and the locked versions of the packages that it imports, directly or not. */
async function bundleOf(modules, { folder, locked }) {
  const contents = modules.map((file, at) => `export * as m${at} from ${JSON.stringify(`./${file}`)};`).join('');
  const { outputFiles, metafile } = await build({
    stdin: { contents, resolveDir: folder },
    absWorkingDir: folder,
    bundle: true,
    packages: 'external',
    // It only orders the test files.
    external: ['*/durations.json'],
    platform: 'node',
    format: 'esm',
    minifyWhitespace: true,
    metafile: true,
    write: false,
    logLevel: 'silent',
  });
  const imports = Object.values(metafile.outputs).flatMap((output) => output.imports);
  const names = new Set(imports.map(({ path }) => path.split('/', path.startsWith('@') ? 2 : 1).join('/')));
  const versions = [];
  // The loop also visits the names that it adds.
  for (const name of names)
    for (const [path, { version, dependencies, optionalDependencies }] of locked) {
      if (!path.endsWith(`node_modules/${name}`)) continue;
      versions.push(`${path}@${version}`);
      for (const dependency of Object.keys({ ...dependencies, ...optionalDependencies })) names.add(dependency);
    }
  return `${outputFiles[0].text}${versions.join()}`;
}

function lockedPackages(folder) {
  return Object.entries(JSON.parse(readFileSync(join(folder, 'package-lock.json'), 'utf8')).packages);
}

function git(...args) {
  return execFileSync('git', args, { encoding: 'utf8', stdio: 'pipe' }).split('\0').filter(Boolean);
}
