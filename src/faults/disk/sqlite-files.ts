/** Finds SQLite databases, whose writes pass no connection. */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { text } from 'node:stream/consumers';
import { system } from '../../base/system/system.ts';
import { plainText } from '../../base/text/plain-text.ts';
import type { ProcessHandle } from '../model/processes.ts';
import type { Unchecked } from '../model/write.ts';

const magic = 'SQLite format 3\0';
const remedy = 'use PostgreSQL or MySQL for the test, or check the result with expect';

/** Resolves to the databases that these processes have open for writing now. */
export async function sqliteFiles(
  processes: readonly Pick<ProcessHandle, 'name' | 'pids'>[],
): Promise<readonly (Unchecked & { readonly process: string })[]> {
  return sqliteAmong(
    processes.flatMap(({ name, pids }) =>
      [...new Set(system.writableFiles(pids()))].map((path) => ({ process: name, path })),
    ),
  );
}

export async function sqliteAmong<File extends { readonly path: string }>(
  files: readonly File[],
): Promise<readonly (Unchecked & Omit<File, 'path'>)[]> {
  const found: (Unchecked & Omit<File, 'path'>)[] = [];
  for (const { path, ...rest } of files)
    if (await isSqlite(path))
      found.push({ ...rest, reason: 'sqlite', what: `the SQLite database ${plainText(basename(path))}`, remedy });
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
