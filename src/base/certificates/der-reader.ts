/** Reads ASN.1 in DER (X.690). Only what certificates and revocation lists need is here. Pure. */

export interface Element {
  readonly type: number;
  readonly content: Buffer;
  /** With its type and length. */
  readonly whole: Buffer;
}

/** Reads elements one after another. A method that returns null has not moved. */
export class Elements {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  /** Returns the content of the next element. Returns null if that is of another type, or malformed. */
  next(type: number): Buffer | null {
    return this.element(type)?.content ?? null;
  }

  /** Returns the next element. Without `type`, any type will do. */
  element(type = this.#bytes[this.#at]): Element | null {
    const bytes = this.#bytes;
    const first = bytes[this.#at + 1];
    if (type === undefined || first === undefined || bytes[this.#at] !== type) return null;
    const lengthBytes = first < 0x80 ? 0 : first & 0x7f;
    const start = this.#at + 2 + lengthBytes;
    if (first === 0x80 || lengthBytes > 4 || start > bytes.length) return null;
    const length = lengthBytes === 0 ? first : bytes.readUIntBE(this.#at + 2, lengthBytes);
    const isShortest = lengthBytes === 0 || (length >= 0x80 && bytes[this.#at + 2] !== 0);
    if (!isShortest || start + length > bytes.length) return null;
    const whole = bytes.subarray(this.#at, start + length);
    this.#at = start + length;
    return { type, content: bytes.subarray(start, this.#at), whole };
  }
}

/** Says in Go's words why a certificate cannot be read. */
export class MalformedCertificate extends Error {}

/** Returns the value. Throws MalformedCertificate if there is none. */
export function need<T>(value: T | null | undefined, problem: string): T {
  if (value === null || value === undefined) throw new MalformedCertificate(`x509: ${problem}`);
  return value;
}

/** Throws MalformedCertificate unless the condition holds. */
export function demand(condition: boolean, problem: string): void {
  need(condition || null, problem);
}

/** Returns all elements in the content of a sequence or a set. Throws MalformedCertificate, also for one of another type than `type`. */
export function listIn(content: Buffer | null, problem: string, type?: number): Element[] {
  const elements = new Elements(need(content, problem));
  const list: Element[] = [];
  while (!elements.isAtEnd()) list.push(need(elements.element(type), problem));
  return list;
}

/** Returns the content of an object identifier in its dotted form. */
export function dotted(content: Buffer): string {
  const numbers: number[] = [];
  let number = 0;
  for (const byte of content) {
    number = number * 128 + (byte & 0x7f);
    if (byte >= 0x80) continue;
    numbers.push(number);
    number = 0;
  }
  const [first = 0, ...rest] = numbers;
  const top = Math.min(2, Math.floor(first / 40));
  return [top, first - 40 * top, ...rest].join('.');
}

/** Returns the content of an integer as a number. Returns null if it is negative, or has needless bytes. */
export function unsigned(content: Buffer): bigint | null {
  const [first, second = 0x80] = content;
  if (first === undefined || first >= 0x80 || (first === 0 && second < 0x80)) return null;
  return BigInt(`0x${content.toString('hex')}`);
}
