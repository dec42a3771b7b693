/**
 * Encodes a message from fields that become known one by one. The length of a nested message is only known at its end, so all lengths are
 * put in place afterwards. Each byte is copied once for that, however deep it is.
 */
import type { Work } from '../../base/async/work.ts';
import { sizeVarint, Writer, wireType } from './codec.ts';
import type { Field } from './table.ts';

const firstBytes = 256;
const lengthsPerStep = 1024;

/** The longest tag. */
const tagBytesMax = 5;

export class MessageBuilder {
  /** The message without the lengths. */
  #writer = Writer.sized(firstBytes);
  /** For each length, in the order of the message: its position in the writer, and its value. An open field has its start instead. */
  readonly #positions: number[] = [];
  readonly #lengths: number[] = [];
  /** The size of the lengths of all closed fields. */
  #lengthBytes = 0;

  /** Adds a value in the form that a field, or the codec of a packed element, gives it. */
  add(form: Pick<Field<unknown>, 'size' | 'write'>, value: unknown): void {
    form.write(this.#room(form.size(value)), value);
  }

  /** Begins a nested message or a packed list. Returns what `close` needs. */
  open(field: Field<unknown>): number {
    this.#room(tagBytesMax).varint(field.number * 8 + wireType.bytes);
    this.#positions.push(this.#writer.pos);
    return this.#lengths.push(this.#size) - 1;
  }

  close(opened: number): void {
    const length = this.#size - (this.#lengths[opened] as number);
    this.#lengths[opened] = length;
    this.#lengthBytes += sizeVarint(length);
  }

  /** Returns the message. All fields must be closed. */
  *finish(): Work<Buffer> {
    const { bytes, pos: end } = this.#writer;
    if (this.#lengths.length === 0) return bytes.subarray(0, end);
    const whole = Writer.sized(this.#size);
    let from = 0;
    for (const [index, position] of this.#positions.entries()) {
      whole.pos += bytes.copy(whole.bytes, whole.pos, from, position);
      whole.varint(this.#lengths[index] as number);
      from = position;
      if ((index + 1) % lengthsPerStep === 0) yield;
    }
    bytes.copy(whole.bytes, whole.pos, from, end);
    return whole.bytes;
  }

  get #size(): number {
    return this.#writer.pos + this.#lengthBytes;
  }

  /** Returns the writer, with space for this many more bytes. */
  #room(count: number): Writer {
    const { bytes, pos } = this.#writer;
    if (pos + count > bytes.length) {
      this.#writer = Writer.sized(2 * pos + count);
      this.#writer.raw(bytes.subarray(0, pos));
    }
    return this.#writer;
  }
}
