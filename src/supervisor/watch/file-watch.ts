/**
 * Reports changes of files, one burst at a time. Watchpack watches folders and never single files, so an atomic save is seen like any other.
 * On macOS it needs at most 20 descriptors for any tree. It is also pure JavaScript, and can be bundled.
 */
import { statSync } from 'node:fs';
import { relative } from 'node:path';
import Watchpack from 'watchpack';
import { reasonOf } from '../../base/thrown.ts';
import type { WatchSettings } from './settings.ts';
import { WatchedPaths } from './watched-paths.ts';

/** A burst waits a millisecond longer for each of its files, up to this many. A checkout pauses now and then, but a save must feel quick. */
const extraDebounceMsMax = 1_000;

export interface FileEvents {
  /** `files` are relative to the folder of the settings, in the order of their first change. */
  onChanged(files: readonly string[]): void;
  /** Called with what the user should know. */
  onNote(text: string): void;
}

/** Watches until the returned function is called. Changes count from `sinceMs` on, which is Unix time. */
export function watchFiles(settings: WatchSettings, sinceMs: number, events: FileEvents): () => void {
  const paths = new WatchedPaths(settings);
  const shown = (path: string) => relative(settings.folder, path) || '.';
  const changed = new Set<string>();
  let timer: NodeJS.Timeout | undefined;
  const report = () => {
    const files = [...changed].map(shown);
    changed.clear();
    events.onChanged(files);
  };
  const hear = (path: string) => {
    changed.add(path);
    clearTimeout(timer);
    // Events that are already waiting come first, if the event loop was busy for a long time.
    timer = setTimeout(() => {
      timer = setTimeout(report, 1);
    }, settings.debounceMs + Math.min(changed.size, extraDebounceMsMax));
  };

  /** The files that count. A folder that is moved or deleted may be reported without what was in it. */
  const known = new Set<string>();
  const removeFolder = (folder: string) => {
    for (const path of known) if (path.startsWith(`${folder}/`) && known.delete(path)) hear(path);
  };
  // What does not exist yet may become a file or a folder, and is watched as both.
  const unknown = new Set(paths.bases.filter((path) => isFolder(path) === null));
  let isScanning = true;
  const watcher = new Watchpack({ ignored: (path) => !paths.matters(path), ignoreInitial: false, persistent: false });
  watcher.on('change', (path, mtimeMs, _, kind) => {
    if (kind === 'unlink-dir') removeFolder(path);
    if (kind === 'add-dir' || kind === 'unlink-dir' || !paths.counts(path)) return;
    if (unknown.has(path) && isFolder(path) === true) return;
    if (kind === 'unlink') known.delete(path);
    else known.add(path);
    const wasThere = isScanning && kind === 'add' && !(mtimeMs > sinceMs && mtimeMs <= Date.now());
    if (!wasThere) hear(path);
  });
  watcher.on('remove', (path) => (known.delete(path) ? hear(path) : removeFolder(path)));
  watcher.on('ready', () => {
    isScanning = false;
    events.onNote(
      `watching ${known.size} file${known.size === 1 ? '' : 's'}${known.size === 0 ? `: nothing matches ${settings.paths.join(', ')} yet` : ''}`,
    );
  });
  let hasFailed = false;
  watcher.on('error', (error) => {
    if (!hasFailed) events.onNote(`some changes of files may be seen late or not at all: ${reasonOf(error)}`);
    hasFailed = true;
  });
  watcher.watch({
    files: paths.bases.filter((path) => isFolder(path) !== true),
    directories: paths.bases.filter((path) => isFolder(path) !== false),
  });
  return () => {
    clearTimeout(timer);
    watcher.close();
  };
}

/** Returns null if there is nothing at this path. */
function isFolder(path: string): boolean | null {
  try {
    return statSync(path).isDirectory();
  } catch {
    return null;
  }
}
