/**
 * Measures the CPU time of the scan with which `watch` begins, beside a plain walk that stats each file and watches each folder.
 *
 *   npm run bench -- watch-files [FILES…, 10000 200000]
 */
import { execFileSync } from 'node:child_process';
import { lstatSync, mkdirSync, mkdtempSync, readdirSync, rmSync, watch, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { watchFiles } from '../src/supervisor/watch/file-watch.ts';

const goal = 3;
const filesPerFolder = 10;

function walk(folder: string): void {
  watch(folder).unref();
  for (const name of readdirSync(folder)) if (lstatSync(`${folder}/${name}`).isDirectory()) walk(`${folder}/${name}`);
}

function scan(folder: string): Promise<void> {
  const keepAlive = setInterval(() => {}, 1_000);
  return new Promise((resolve) => {
    const onNote = (text: string) => {
      if (!text.startsWith('watching')) return;
      clearInterval(keepAlive);
      resolve();
    };
    watchFiles({ folder, paths: ['packages/**/*.ts'], ignore: [], debounceMs: 0 }, Date.now(), {
      onNote,
      onChanged() {},
    });
  });
}

/** Returns the least CPU time of three processes, each with the start of Node. */
function cpuMsOf(mode: 'walk' | 'scan', folder: string): number {
  const once = () => Number(execFileSync(process.execPath, [...process.argv.slice(1, 2), mode, folder]));
  return Math.min(once(), once(), once());
}

const [mode, given = ''] = process.argv.slice(2);
if (mode === 'walk' || mode === 'scan') {
  if (mode === 'walk') walk(join(given, 'packages'));
  else await scan(given);
  const { user, system } = process.cpuUsage();
  console.log(String(Math.round((user + system) / 1000)));
} else
  for (const files of mode === undefined ? [10_000, 200_000] : process.argv.slice(2).map(Number)) {
    const root = mkdtempSync(join(tmpdir(), 'clusterctl-bench-'));
    try {
      writeFileSync(join(root, '.gitignore'), 'node_modules\ndist\n*.log\n');
      for (let at = 0; at < files / filesPerFolder; at++) {
        const folder = join(root, `packages/p${at % 10}/src/m${at % 100}/d${at}`);
        mkdirSync(folder, { recursive: true });
        for (let file = 0; file < filesPerFolder; file++) writeFileSync(join(folder, `f${file}.ts`), '');
      }
      const [walkMs, scanMs] = [cpuMsOf('walk', root), cpuMsOf('scan', root)];
      console.log(`${files} files: ${scanMs} ms, ${(scanMs / walkMs).toFixed(1)} times the walk (goal: ${goal})`);
    } finally {
      rmSync(root, { recursive: true });
    }
  }
