/**
 * Reports changes of files, one burst at a time. Watchpack watches folders and never single files, so an atomic save is seen like any other.
 * On macOS it needs at most 20 descriptors for any tree. It is also pure JavaScript, and can be bundled.
 */

import { relative } from 'node:path';
import Watchpack from 'watchpack';
import { plainText } from '../../base/plain-text.ts';
import { reasonOf } from '../../base/thrown.ts';
import { Bursts, Loops } from './bursts.ts';
import { KnownFiles } from './known-files.ts';
import type { WatchSettings } from './settings.ts';
import { onWatchLimit } from './watch-limit.ts';
import { isFolder, WatchedPaths } from './watched-paths.ts';

const progressMs = 5_000;
const advice = 'add it to .gitignore, or to ignore under watch';

export interface FileEvents {
  /** `files` are relative to the folder of the settings, in the order of their first change, and safe to print. */
  onChanged(files: readonly string[]): void;
  /** Called with what the user should know. */
  onNote(text: string): void;
}

/** Watches until the returned function is called. Changes count from `sinceMs` on, which is Unix time. */
export function watchFiles(settings: WatchSettings, sinceMs: number, events: FileEvents): () => void {
  const paths = new WatchedPaths(settings);
  const shown = (path: string) => plainText(relative(settings.folder, path) || '.').replaceAll('\n', ' ');
  const bursts = new Bursts(settings.debounceMs);
  const loops = new Loops();
  let timer: NodeJS.Timeout | undefined;
  const schedule = () => {
    clearTimeout(timer);
    const delayMs = Math.max(0, bursts.dueMs - performance.now());
    if (!Number.isFinite(delayMs)) return;
    // Events that are already waiting come first, if the event loop was busy for a long time.
    timer = setTimeout(() => {
      timer = setTimeout(report, 1);
    }, delayMs);
  };
  const report = () => {
    const burst = bursts.take(performance.now());
    schedule();
    if (burst === null) return;
    // The burst may have brought a virtual environment, or another .gitignore.
    paths.forget();
    const files = burst.files.filter((path) => paths.counts(path)).map(shown);
    if (files.length === 0) return;
    const [restless] = burst.restless;
    if (restless !== undefined)
      events.onNote(`${shown(restless)} keeps changing, and is ignored until it stops changing: ${advice}`);
    if (loops.begins(burst, performance.now()))
      events.onNote(`${files[0]} is written after each restart: if the process does that itself, ${advice}`);
    events.onChanged(files);
  };
  const noteChange = (path: string) => {
    bursts.noteChange(path, performance.now());
    schedule();
  };

  /** The files that count. A folder that is moved or deleted may be reported without what was in it. */
  const known = new KnownFiles();
  const remove = (path: string) => {
    for (const file of known.remove(path)) noteChange(file);
  };
  // What does not exist yet may become a file or a folder, and is watched as both.
  const unknown = new Set(paths.bases.filter((path) => isFolder(path) === null));
  let isScanning = true;
  const watcher = new Watchpack({ ignored: (path) => !paths.matters(path), ignoreInitial: false, persistent: false });
  watcher.on('change', (path, mtimeMs, _, kind) => {
    if (kind === 'unlink-dir') remove(path);
    if (kind === 'add-dir' || kind === 'unlink-dir' || !paths.counts(path)) return;
    if (unknown.has(path) && isFolder(path) === true) return;
    if (kind === 'unlink') known.remove(path);
    else known.add(path);
    const wasThere = isScanning && kind === 'add' && !(mtimeMs > sinceMs && mtimeMs <= Date.now());
    if (!wasThere) noteChange(path);
  });
  watcher.on('remove', remove);
  const progress = setInterval(
    () =>
      events.onNote(
        `still scanning the files to watch: ${known.size} so far; narrower patterns or ignore shorten this`,
      ),
    progressMs,
  ).unref();
  const endLimitNote = onWatchLimit(events.onNote);
  watcher.on('ready', () => {
    clearInterval(progress);
    isScanning = false;
    events.onNote(
      `watching ${known.size} file${known.size === 1 ? '' : 's'}${known.size === 0 ? `: nothing matches ${settings.paths.join(', ')} yet; what git ignores counts only if you name its path` : ''}`,
    );
  });
  let hasFailed = false;
  watcher.on('error', (error) => {
    if (!hasFailed) events.onNote(`cannot watch all files, so changes may be missed: ${reasonOf(error)}`);
    hasFailed = true;
  });
  watcher.watch({
    files: paths.bases.filter((path) => isFolder(path) !== true),
    directories: paths.bases.filter((path) => isFolder(path) !== false),
  });
  return () => {
    clearTimeout(timer);
    clearInterval(progress);
    endLimitNote();
    watcher.close();
  };
}
