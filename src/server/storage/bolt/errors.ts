/** The errors of a database, apart from those of the operating system. */

/**
 * The file contains something that no crash can explain. Its content must not be served. The message names the file, the page and what was
 * found there.
 */
export class CorruptDatabaseError extends Error {
  override readonly name: string = 'CorruptDatabaseError';
  readonly path: string;
  /** The id of the damaged page, or null if the damage is not in a single page. */
  readonly page: number | null;

  constructor(path: string, page: number | null, found: string) {
    super(`database ${path} is corrupt: ${page === null ? '' : `page ${page}: `}${found}`);
    this.path = path;
    this.page = page;
  }

  /** Returns the error with the bucket for which the page was read (from `printName`), if that helps to understand it. */
  inBucket(_bucket: string): CorruptDatabaseError {
    return this;
  }
}

/** Returns whether an error, or its cause, reports corruption. It compares names, because a program may contain this file twice. */
export function isCorruption(error: unknown): error is Error {
  if (!(error instanceof Error)) return false;
  return /^(?:CorruptDatabase|PageChecksum)Error$/.test(error.name) || isCorruption(error.cause);
}

/** A page that differs from what was written there, or was first read there. */
export interface ChangedPage {
  readonly path: string;
  readonly page: number;
  readonly pageSize: number;
  /** The kind of the page, as far as its own header can be trusted. */
  readonly kind: 'leaf' | 'branch' | 'page';
  /** The page that this one continues, or this page itself. */
  readonly of: number;
  readonly expected: number;
  readonly found: number;
}

/** A page that no longer has the checksum with which it was written. */
export class PageChecksumError extends CorruptDatabaseError {
  override readonly name = 'PageChecksumError';
  readonly changed: ChangedPage;
  /** The position of the page in the file, in bytes. */
  readonly offset: number;

  constructor(changed: ChangedPage, bucket: string | null = null) {
    super(changed.path, changed.page, textOf(changed, bucket));
    this.changed = changed;
    this.offset = changed.page * changed.pageSize;
  }

  override inBucket(bucket: string): PageChecksumError {
    return new PageChecksumError(this.changed, bucket);
  }
}

function textOf({ page, pageSize, kind, of, expected, found }: ChangedPage, bucket: string | null): string {
  const place = `the ${kind} at byte ${page * pageSize}`;
  const continued = of === page ? '' : `, a part of page ${of}`;
  const within = bucket === null ? '' : `, of ${bucket},`;
  const sums = `has the checksum ${hex(found)}, but was written with ${hex(expected)}`;
  return `${place}${continued}${within} ${sums}: the disk or the memory has changed it. ${whatToDo}`;
}

const whatToDo =
  'Remove the member from the cluster and add it again with an empty data directory, or restore a snapshot';

function hex(sum: number): string {
  return sum.toString(16).padStart(8, '0');
}

/** The caller's request contradicts the state or the content of the database. */
export class BoltUsageError extends Error {
  override readonly name = 'BoltUsageError';
}
