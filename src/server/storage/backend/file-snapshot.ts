/** A snapshot that is read from the file. The engine keeps its pages meanwhile. */
import { invariant } from '../../../base/assert.ts';
import { CorruptDatabaseError } from '../bolt/errors.ts';
import type { PageSet } from '../bolt/free-pages.ts';
import type { PageSums } from '../bolt/page-sums.ts';
import { assertPages, assertRead } from '../bolt/pager.ts';
import { snapshotChunks } from '../bolt/snapshot.ts';
import type { OpenSnapshot } from './backend.ts';
import { CommittedView, type FileState } from './committed-view.ts';
import type { SharedFile } from './shared-file.ts';

const chunkBytes = 256 * 1024;
/** The size of the page cache for `content`. */
const cacheBytesMax = 1024 * 1024;

/** The data against which a snapshot is checked: the pages that it uses, and their checksums. */
export interface SnapshotSums {
  readonly used: PageSet;
  readonly sums: PageSums | null;
  /** Called when damage is found, before the read rejects. */
  onCorrupt(error: CorruptDatabaseError): void;
}

/** Creates a snapshot. It takes over one use of the shared file. `unpin` releases the pages. */
export function fileSnapshot(
  path: string,
  shared: SharedFile,
  state: FileState,
  { used, sums, onCorrupt }: SnapshotSums,
  unpin: () => void,
): OpenSnapshot {
  const { meta, size } = state;
  const { pageSize, highWater } = meta;
  let released = false;
  const reader = {
    pageSize,
    readFully: async (bytes: Uint8Array, page: number) => {
      invariant(!released, 'a snapshot is read before it is released');
      const source = { path, pageSize, highWater, sums };
      try {
        assertRead(source, page, await shared.file.read(bytes, page * pageSize), bytes.length);
        assertPages(source, bytes, page, used);
      } catch (error) {
        if (error instanceof CorruptDatabaseError) onCorrupt(error);
        throw error;
      }
    },
  };
  const content = new CommittedView(path, shared, state, cacheBytesMax, sums);
  content.onCorrupt = onCorrupt;
  return {
    bytes: size,
    content,
    chunks: () => snapshotChunks(reader, meta, chunkBytes),
    release: () => {
      if (released) return;
      released = true;
      unpin();
      void shared.release();
    },
  };
}
