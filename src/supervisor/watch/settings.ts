/** The files whose changes restart a process. */
export interface WatchSettings {
  /** The absolute path to which the patterns are relative. */
  readonly folder: string;
  /** Glob patterns, files and folders. */
  readonly paths: readonly string[];
  /** The same. One without a slash means that name in any folder. */
  readonly ignore: readonly string[];
  /** How long nothing must have changed before the process restarts. */
  readonly debounceMs: number;
}

export const defaultDebounceMs = 200;

/** Returns the pattern that matches only this path. */
export function escapeGlob(path: string): string {
  return path.replace(/[*?()[\]{}!+@|\\]/g, '\\$&');
}
