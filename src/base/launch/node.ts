/** Decides which Node runs the supervisor and its members. */
import { accessSync, constants, realpathSync } from 'node:fs';
import { delimiter, isAbsolute, join } from 'node:path';
import { isPacked } from '../own-files.ts';

/** `scripts/shim.sh` runs the Node that this variable names, and otherwise the one on the PATH. */
const nodeVariable = 'CLUSTERCTL_NODE';

/** Makes the bundled etcd and its tools run on this Node, in all processes that this one starts. */
export function passNodeOn(): void {
  if (isNode()) process.env[nodeVariable] = process.execPath;
}

/** Returns the Node that runs this program. Under Bun and Deno, returns the one on the PATH, or null if there is none. */
export function findNode(path: string): string | null {
  if (isNode()) return process.execPath;
  const candidates = path.split(delimiter).flatMap((folder) => (isAbsolute(folder) ? join(folder, 'node') : []));
  return candidates.find(isOtherProgram) ?? null;
}

function isNode(): boolean {
  return !isPacked() && process.versions['bun'] === undefined && process.versions['deno'] === undefined;
}

/** Bun and Deno put links to themselves on the PATH, under the name `node`. */
function isOtherProgram(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return realpathSync(file) !== realpathSync(process.execPath);
  } catch {
    return false;
  }
}
