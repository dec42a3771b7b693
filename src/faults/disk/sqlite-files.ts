/** Finds SQLite databases, whose writes pass no connection. */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { text } from 'node:stream/consumers';
import { plainText } from '../../base/plain-text.ts';
import { system } from '../../base/system/system.ts';
import type { ProcessHandle } from '../model/processes.ts';
import type { Unchecked } from '../model/write.ts';

const magic = 'SQLite format 3\0';
const remedy = 'use PostgreSQL or MySQL for the test, or check the result with expect';

/** Resolves to the databases that these processes have open for writing now. */
export async function sqliteFiles(
  processes: readonly Pick<ProcessHandle, 'name' | 'pids'>[],
): Promise<readonly (Unchecked & { readonly process: string })[]> {
  const found: (Unchecked & { readonly process: string })[] = [];
  for (const { name, pids } of processes)
    for (const path of new Set(system.writableFiles(pids())))
      if (await isSqlite(path))
        found.push({
          process: name,
          reason: 'sqlite',
          what: `the SQLite database ${plainText(basename(path))}`,
          remedy,
        });
  return found;
}

async function isSqlite(path: string): Promise<boolean> {
  try {
    // Reading a pipe or a terminal would block, and take its input.
    return (await stat(path)).isFile() && (await text(createReadStream(path, { end: magic.length - 1 }))) === magic;
  } catch {
    // The file has been deleted, or belongs to another user.
    return false;
  }
}
