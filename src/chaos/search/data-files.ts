/** Finds the data that a run has written outside its state folder, and that all trials would therefore share. */
import { fstatSync, lstatSync, realpathSync } from 'node:fs';
import { basename, dirname, join, relative, sep } from 'node:path';
import { isWithin } from '../../base/paths.ts';
import { tryOr } from '../../base/try-or.ts';
import { recordsFolder } from '../../run/isolation/files/data-records.ts';
import { cacheFolder, changedFiles, databaseName, databaseOf } from '../../run/isolation/files/databases.ts';
import type { OpenFile } from '../topology.ts';

export interface DataFile {
  readonly path: string;
  /** The process that had it open, if known. */
  readonly process?: string;
}

export interface DataScan {
  /** The folders in which changed files are looked for. */
  readonly roots: readonly string[];
  readonly excluded: readonly string[];
  /** The run has used copies of these, so a change there is the work of development, unless a process has the file open. */
  readonly copied?: readonly string[];
  /** The start of the run, as Unix time. */
  readonly sinceMs: number;
  /** The start of its first step, as Unix time. */
  readonly stepsMs?: number;
  readonly openFiles: readonly OpenFile[];
}

/** Only a database counts as data in these, because applications also keep real data below such names. */
const outputFolder = /^(?:_?build|dist|target|out|obj|bin|vendor|coverage|[cC]aches?|_?[lL]ogs?|pids)$/;
const numberedLog = /^\d+\.log$/;
const otherFile =
  /\.(?:log(?:[.-][\d._-]+)?|out|err|pid|pyc|class|o|tsbuildinfo|sw[op])$|^\.(?:DS_Store|\w+cache)$|^log\.txt$/;

/** Returns the files that were changed in the roots, or were open for writing anywhere, except caches and logs. */
export function dataFilesOf(scan: DataScan): readonly DataFile[] {
  const realPath = (path: string) => tryOr(() => realpathSync(path), path);
  const roots = scan.roots.map(realPath);
  // The run itself writes the records, whose folder may be within a root.
  const excluded = scan.excluded.concat(recordsFolder(process.env) ?? []).map(realPath);
  const ownOutputs = [1, 2].map((descriptor) => tryOr(() => fstatSync(descriptor).ino, -1));
  const isCopied = (path: string) => scan.copied?.some((original) => isWithin(original, databaseOf(path) ?? path));
  const changed = [...changedFiles(roots, scan.sinceMs)].flatMap((path) => (isCopied(path) ? [] : { path }));
  const written = [...scan.openFiles, ...changed];
  const built = builtAssets(written, roots, scan.stepsMs ?? 0);
  return written.filter((file) => {
    const { path } = file;
    if (built.has(file)) return false;
    if (excluded.some((other) => isWithin(other, path))) return false;
    if (ownOutputs.includes(tryOr(() => lstatSync(path).ino, 0))) return false;
    // The folders above a project say nothing about its files.
    return isData(relative(roots.find((root) => isWithin(root, path)) ?? sep, path));
  });
}

/**
 * Returns the files of the project's folders into which the start has built a web page's assets, as `collectstatic` does, whatever those are
 * called. Such a folder has got scripts or style sheets, and no database, and nothing has written to it since the first step.
 */
function builtAssets(files: readonly DataFile[], roots: readonly string[], stepsMs: number): ReadonlySet<DataFile> {
  const folderOf = ({ path }: DataFile): string => {
    const root = roots.findLast((own) => isWithin(own, path));
    const [top = '', ...rest] = relative(root ?? path, path).split(sep);
    return root === undefined || rest.length === 0 ? '' : join(root, top);
  };
  const isOfStart = ({ path, process }: DataFile): boolean =>
    process === undefined && !databaseName.test(path) && tryOr(() => lstatSync(path).ctimeMs < stepsMs, false);
  const folders = [...Map.groupBy(files, folderOf)].filter(
    ([folder, own]) => folder !== '' && own.some(({ path }) => /\.(?:css|m?js)$/.test(path)) && own.every(isOfStart),
  );
  return new Set(folders.flatMap(([, own]) => own));
}

function isData(path: string): boolean {
  const folders = dirname(path).split(sep);
  if (folders.some((name) => cacheFolder.test(name))) return false;
  if (databaseName.test(path) || numberedLog.test(basename(path))) return true;
  return !otherFile.test(basename(path)) && !folders.some((name) => outputFolder.test(name));
}

/** Returns the paths for a message. Several files in one folder of `cwd` are named by that folder. */
export function dataNames(files: readonly DataFile[], cwd: string): readonly string[] {
  const names = new Map<string, string>();
  for (const path of new Set(files.map((file) => file.path))) {
    const name = isWithin(cwd, path) ? relative(cwd, path) : path;
    const folder = isWithin(cwd, path) ? (name.split(sep)[0] ?? name) : dirname(path);
    names.set(folder, names.has(folder) ? `${folder}/` : name);
  }
  return [...names.values()];
}
