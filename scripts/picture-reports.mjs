// Runs two examples, and saves screenshots of their reports for the manual. Needs a build, and Chromium on the PATH.
// @ts-check
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const clusterctl = join(root, 'bin/clusterctl');
const work = mkdtempSync(join(tmpdir(), 'clusterctl-pictures-'));

try {
  run(clusterctl, ['chaos', 'init']);
  run(clusterctl, ['chaos', 'run', 'leader-loss.yaml', '--seed', '1', '--report', 'scenario']);
  screenshot('scenario');
  run(clusterctl, ['chaos', 'init', '--from', 'double-charge']);
  const action = 'curl -f -X POST localhost:$CLUSTERCTL_PORT_WEB/orders/$CLUSTERCTL_ACTION_ID';
  run(clusterctl, ['chaos', 'explore', '--action', action, '--seed', '1', '--report', '../search'], 'double-charge', 1);
  screenshot('search');
} finally {
  rmSync(work, { recursive: true, force: true });
}

/** @param {string} name The folder of the evidence. Its outermost report becomes docs/NAME-report.png. */
function screenshot(name) {
  const [report] = readdirSync(join(work, name), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('report.html'))
    .sort((a, b) => a.length - b.length);
  if (report === undefined) throw new Error(`${name} has no report.html`);
  run('chromium', [
    ...['--headless', '--disable-gpu', '--hide-scrollbars', '--window-size=1100,900', '--user-data-dir=profile'],
    ...['--no-first-run', '--disable-background-networking', '--disable-component-update', '--disable-sync'],
    ...(process.getuid?.() === 0 ? ['--no-sandbox'] : []),
    `--screenshot=${join(root, 'docs', `${name}-report.png`)}`,
    pathToFileURL(join(work, name, report)).href,
  ]);
}

/**
 * @param {string} program
 * @param {readonly string[]} args
 */
function run(program, args, folder = '.', expectedCode = 0) {
  const { status, error } = spawnSync(program, args, { cwd: join(work, folder), stdio: 'inherit' });
  if (status !== expectedCode) throw error ?? new Error(`${program} ${args.join(' ')} exited with ${status}`);
}
