/**
 * A simulated file: the sectors as programs see them and, for each sector and for the length, all versions that a crash may bring back.
 * These are the synced version and every later one.
 */
import type { Random } from '../../../src/base/ports.ts';

/** The unit that a disk writes completely or not at all. */
export const sectorBytes = 512;
const zeroSector = Buffer.alloc(sectorBytes);

export class SimFile {
  length = 0;
  /** No other file of the disk has the same number. */
  readonly number: number;
  /** The sectors that do not consist of zeros. The bytes in a buffer are never changed. */
  readonly #sectors = new Map<number, Buffer>();
  /** For sectors that were written since the last sync: the synced version and all later ones except the newest. */
  readonly #older = new Map<number, Buffer[]>();
  #olderLengths: number[] = [];
  /** What is really on the disk for sectors that count as clean since a failed sync. */
  readonly #lost = new Map<number, Buffer>();

  constructor(number: number) {
    this.number = number;
  }

  read(into: Uint8Array, position: number): number {
    const count = Math.max(0, Math.min(into.length, this.length - position));
    for (let done = 0; done < count;) {
      const at = position + done;
      const from = at % sectorBytes;
      const share = Math.min(sectorBytes - from, count - done);
      const sector = this.#sector(Math.floor(at / sectorBytes));
      into.set(share === sectorBytes ? sector : sector.subarray(from, from + share), done);
      done += share;
    }
    return count;
  }

  /** Writes bytes. They must never be changed afterwards, because the file keeps them. */
  write(bytes: Buffer, position: number): void {
    for (let done = 0; done < bytes.length;) {
      const at = position + done;
      const from = at % sectorBytes;
      const share = Math.min(sectorBytes - from, bytes.length - done);
      const part = share === bytes.length ? bytes : bytes.subarray(done, done + share);
      const number = Math.floor(at / sectorBytes);
      if (share === sectorBytes) this.#replace(number, part);
      else this.#patch(number, from, part);
      done += share;
    }
    if (bytes.length > 0 && position + bytes.length > this.length) this.#resize(position + bytes.length);
  }

  truncate(length: number): void {
    if (length < this.length) this.#zeroFrom(length);
    if (length !== this.length) this.#resize(length);
  }

  sync(): void {
    this.#older.clear();
    this.#olderLengths = [];
  }

  /**
   * Handles a failed sync. As on Linux, some of the unsynced data counts as clean from now on, although it never reached the disk. It can
   * still be read, but no later sync will write it.
   */
  loseUnsynced(random: Random): void {
    for (const [number, versions] of this.#older) {
      const [synced] = versions;
      if (synced !== undefined && random.below(2) === 0) this.#lost.set(number, synced);
    }
    // The file system itself manages the length, and does not forget that it must still write it.
    this.#older.clear();
  }

  /** Restores any version since the last sync, chosen separately for the length and for each sector. */
  crash(random: Random): void {
    // Sometimes everything or nothing survives, as with a real cache. Otherwise each sector is decided separately.
    const mood = random.below(4);
    const pick = <T>(older: readonly T[], newest: T): T => {
      const at = mood === 0 ? 0 : mood === 1 ? older.length : random.below(older.length + 1);
      return older[at] ?? newest;
    };
    for (const [number, synced] of this.#lost) this.#set(number, synced);
    for (const [number, versions] of this.#older) this.#set(number, pick(versions, this.#sector(number)));
    const length = pick(this.#olderLengths, this.length);
    this.#lost.clear();
    // Data beyond the end is lost even if its sector survived. If the file grows again, zeros are read there.
    this.#zeroFrom(length);
    this.length = length;
    this.sync();
  }

  flipBit(offset: number, bit: number): void {
    const number = Math.floor(offset / sectorBytes);
    const bytes = Buffer.from(this.#sector(number));
    const at = offset % sectorBytes;
    bytes[at] = (bytes[at] ?? 0) ^ (1 << bit);
    this.#set(number, bytes);
  }

  #sector(number: number): Buffer {
    return this.#sectors.get(number) ?? zeroSector;
  }

  #zeroFrom(position: number): void {
    const from = position % sectorBytes;
    const first = Math.floor(position / sectorBytes);
    if (from > 0) this.#patch(first, from, zeroSector.subarray(from));
    const firstWhole = from > 0 ? first + 1 : first;
    // Where zeros are read, the disk may still have data that a failed sync did not replace.
    for (const number of new Set([...this.#sectors.keys(), ...this.#lost.keys()]))
      if (number >= firstWhole) this.#replace(number, zeroSector);
  }

  #patch(number: number, from: number, bytes: Uint8Array): void {
    const patched = Buffer.from(this.#sector(number));
    patched.set(bytes, from);
    this.#replace(number, patched);
  }

  /** Writes a new version of a sector. A crash may bring back the previous one. */
  #replace(number: number, bytes: Buffer): void {
    const before = this.#lost.get(number) ?? this.#sector(number);
    this.#lost.delete(number);
    const versions = this.#older.get(number);
    if (versions === undefined) this.#older.set(number, [before]);
    else versions.push(before);
    this.#set(number, bytes);
  }

  #set(number: number, bytes: Buffer): void {
    if (bytes[0] === 0 && bytes.equals(zeroSector)) this.#sectors.delete(number);
    else this.#sectors.set(number, bytes);
  }

  #resize(length: number): void {
    this.#olderLengths.push(this.length);
    this.length = length;
  }
}
