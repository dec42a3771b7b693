/** Finds how a file system that ignores case or Unicode normalization, as that of a Mac does, has stored a name. */
import { lstatSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { tryOr } from '../../base/try-or.ts';

/** Returns the name by which listings and events report the file that `path` opens. Without such a file, the name stays. */
export function storedName(path: string): string {
  const [folder, typed] = [dirname(path), basename(path)];
  const names = tryOr(() => readdirSync(folder), [typed]);
  const inode = names.includes(typed) ? null : inodeOf(path);
  if (inode === null) return typed;
  // Hard links share an inode, so the similar names come first.
  const similar = names.filter((name) => folded(name) === folded(typed));
  return [...similar, ...names].find((name) => inodeOf(join(folder, name)) === inode) ?? typed;
}

function folded(name: string): string {
  return name.normalize().toLowerCase();
}

function inodeOf(path: string): bigint | null {
  return tryOr(() => lstatSync(path, { bigint: true }).ino, null);
}
