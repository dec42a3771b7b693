/** Reads the database of a stopped member. */
import { copyFile, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Member } from 'clusterctl';
import { nodeClock } from '../../../src/base/node-ports.ts';
import { openBackend } from '../../../src/server/storage/backend/open.ts';
import { nodeDisk } from '../../../src/server/storage/node-disk.ts';
import { type Content, contentOf } from '../../server/storage/backend/backends.ts';

export function databasePath(member: Pick<Member, 'dataDir'>): string {
  if (member.dataDir === null) throw new Error('nobody knows where its data are');
  return join(member.dataDir, 'member/snap/db');
}

/** Returns all pairs except the applied index and its term. Reads a copy, so that the original stays unchanged. */
export async function databaseOf(member: Pick<Member, 'dataDir'>): Promise<Content> {
  const folder = await mkdtemp(join(tmpdir(), 'clusterctl-db-'));
  try {
    const path = join(folder, 'db');
    await copyFile(databasePath(member), path);
    const opened = await openBackend({ disk: nodeDisk, clock: nodeClock, path });
    if (!opened.ok) throw new Error(opened.error);
    const content = contentOf(opened.value);
    await opened.value.close();
    return content;
  } finally {
    await rm(folder, { recursive: true });
  }
}
