import type { BoltDb } from '../../../src/server/storage/bolt/db.ts';
import { snapshotChunks } from '../../../src/server/storage/bolt/snapshot.ts';

/** Passes a copy of a database as it is now to `sink`, chunk by chunk, while writes go on. Resolves to its size in bytes. */
export function snapshotTo(db: BoltDb, sink: (chunk: Uint8Array) => void | Promise<void>): Promise<number> {
  return db.read(async ({ meta }) => {
    for await (const chunk of snapshotChunks(db.pages(), meta, 1024 * 1024)) await sink(chunk);
    return meta.highWater * meta.pageSize;
  });
}
