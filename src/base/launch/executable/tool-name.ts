import { basename } from 'node:path';

/** Returns which of etcd's programs a file name means, or null for none. People add versions to such names, as in `etcd-3.6`. */
export function toolCalledAs(path: string): string | null {
  return /^etcd(?:ctl|utl)?(?![a-z])/.exec(basename(path))?.[0] ?? null;
}
