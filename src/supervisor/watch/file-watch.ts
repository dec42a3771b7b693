/** Reports changes of files, one burst at a time. */

import { relative } from 'node:path';
import { errnoCode } from '../../base/go/errno.ts';
import { plainText } from '../../base/text/plain-text.ts';
import { reasonOf } from '../../base/thrown.ts';
import { Bursts, Loops } from './bursts.ts';
import { FileTree, fallbackPollMs, type TreeOptions, unreportedPollMs } from './file-tree.ts';
import type { WatchSettings } from './settings.ts';
import { type Unmatched, WatchedPaths } from './watched-paths.ts';

const progressMs = 5_000;
/** Modification times come from a coarse clock, so a file that is written just after a moment can be dated this much before it. */
const fileClockLagMs = 20;
const inotifyLimits: Readonly<Record<string, string>> = {
  ENOSPC: 'max_user_watches=524288',
  EMFILE: 'max_user_instances=1024',
};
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
    // A link to a file of this burst would cause a second restart.
    for (const tree of trees) tree.pollLinks();
    const burst = bursts.take(performance.now());
    schedule();
    if (burst === null) return;
    // The burst may have brought a virtual environment, or another .gitignore. New ignore rules must come with their rescan.
    refresh();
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

  const { roots } = paths;
  const count = () => trees.reduce((sum, { size }) => sum + size, 0);
  const progress = setInterval(
    () =>
      events.onNote(`still scanning the files to watch: ${count()} so far; narrower patterns or ignore shorten this`),
    progressMs,
  ).unref();
  let scanning = roots.length;
  let hasFailed = false;
  const options: TreeOptions = {
    paths,
    method: methodOf(process.env['WATCHPACK_POLLING']),
    sinceMs,
    onChanged: noteChange,
    onScanned() {
      if (--scanning > 0) return;
      clearInterval(progress);
      events.onNote(`watching ${count()} file${count() === 1 ? '' : 's'}`);
      for (const unmatched of paths.unmatched) events.onNote(unmatchedWarning(unmatched));
    },
    onUnwatched(error) {
      if (!hasFailed)
        events.onNote(`some folders are only polled every ${fallbackPollMs / 1000} s: ${remedyFor(error)}`);
      hasFailed = true;
    },
  };
  const trees = roots.map((root) => new FileTree(root, options));
  let refreshedMs = sinceMs;
  const refresh = () => {
    const nowMs = Date.now();
    if (paths.refresh()) for (const tree of trees) tree.rescan(refreshedMs);
    refreshedMs = Math.max(sinceMs, nowMs - fileClockLagMs);
  };
  const refreshing = setInterval(refresh, unreportedPollMs).unref();
  return () => {
    clearInterval(refreshing);
    clearTimeout(timer);
    clearInterval(progress);
    for (const tree of trees) tree.close();
  };
}

/** The variable has the meaning that it has for webpack: an interval in milliseconds, or any other word than `false`. */
function methodOf(polling = ''): TreeOptions['method'] {
  if (Number(polling) > 0) return Number(polling);
  if (!['', '0', 'false'].includes(polling)) return fallbackPollMs;
  return process.platform === 'darwin' ? 'tree' : 'folders';
}

function unmatchedWarning({ pattern, matchesFolder }: Unmatched): string {
  const text = plainText(pattern).replaceAll('\n', ' ');
  return matchesFolder
    ? `warning: the watch pattern ${text} matches only folders: write ${text}/** for the files in them`
    : `warning: the watch pattern ${text} matches no file yet; what git ignores counts only if you name its path`;
}

function remedyFor(error: unknown): string {
  const code = errnoCode(error) ?? '';
  // libuv reports any failure to start an event stream with this code.
  if (process.platform === 'darwin' && code === 'EMFILE')
    return 'FSEvents did not start, as happens in a sandbox: allow it there, or set WATCHPACK_POLLING=1000 to poll every second';
  const limit = inotifyLimits[code];
  if (limit === undefined) return reasonOf(error);
  const raise = process.platform === 'linux' ? `, or run sudo sysctl fs.inotify.${limit}` : '';
  return `the system's limit on watches is reached: narrow the patterns${raise}`;
}
