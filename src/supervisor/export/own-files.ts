/**
 * Tells the files of an earlier export from the user's copies of them. Pure.
 *
 * A copy has the signature too, so the signature is followed by a digest of the file's name. `app-tls.yaml`, copied from
 * `app-etcd.yaml`, then has the digest of the wrong name. The name itself may contain `--`, which ends an XML comment.
 * A checksum of the text follows, which shows the user's edits.
 */
import { crc32 } from 'node:zlib';
import type { ExportFile } from './application.ts';

const nameMark = /^ File ([\da-f]{8})\./;

/** Returns the text of the file, with the digest of its name and its checksum after the signature. */
export function markedText({ name, text }: ExportFile, signature: string): string {
  return text.replace(signature, () => `${signature} File ${digestOf(name)}. Checksum ${digestOf(text)}.`);
}

/**
 * Whether a file that has the signature has edits that `next` would drop. Without `next`, the file is to be removed. Releases
 * up to 0.11.0 wrote no checksum, so every difference of their files counts.
 */
export function isEdited({ text }: ExportFile, next: ExportFile | undefined, signature: string): boolean {
  const end = text.indexOf(signature) + signature.length;
  const checksum = /^ File [\da-f]{8}\. Checksum ([\da-f]{8})\./.exec(text.slice(end))?.[1];
  const unmarked =
    text.slice(0, end) +
    text
      .slice(end)
      .replace(nameMark, '')
      .replace(/^ Checksum [\da-f]{8}\./, '');
  return unmarked !== next?.text && checksum !== digestOf(unmarked);
}

/** Says whether a text that has the signature was written under this name. Releases up to 0.9.0 wrote no digest. */
export function originOf({ name, text }: ExportFile, signature: string): 'export' | 'copy' | 'unmarked' {
  const [, digest] = nameMark.exec(text.slice(text.indexOf(signature) + signature.length)) ?? [];
  if (digest === undefined) return 'unmarked';
  return digest === digestOf(name) ? 'export' : 'copy';
}

function digestOf(text: string): string {
  return crc32(text).toString(16).padStart(8, '0');
}
