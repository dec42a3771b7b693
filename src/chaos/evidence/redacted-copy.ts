/** Copies what programs have written into the evidence, without its secrets. The functions throw file system errors. */
import {
  appendFileSync,
  closeSync,
  copyFileSync,
  existsSync,
  openSync,
  readdirSync,
  readSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { Redactor } from '../../base/notices/redactor.ts';
import { tryOr } from '../../base/try-or.ts';

const chunkBytes = 1024 * 1024;
/** A longer line is masked in parts, so that memory stays bounded. */
const lineBytesMax = 16 * 1024 * 1024;
/** A string of JSON, with its key if it has one. The key may show that the string is a password. */
const jsonString = /("(?:[^"\\\n]|\\.)*"[ \t]*:[ \t]*)?("(?:[^"\\\n]|\\.)*")(?![ \t]*:)/g;

/** Returns whole lines without their secrets. Lines that have none keep their bytes, even if they are no text. */
export function redactedLines(lines: Buffer, redactor: Redactor): Buffer {
  const text = lines.toString();
  const masked = redactor.text(text);
  return masked === text ? lines : Buffer.from(masked);
}

/** Appends each file of the folder `from` to the file of the same name in `to`. */
export function copyLogs(from: string, to: string, redactor: Redactor): void {
  for (const entry of readdirSync(from, { withFileTypes: true }).filter((one) => one.isFile())) {
    const target = join(to, entry.name);
    appendFileSync(target, '');
    for (const lines of chunksOf(join(from, entry.name))) appendFileSync(target, redactedLines(lines, redactor));
  }
}

/** Equal values get equal masks, and different values different ones, such as `***1` and `***2`. So the history keeps its verdict. */
export function copyHistory(from: string, to: string, redactor: Redactor): void {
  if (!existsSync(from)) return;
  const masks = new Map<string, string>();
  let hasSecrets = false;
  for (const lines of chunksOf(from)) {
    if (redactedLines(lines, redactor) === lines) continue;
    hasSecrets = true;
    for (const [whole, , literal = ''] of lines.toString().matchAll(jsonString)) {
      const value = decoded(literal);
      if (masks.has(value) || redactor.text(whole) === whole) continue;
      const masked = redactor.text(value);
      masks.set(value, JSON.stringify(`${masked === value ? '***' : masked}${masks.size + 1}`));
    }
  }
  if (!hasSecrets) {
    copyFileSync(from, to);
    return;
  }

  writeFileSync(to, '');
  for (const lines of chunksOf(from)) {
    const masked = lines
      .toString()
      .replace(jsonString, (_, key = '', literal: string) => `${key}${masks.get(decoded(literal)) ?? literal}`);
    appendFileSync(to, redactor.values(masked));
  }
}

/** One value can be written with different escapes. */
function decoded(literal: string): string {
  return tryOr(() => String(JSON.parse(literal)), literal);
}

/** Yields a file in blocks of whole lines. Only the last one may lack its line feed. */
function* chunksOf(file: string): Generator<Buffer> {
  const descriptor = openSync(file, 'r');
  try {
    let rest = Buffer.alloc(0);
    for (;;) {
      const chunk = Buffer.allocUnsafe(chunkBytes);
      const length = readSync(descriptor, chunk);
      if (length === 0) break;
      const all = Buffer.concat([rest, chunk.subarray(0, length)]);
      const end = all.length > lineBytesMax ? all.length : all.lastIndexOf(0x0a) + 1;
      if (end > 0) yield all.subarray(0, end);
      rest = all.subarray(end);
    }
    if (rest.length > 0) yield rest;
  } finally {
    closeSync(descriptor);
  }
}
