/** Values are short in a history, and as long as the plan wants on their way to the cluster: a number, and dots behind it. */

const shownMax = 64;

export class Values {
  readonly #bytes: number;

  constructor(valueBytes: number) {
    this.#bytes = valueBytes;
  }

  /** Returns what is written for a value of the history. */
  toBytes(value: string): Buffer {
    return Buffer.from(value.padEnd(value === '' ? 0 : this.#bytes, '.'));
  }

  /** Returns the value as it is in the history. A value that no client has written stays different from all others. */
  shown(bytes: Uint8Array): string {
    const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
    const value = text.replace(/\.+$/, '');
    if (text.length === Math.max(value.length, this.#bytes) || text === '') return value;
    return `${text.slice(0, shownMax)} (${text.length} bytes)`;
  }
}
