/** All versions of all keys that a log of writes leads to. Nothing is ever forgotten, so any revision can be read. */

export interface KeyVersion {
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: bigint;
}

export interface NamedVersion {
  readonly key: string;
  readonly version: KeyVersion;
}

/** A change of a key. Null means that it was deleted, or did not exist before. */
export interface KeyChange {
  readonly key: string;
  readonly revision: number;
  readonly version: KeyVersion | null;
  readonly previous: KeyVersion | null;
}

/** Up to this length, a loop makes a text sooner than native code is called. Most keys and values are that short. */
const shortBytesMax = 12;

/** Returns bytes as a string with one character per byte. */
export function textOf(bytes: Uint8Array): string {
  if (bytes.length > shortBytesMax) return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
  let text = '';
  for (let at = 0; at < bytes.length; at++) text += String.fromCharCode(bytes[at] ?? 0);
  return text;
}

export class KeyHistory {
  /** All changes, in order. */
  readonly changes: KeyChange[] = [];
  readonly #keys = new Map<string, KeyChange[]>();
  /** All keys, in order. */
  #names: string[] = [];
  /** The newest revision that changed anything. */
  newest = 1;

  /** Returns the key as of a revision, or null if it did not exist. */
  at(key: string, revision: number): KeyVersion | null {
    const changes = this.#keys.get(key) ?? [];
    for (let i = changes.length - 1; i >= 0; i--) {
      const change = changes[i];
      if (change !== undefined && change.revision <= revision) return change.version;
    }
    return null;
  }

  /**
   * Returns the keys of a range as of a revision, in order. An empty `to` means one key, "\0" means all keys from `from` on. Otherwise `to`
   * is the end, exclusive.
   */
  range(from: string, to: string, revision: number): NamedVersion[] {
    const found: NamedVersion[] = [];
    for (const key of to === '' ? [from] : this.#names) {
      if (key < from || (to !== '' && to !== '\0' && key >= to)) continue;
      const version = this.at(key, revision);
      if (version !== null) found.push({ key, version });
    }
    return found;
  }

  all(revision: number): NamedVersion[] {
    return this.range('', '\0', revision);
  }

  change(revision: number, key: string, version: KeyVersion | null): void {
    const change = { key, revision, version, previous: this.at(key, revision - 1) };
    this.changes.push(change);
    const changes = this.#keys.get(key);
    if (changes === undefined) {
      this.#keys.set(key, [change]);
      this.#names = [...this.#names, key].sort();
    } else changes.push(change);
    this.newest = revision;
  }
}
