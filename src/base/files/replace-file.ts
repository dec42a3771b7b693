import { chmodSync, renameSync, rmSync, writeFileSync } from 'node:fs';

/**
 * Writes a file whole or not at all, so that readers never see a part of it. `mode` applies whatever the umask is. Does
 * not sync. Throws the error of the system.
 */
export function replaceFile(file: string, content: string | Uint8Array, mode?: number): void {
  // Containers may share a folder, so a process id is not unique.
  const unfinished = `${file}.${Math.random().toString(36).slice(2, 10)}.new`;
  try {
    writeFileSync(unfinished, content, { flag: 'wx', ...(mode !== undefined && { mode }) });
    if (mode !== undefined) chmodSync(unfinished, mode);
    renameSync(unfinished, file);
  } catch (error) {
    rmSync(unfinished, { force: true });
    throw error;
  }
}
