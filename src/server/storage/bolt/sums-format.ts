/**
 * The format of the log of page checksums beside a database file. It consists of 32-bit words in the byte order of the machine:
 *
 *   header   "bolt", "sums", format, page size, CRC-32 of the database file's identity
 *   record   words of the body, CRC-32, body
 *
 * A body begins with its kind. `table` and `commit` continue with u64 txid and u64 checksum of a meta page. Then `table` has the sums of
 * all pages from 0 on, and `commit` has pairs {page, sum} of the pages that the commit wrote. `done` says that the meta of the record
 * before it was durable when `done` was written. The CRC of a record continues that of the one before, so that leftovers of an earlier
 * run are never mistaken for a continuation.
 */
import { crc32 } from 'node:zlib';
import type { PageSums } from './page-sums.ts';

const signature = [0x746c6f62, 0x736d7573, 1] as const;
const headerWords = signature.length + 2;
const kinds = { table: 1, commit: 2, done: 3 } as const;
/** The words of a record before its body: length and CRC. */
const frameWords = 2;
const markWords = 5;

/** Identifies a state of the database by the transaction in its newest meta page and that page's own checksum. */
export interface CommitMark {
  readonly txid: number;
  readonly checksum: bigint;
}

export function sameMark(a: CommitMark, b: CommitMark): boolean {
  return a.txid === b.txid && a.checksum === b.checksum;
}

/** Bytes to append to the log, and the CRC that the next record continues. */
export interface ChainedBytes {
  readonly bytes: Uint8Array;
  readonly chain: number;
}

/** Encodes the header. `identity` is the identity of the database file (DiskFile.identity). */
export function encodeHeader(pageSize: number, identity: string): ChainedBytes {
  const bytes = bytesOf(Uint32Array.of(...signature, pageSize, crc32(identity)));
  return { bytes, chain: crc32(bytes) };
}

export function encodeTable(chain: number, mark: CommitMark, sums: PageSums, pages: number): ChainedBytes {
  const words = recordOf(kinds.table, mark, pages);
  for (let page = 0; page < pages; page++) words[frameWords + markWords + page] = sums.get(page);
  return sealed(chain, words);
}

/** Encodes a commit. `pages` are the pages that it has written, in any order. */
export function encodeCommit(chain: number, mark: CommitMark, sums: PageSums, pages: readonly number[]): ChainedBytes {
  const words = recordOf(kinds.commit, mark, pages.length * 2);
  let at = frameWords + markWords;
  for (const page of pages) {
    words[at++] = page;
    words[at++] = sums.get(page);
  }
  return sealed(chain, words);
}

export function encodeDone(chain: number): ChainedBytes {
  const words = new Uint32Array(frameWords + 1);
  words[frameWords] = kinds.done;
  return sealed(chain, words);
}

/** A commit whose outcome is unknown: its meta page may never have been written. */
export interface OpenCommit {
  readonly mark: CommitMark;
  readonly pages: readonly number[];
  /** The checksums of `pages`, in the same order. */
  readonly sums: readonly number[];
  /** The end of its record in the log. */
  readonly bytes: number;
  readonly chain: number;
}

export interface Replayed {
  /** The newest state that is known to have been durable. `sums` are the checksums of its pages. */
  readonly mark: CommitMark;
  /** The end of the last record that describes this state. */
  readonly bytes: number;
  readonly chain: number;
  /** The last commit, if the log does not say that it was durable. */
  readonly open: OpenCommit | null;
  /** Whether the log was started for the file with this identity, and not for another one, such as the original of a copy. */
  readonly isOfFile: boolean;
}

/** Fills `sums` from the sound part of a log. Returns null if this is not a log for such pages, or if it describes no durable state. */
export function replay(bytes: Buffer, pageSize: number, identity: string, sums: PageSums): Replayed | null {
  const words = new Uint32Array(bytes.buffer, bytes.byteOffset, Math.floor(bytes.length / 4));
  const header = words.subarray(0, headerWords);
  if ([...signature, pageSize].some((word, i) => header[i] !== word)) return null;
  const isOfFile = header.at(-1) === crc32(identity);
  let chain = crc32(bytesOf(header));
  let durable: Replayed | null = null;
  let open: OpenRecord | null = null;
  for (let at = headerWords; ;) {
    const record = recordAt(words, at, chain);
    if (record === null) break;
    const { body } = record;
    at = record.end;
    chain = record.chain;
    if (body[0] !== kinds.done) {
      // A commit is only recorded after the one before it was recorded as done.
      if (open !== null) return null;
      open = { body, bytes: at * 4, chain };
      continue;
    }
    if (open === null || !apply(open.body, sums)) return null;
    durable = { mark: markOf(open.body), bytes: at * 4, chain, open: null, isOfFile };
    open = null;
  }
  return durable === null ? null : { ...durable, open: open === null ? null : openCommit(open) };
}

interface OpenRecord {
  readonly body: Uint32Array;
  readonly bytes: number;
  readonly chain: number;
}

function recordAt(
  words: Uint32Array,
  at: number,
  chain: number,
): { readonly body: Uint32Array; readonly end: number; readonly chain: number } | null {
  const length = words[at] ?? 0;
  const end = at + frameWords + length;
  if (length === 0 || end > words.length) return null;
  const body = words.subarray(at + frameWords, end);
  const crc = continued(chain, words.subarray(at, at + 1), body);
  return crc === words[at + 1] ? { body, end, chain: crc } : null;
}

/** Applies a record. Returns false if its kind is unknown. */
function apply(body: Uint32Array, sums: PageSums): boolean {
  switch (body[0]) {
    case kinds.table: {
      const pages = body.length - markWords;
      sums.reserve(pages);
      for (let page = 0; page < pages; page++) sums.set(page, body[markWords + page] ?? 0);
      return true;
    }
    case kinds.commit: {
      const { pages, sums: noted } = pairsOf(body);
      sums.reserve(pages.reduce((max, page) => Math.max(max, page + 1), 0));
      for (const [i, page] of pages.entries()) sums.set(page, noted[i] ?? 0);
      return true;
    }
    default:
      return false;
  }
}

function openCommit({ body, bytes, chain }: OpenRecord): OpenCommit | null {
  return body[0] === kinds.commit ? { mark: markOf(body), ...pairsOf(body), bytes, chain } : null;
}

function pairsOf(body: Uint32Array): { readonly pages: number[]; readonly sums: number[] } {
  const pages: number[] = [];
  const sums: number[] = [];
  for (let at = markWords; at + 1 < body.length; at += 2) {
    pages.push(body[at] ?? 0);
    sums.push(body[at + 1] ?? 0);
  }
  return { pages, sums };
}

/** Creates a record with space for `words` words after its mark. */
function recordOf(kind: number, { txid, checksum }: CommitMark, words: number): Uint32Array {
  const record = new Uint32Array(frameWords + markWords + words);
  record.set(
    [
      kind,
      txid % 2 ** 32,
      Math.floor(txid / 2 ** 32),
      Number(BigInt.asUintN(32, checksum)),
      Number(BigInt.asUintN(32, checksum >> 32n)),
    ],
    frameWords,
  );
  return record;
}

function markOf(body: Uint32Array): CommitMark {
  const [, txidLow = 0, txidHigh = 0, low = 0, high = 0] = body;
  return { txid: txidHigh * 2 ** 32 + txidLow, checksum: (BigInt(high) << 32n) | BigInt(low) };
}

function sealed(chain: number, record: Uint32Array): ChainedBytes {
  record[0] = record.length - frameWords;
  const crc = continued(chain, record.subarray(0, 1), record.subarray(frameWords));
  record[1] = crc;
  return { bytes: bytesOf(record), chain: crc };
}

function continued(chain: number, length: Uint32Array, body: Uint32Array): number {
  return crc32(bytesOf(body), crc32(bytesOf(length), chain));
}

function bytesOf(words: Uint32Array): Uint8Array {
  return new Uint8Array(words.buffer, words.byteOffset, words.byteLength);
}
