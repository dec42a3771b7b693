/** Copies the database as it was after one commit, like bbolt's Tx.WriteTo. */
import { encodeMetaPage, type Meta } from './meta.ts';
import { firstDataPage } from './page.ts';

/** The source of the pages of a copy. */
export interface PageReader {
  readonly pageSize: number;
  /** Fills `bytes` from the start of a page. */
  readFully(bytes: Uint8Array, page: number): Promise<void>;
}

/**
 * Returns the chunks of a copy, in order. Each has `bytesMax` bytes, or a page if that is larger. A reader must hold the pages of `meta`
 * meanwhile. Pages that are free in that state are copied with whatever they contain. Both metas describe the same state, the second one
 * with a lower transaction number, so that it does not matter which one is used.
 */
export async function* snapshotChunks(reader: PageReader, meta: Meta, bytesMax: number): AsyncGenerator<Uint8Array> {
  const { pageSize } = reader;
  yield Buffer.concat([encodeMetaPage(meta, 0), encodeMetaPage({ ...meta, txid: Math.max(0, meta.txid - 1) }, 1)]);
  const pagesPerChunk = Math.max(1, Math.floor(bytesMax / pageSize));
  for (let page = firstDataPage; page < meta.highWater; page += pagesPerChunk) {
    const pages = Math.min(pagesPerChunk, meta.highWater - page);
    const chunk = Buffer.allocUnsafeSlow(pages * pageSize);
    await reader.readFully(chunk, page);
    yield chunk;
  }
}
