/** Cuts a stream of bytes into JSON values. As in Go's encoding/json, a value ends with its last bracket, whatever follows it. */
import type { Work } from '../../base/async/work.ts';
import { isSpace, JsonSyntax } from './json-syntax.ts';

declare const checked: unique symbol;

/** The bytes of one JSON value whose syntax was checked, without space around it. Strings may still contain invalid UTF-8. */
export type JsonText = Uint8Array & { readonly [checked]: true };

export type NextValue =
  | { readonly type: 'value'; readonly text: JsonText }
  /** The rest of the value has not arrived yet. */
  | { readonly type: 'incomplete' }
  /** The stream has ended, and there is no further value. */
  | { readonly type: 'end' }
  /** The value has more than `bytesMax` bytes. */
  | { readonly type: 'tooLarge' }
  | { readonly type: 'malformed'; readonly error: string };

const bufferBytesMin = 1024;
const bytesPerStep = 4096;

export class JsonValues {
  readonly #bytesMax: number;
  readonly #syntax = new JsonSyntax();
  /** What was not returned yet is in buffer[start, end). It was checked up to `position`. */
  #buffer = Buffer.alloc(0);
  #start = 0;
  #position = 0;
  #end = 0;
  #isFinished = false;

  /** `bytesMax` limits the size of one value. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** The number of bytes that wait here. */
  get heldBytes(): number {
    return this.#end - this.#start;
  }

  /** Adds a copy of the bytes. It overwrites nothing, because an earlier value may still be read. */
  push(bytes: Uint8Array): void {
    if (this.#end + bytes.length > this.#buffer.length) {
      const held = this.heldBytes;
      const next = Buffer.allocUnsafe(Math.max(bufferBytesMin, 2 * held, held + bytes.length));
      this.#buffer.copy(next, 0, this.#start, this.#end);
      this.#buffer = next;
      this.#position -= this.#start;
      this.#start = 0;
      this.#end = held;
    }
    this.#buffer.set(bytes, this.#end);
    this.#end += bytes.length;
  }

  /** Says that no more bytes will follow. */
  finish(): void {
    this.#isFinished = true;
  }

  /** Returns the next value. It must not be called again after an error. */
  *next(): Work<NextValue> {
    const syntax = this.#syntax;
    for (;;) {
      const stepEnd = Math.min(this.#end, this.#position + bytesPerStep);
      if (this.#position === this.#start) this.#skipSpace(stepEnd);
      const valueEnd = syntax.check(this.#buffer, this.#position, stepEnd);
      if (syntax.error !== null) return { type: 'malformed', error: syntax.error };
      if (valueEnd >= 0) return this.#take(valueEnd);
      this.#position = stepEnd;
      if (stepEnd - this.#start > this.#bytesMax) return { type: 'tooLarge' };
      if (stepEnd === this.#end) break;
      yield;
    }
    if (!this.#isFinished) return { type: 'incomplete' };
    if (this.#start === this.#end) return { type: 'end' };
    return syntax.endsHere() ? this.#take(this.#end) : { type: 'malformed', error: 'unexpected EOF' };
  }

  #take(valueEnd: number): NextValue {
    const text = this.#buffer.subarray(this.#start, valueEnd);
    this.#start = valueEnd;
    this.#position = valueEnd;
    this.#syntax.reset();
    if (text.length > this.#bytesMax) return { type: 'tooLarge' };
    return { type: 'value', text: text as Uint8Array as JsonText }; // the syntax was checked
  }

  #skipSpace(end: number): void {
    while (this.#start < end && isSpace(this.#buffer[this.#start] as number)) this.#start++;
    this.#position = this.#start;
  }
}
