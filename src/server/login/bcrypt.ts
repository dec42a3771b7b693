/** Hashes passwords as etcd does: bcrypt, with the prefix "$2a$" that Go writes. This takes 50 ms and more, so threads do it. */
import { isUtf8 } from 'node:buffer';
import { createHash, timingSafeEqual } from 'node:crypto';
import { decodeBase64, encodeBase64, hashSync } from 'bcryptjs';
import { bytesOfText } from '../../base/text/byte-text.ts';
import { hashBytes } from './byte-bcrypt.ts';

export const saltBytes = 16;

/** bcrypt ignores what comes after this many bytes, so Go refuses to hash longer passwords. */
export const passwordBytesMax = 72;

/** The cost of a hash is 2^cost rounds. */
export const costMin = 4;
export const costMax = 31;
export const defaultCost = 10;

export function hashPassword(password: string, cost: number, salt: Uint8Array): string {
  const rounds = String(cost).padStart(2, '0');
  return hashLike(`$2a$${rounds}$${encodeBase64(salt, saltBytes)}`, password);
}

/** Hashes a password with the cost and the salt of another hash. */
function hashLike(hash: string, password: string): string {
  const bytes = bytesOfText(password);
  if (isUtf8(bytes)) return hashSync(password, hash);
  const salt = Uint8Array.from(decodeBase64(hash.slice(7, 29), saltBytes));
  const hashed = hashBytes(bytes, Number(hash.slice(4, 6)), salt);
  return hash.slice(0, 29) + encodeBase64(hashed, hashed.length);
}

/**
 * Returns false for an invalid hash. A user has one after a change to an empty password. Earlier releases hashed U+FFFD in place of what is
 * not UTF-8. Such hashes still let their users in.
 */
export function isPasswordOf(hash: string, password: string): boolean {
  if (!/^\$2[aby]\$(0[4-9]|[12]\d|3[01])\$[./A-Za-z0-9]{53}$/.test(hash)) return false;
  const matches = (text: string) => timingSafeEqual(Buffer.from(hashLike(hash, text)), Buffer.from(hash));
  const lossy = bytesOfText(password).toString();
  return matches(password) || (lossy !== password && matches(lossy));
}

/**
 * Hashes a password that came through the log as plain text, because a member before 3.5 has proposed it. This happens while the entry is
 * applied, so the cost is the lowest. All logs have the password itself, so a higher one would protect nothing. The salt must be the same on
 * all members.
 */
export function hashLoggedPassword(username: string, password: string): Uint8Array {
  const salt = createHash('sha256').update(username).digest().subarray(0, saltBytes);
  return Buffer.from(hashPassword(password, costMin, salt));
}
