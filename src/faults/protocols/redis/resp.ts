/** Reads the values of one direction of a Redis connection, in RESP2 or RESP3. Large values are truncated. Pure. */
import { FrameReader, type FrameSize } from '../frame-reader.ts';
import { inspectedBytesMax, UnreadableError } from '../write-reader.ts';

export interface RespValue {
  /** The first byte, such as `+` or `*`. Every null has `_`. */
  readonly type: string;
  readonly text: string;
  /** The declared number of items. `items` may have fewer. */
  readonly length: number;
  readonly items: RespValue[];
}

export const [blobTypes, listTypes, pairTypes, lineTypes] = ['$=!', '*~>', '%|', '+-:_,#('];
const lineBytesMax = 64 * 1024;
const depthMax = 64;
/** What an item costs in addition to its text. */
const itemBytes = 16;

export class RespReader {
  readonly #frames = new FrameReader(measure);
  readonly #acceptsInline: boolean;
  readonly #open: { readonly value: RespValue; missing: number }[] = [];
  #keptBytes = 0;

  constructor(direction: 'requests' | 'responses') {
    this.#acceptsInline = direction === 'requests';
  }

  /** Returns the top-level values that this chunk completes. */
  read(chunk: Buffer): readonly RespValue[] {
    const values: RespValue[] = [];
    for (const { head } of this.#frames.read(chunk)) {
      const value = this.#valueOf(head.toString('latin1'));
      if (this.#open.push({ value, missing: value.length - value.items.length }) > depthMax)
        throw new UnreadableError();
      for (let last = this.#open.at(-1); last?.missing === 0; last = this.#open.at(-1)) {
        this.#open.pop();
        // An attribute only annotates the next value.
        if (last.value.type !== '|' && !this.#addToParent(last.value)) values.push(last.value);
      }
    }
    return values;
  }

  #addToParent(value: RespValue): boolean {
    const parent = this.#open.at(-1);
    this.#keptBytes = parent === undefined ? 0 : this.#keptBytes + itemBytes + value.text.length;
    if (parent === undefined) return false;
    if (this.#keptBytes <= inspectedBytesMax) parent.value.items.push(value);
    parent.missing--;
    return true;
  }

  #valueOf(frame: string): RespValue {
    const [type, lineEnd] = [frame.charAt(0), frame.indexOf('\n') + 1];
    const line = frame.slice(1, lineEnd).trimEnd();
    if (lineTypes.includes(type)) return scalar(type, line);
    if (line === '-1') return scalar('_', '');
    if (blobTypes.includes(type)) return scalar(type, frame.slice(lineEnd, lineEnd + lengthOf(line)));
    if (listTypes.includes(type) || pairTypes.includes(type))
      return { type, text: '', length: lengthOf(line) * (pairTypes.includes(type) ? 2 : 1), items: [] };
    if (!this.#acceptsInline) throw new UnreadableError();
    const items = (frame.match(/"[^"]*"|'[^']*'|\S+/g) ?? []).map((word) => scalar('$', word));
    return { type: '*', text: '', length: items.length, items };
  }
}

/** `text` is in Latin-1. */
export function bulkString(text: string): string {
  return `$${text.length}\r\n${text}\r\n`;
}

function measure(bytes: Buffer, start: number): FrameSize | 'incomplete' {
  const end = bytes.indexOf(0x0a, start) + 1;
  if ((end || bytes.length) - start > lineBytesMax) throw new UnreadableError();
  if (end === 0) return 'incomplete';
  const isBlob = blobTypes.includes(String.fromCharCode(bytes.readUInt8(start)));
  const line = isBlob ? bytes.toString('latin1', start + 1, end).trimEnd() : '-1';
  return { bytes: end - start + (line === '-1' ? 0 : lengthOf(line) + '\r\n'.length), headBytes: lineBytesMax };
}

function lengthOf(line: string): number {
  if (!/^\d{1,10}$/.test(line)) throw new UnreadableError();
  return Number(line);
}

function scalar(type: string, text: string): RespValue {
  return { type, text, length: 0, items: [] };
}
