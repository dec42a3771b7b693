/** Prints what etcdutl finds, in each of etcd's output formats. Pure. */

import { humanBytes } from '../../../base/text/human-bytes.ts';
import type { Release } from '../../../etcd/releases.ts';
import type { KvHash } from '../../../server/mvcc/store-types.ts';
import { exitCode, Failure } from '../cobra/failure.ts';
import { tableText } from '../cobra/table.ts';

/** One value, by its names in the formats: `table` heads its column, `json` and `fields` are its keys. */
interface Item {
  readonly table: string;
  readonly json: string;
  readonly fields: string;
  readonly value: number | string;
  /** How tables show the value, if not as it is. */
  readonly shown?: string;
}

export interface SnapshotStatus {
  readonly hash: number;
  readonly revision: number;
  /** The number of keys that exist at the latest revision. */
  readonly keys: number;
  readonly bytes: number;
  /** The storage version, or '' before etcd 3.6. */
  readonly version: string;
}

export function statusText(
  format: string,
  { hash, revision, keys, bytes, version }: SnapshotStatus,
  release: Release,
): string {
  return formatted(format, release, [
    { table: 'hash', json: 'hash', fields: 'Hash', value: hash, shown: hash.toString(16) },
    { table: 'revision', json: 'revision', fields: 'Revision', value: revision },
    { table: 'total keys', json: 'totalKey', fields: 'Keys', value: keys },
    { table: 'total size', json: 'totalSize', fields: 'Size', value: bytes, shown: humanBytes(bytes) },
    { table: 'version', json: 'version', fields: 'Version', value: version },
  ]);
}

export function hashText(format: string, { hash, hashRevision, compactRevision }: KvHash, release: Release): string {
  return formatted(format, release, [
    { table: 'hash', json: 'hash', fields: 'Hash', value: hash },
    { table: 'hash revision', json: 'hashRevision', fields: 'Hash revision', value: hashRevision },
    { table: 'compact revision', json: 'compactRevision', fields: 'Compact revision', value: compactRevision },
  ]);
}

/** Throws a Failure if the format does not exist. */
export function checkFormat(format: string): void {
  if (!['fields', 'json', 'protobuf', 'simple', 'table'].includes(format))
    throw new Failure(exitCode.badFeature, 'unsupported output format');
}

function formatted(format: string, release: Release, items: readonly Item[]): string {
  const row = items.map(({ value, shown }) => shown ?? String(value));
  switch (format) {
    case 'simple':
      return `${row.join(', ')}\n`;
    case 'table':
      return tableText(
        items.map(({ table }) => table),
        [row],
        release,
      );
    case 'json':
      return `${JSON.stringify(Object.fromEntries(items.map(({ json, value }) => [json, value])))}\n`;
    case 'fields':
      return items.map(({ fields, value }) => `"${fields}" : ${value}\n`).join('');
    default:
      throw new Failure(exitCode.badFeature, `${format} not supported as output format`);
  }
}
