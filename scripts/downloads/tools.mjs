// What the steps of `npm run dist` share: the package's manifest, and other programs.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('../..', import.meta.url));
export const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));

export function isInstalled(program) {
  return (process.env.PATH ?? '').split(delimiter).some((folder) => existsSync(join(folder, program)));
}

/** Runs a program to its end, and shows its output only if it fails. Throws then. */
export function run(program, words, options = {}) {
  const ran = spawnSync(program, words, { stdio: ['ignore', 'pipe', 'pipe'], maxBuffer: 2 ** 26, ...options });
  if (ran.status === 0) return;
  const why = ran.error?.message ?? `${ran.stdout}${ran.stderr}`.trim();
  throw new Error(`\`${[program, ...words].join(' ')}\` failed: ${why}`);
}

/** Returns the folder of a package that only `npm run dist` needs. It is too large to be installed in every clone. */
export function fetched(name, version) {
  const prefix = join(root, 'node_modules', '.cache', 'downloads', `${name}@${version}`);
  const flags = ['--no-save', '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'];
  run('npm', ['install', ...flags, '--prefix', prefix, `${name}@${version}`]);
  return join(prefix, 'node_modules', name);
}
