// Makes `npm start`, `npm test`, `npm pack` and installing from git work in a fresh clone. Installs the locked dependencies and builds
// dist/, each only if it is missing or older than its sources. Needs nothing but Node.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, statSync } from 'node:fs';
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
  const words = [join(root, 'scripts', 'node.sh'), `--caller=${process.execPath}`, fileURLToPath(import.meta.url)];
  process.exit(spawnSync('/bin/sh', words, { stdio: 'inherit' }).status ?? 1);
}
if (process.platform === 'win32') {
  console.error('clusterctl: Windows itself is not supported: use WSL (https://aka.ms/wsl)');
  process.exit(1);
}
const installed = join(root, 'node_modules', '.package-lock.json');
// All packages are needed only for building, so an install for production has left them out.
const isComplete = existsSync(join(root, 'node_modules', 'esbuild'));
if (!isComplete || modifiedMs(installed) < modifiedMs(join(root, 'package-lock.json'))) {
  run('npm', ['ci', '--include=dev', '--no-audit', '--no-fund']);
}

const sources = Math.max(
  newestMs(join(root, 'src')),
  newestMs(join(root, 'scripts')),
  modifiedMs(join(root, 'package.json')),
);
if (modifiedMs(join(root, 'dist', '.built')) < sources) run(process.execPath, [join(root, 'scripts', 'build.mjs')]);
