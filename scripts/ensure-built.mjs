// Makes `npm start`, `npm test`, `npm pack` and installing from git work in a fresh clone. Installs the locked dependencies and builds
// dist/, each only if it is missing or older than its sources. Needs nothing but Node.
// With --to-run, it leaves out the tools for tests and checks, which are most of the download, and so also the library's type declarations.
import { spawnSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const modifiedMs = (path) => (existsSync(path) ? statSync(path).mtimeMs : 0);

function newestMs(directory) {
  let newest = 0;
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    newest = Math.max(newest, entry.isDirectory() ? newestMs(path) : modifiedMs(path));
  }
  return newest;
}

function run(command, args) {
  // All output goes to standard error, because `npm pack` prints the name of its file on standard output.
  const { status, error } = spawnSync(command, args, { cwd: root, stdio: ['ignore', 2, 2] });
  if (status !== 0) {
    console.error(`clusterctl: \`${command} ${args.join(' ')}\` failed${error ? `: ${error.message}` : ''}`);
    process.exit(1);
  }
}

if (Number.parseInt(process.versions.node, 10) < 26) {
  // node.sh always passes a flag, so this cannot repeat.
  if (process.execArgv.length > 0 || process.platform === 'win32') {
    console.error(`clusterctl: needs Node 26 or newer, this is ${process.versions.node}: set CLUSTERCTL_NODE to one`);
    process.exit(1);
  }
  const words = [join(root, 'scripts', 'node.sh'), `--caller=${process.execPath}`, ...process.argv.slice(1)];
  process.exit(spawnSync('/bin/sh', words, { stdio: 'inherit' }).status ?? 1);
}
if (process.platform === 'win32') {
  console.error('clusterctl: Windows itself is not supported: use WSL (https://aka.ms/wsl)');
  process.exit(1);
}
const isToRun = process.argv.includes('--to-run');
const packages = join(root, 'node_modules');
const npmFlags = ['ci', '--include=dev', '--no-audit', '--no-fund'];
// All packages are needed only for building, so an install for production has left them out.
const [hasBuilder, hasTools] = ['esbuild', 'vitest'].map((name) => existsSync(join(packages, name)));
const isStale = modifiedMs(join(packages, '.package-lock.json')) < modifiedMs(join(root, 'package-lock.json'));
if (isStale || !(isToRun ? hasBuilder : hasTools)) {
  if (isToRun && !hasTools) installBuildPackages();
  else run('npm', npmFlags);
}

const sources = Math.max(
  newestMs(join(root, 'src')),
  newestMs(join(root, 'scripts')),
  modifiedMs(join(root, 'package.json')),
);
const lacksTypes = !isToRun && !existsSync(join(root, 'dist', 'index.d.ts'));
if (lacksTypes || modifiedMs(join(root, 'dist', '.built')) < sources)
  run(process.execPath, [join(root, 'scripts', 'build.mjs')]);

/** npm cannot install a part of the packages, so it gets a manifest with only those, beside the same lockfile. */
function installBuildPackages() {
  const folder = join(root, 'dist.new', `install-${process.pid}`);
  const { name, optionalDependencies, devDependencies, buildPackages } = JSON.parse(
    readFileSync(join(root, 'package.json'), 'utf8'),
  );
  const needed = Object.fromEntries(buildPackages.map((one) => [one, devDependencies[one]]));
  mkdirSync(folder, { recursive: true });
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ name, optionalDependencies, devDependencies: needed }));
  copyFileSync(join(root, 'package-lock.json'), join(folder, 'package-lock.json'));
  run('npm', [...npmFlags, '--prefix', folder]);
  rmSync(packages, { recursive: true, force: true });
  renameSync(join(folder, 'node_modules'), packages);
  rmSync(folder, { recursive: true });
}
