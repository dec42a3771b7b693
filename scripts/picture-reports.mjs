// Runs two examples, and saves screenshots of their reports for the manual. Needs a build, and Chromium on the PATH.
// @ts-check
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const clusterctl = join(root, 'bin/clusterctl');
const width = 1100;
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
  const url = pathToFileURL(join(work, name, report)).href;
  chromium(`--window-size=${width},${heightOf(url)}`, `--screenshot=${join(root, 'docs', `${name}-report.png`)}`, url);
}

/**
 * Returns the height of a page in pixels. Chromium's command line captures only the window.
 * @param {string} url
 */
function heightOf(url) {
  const measure = 'document.title = this.contentDocument.documentElement.scrollHeight';
  const page = join(work, 'measure.html');
  writeFileSync(page, `<iframe src="${url}" width="${width}" onload="${measure}"></iframe>`);
  const dom = chromium('--allow-file-access-from-files', '--dump-dom', pathToFileURL(page).href);
  const height = /<title>(\d+)</.exec(dom)?.[1];
  if (height === undefined) throw new Error(`cannot measure the height of ${url}`);
  return Number(height);
}

/** @param {readonly string[]} args */
function chromium(...args) {
  const flags = [
    ...['--headless', '--disable-gpu', '--hide-scrollbars', '--user-data-dir=profile', '--no-first-run'],
    ...['--disable-background-networking', '--disable-component-update', '--disable-sync'],
    ...(process.getuid?.() === 0 ? ['--no-sandbox'] : []),
  ];
  return execFileSync('chromium', [...flags, ...args], { cwd: work, encoding: 'utf8', stdio: 'pipe' });
}

/**
 * @param {string} program
 * @param {readonly string[]} args
 */
function run(program, args, folder = '.', expectedCode = 0) {
  const { status, error } = spawnSync(program, args, { cwd: join(work, folder), stdio: 'inherit' });
  if (status !== expectedCode) throw error ?? new Error(`${program} ${args.join(' ')} exited with ${status}`);
}
