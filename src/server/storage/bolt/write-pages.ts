/** Writes the pages of a commit. No write blocks the event loop, because a slow one would stop the heartbeats. */
import type { DiskFile } from '../../../base/ports.ts';
import type { Span } from './node.ts';
import type { WrittenPage } from './page-writer.ts';

const concurrentWritesMax = 16;

interface Run {
  readonly page: number;
  pages: number;
  readonly buffers: Uint8Array[];
}

/**
 * Makes one write for each run of consecutive pages, and resolves to these runs in ascending order. Rejects with the OS
 * error, but not while a write is pending. `turn` resolves in the next turn of the event loop.
 *
 * A write takes at least one turn, and the turns of a busy member are long, so it needs concurrent writes. But slow
 * writes must not fill Node's thread pool, which also syncs the WAL. Concurrency therefore grows only while writes
 * complete within two turns.
 */
export async function writePages(
  { file, pageSize }: { readonly file: Pick<DiskFile, 'writev'>; readonly pageSize: number },
  pages: readonly WrittenPage[],
  turn?: () => Promise<void>,
): Promise<Span[]> {
  const runs = runsOf(pages, pageSize);
  for (let next = 0, concurrency = 1; next < runs.length;) {
    const batch = runs.slice(next, next + concurrency);
    next += batch.length;
    const writes = Promise.allSettled(batch.map(({ buffers, page }) => file.writev(buffers, page * pageSize)));
    const isFast = turn !== undefined && runs.length - next > 1 && (await endsWithinTwoTurns(writes, turn));
    for (const write of await writes) if (write.status === 'rejected') throw write.reason;
    concurrency = isFast ? Math.min(4 * concurrency, concurrentWritesMax) : 1;
  }
  return runs.map((run) => ({ page: run.page, pages: run.pages }));
}

function endsWithinTwoTurns(work: Promise<unknown>, turn: () => Promise<void>): Promise<boolean> {
  const twoTurns = turn().then(turn);
  return Promise.race([work.then(() => true), twoTurns.then(() => false)]);
}

function runsOf(pages: readonly WrittenPage[], pageSize: number): Run[] {
  const runs: Run[] = [];
  for (const { id, bytes } of pages.toSorted((a, b) => a.id - b.id)) {
    const last = runs.at(-1);
    if (last !== undefined && last.page + last.pages === id) {
      last.pages += bytes.length / pageSize;
      last.buffers.push(bytes);
    } else runs.push({ page: id, pages: bytes.length / pageSize, buffers: [bytes] });
  }
  return runs;
}
