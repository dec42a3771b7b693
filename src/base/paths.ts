/** Compares absolute, normalized paths. Pure. */

/** Whether `path` is the folder itself or below it. */
export function isWithin(folder: string, path: string): boolean {
  return path === folder || path.startsWith(folder.endsWith('/') ? folder : `${folder}/`);
}

/** Returns where a path is after the folder `from` has been renamed to `to`. */
export function movedPath(path: string, move: { readonly from: string; readonly to: string } | undefined): string {
  return move !== undefined && isWithin(move.from, path) ? move.to + path.slice(move.from.length) : path;
}
