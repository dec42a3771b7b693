/** The request headers for handlers, and the encoding of values in response headers. */

/** The request's header fields. Names are in lower case. Values are text with one character per octet. */
export class Metadata {
  readonly #fields: readonly string[];

  /** `fields` contains alternating names and values. */
  constructor(fields: readonly string[]) {
    this.#fields = fields;
  }

  /** Returns the first value of a field. */
  get(name: string): string | undefined {
    const fields = this.#fields;
    for (let i = 0; i < fields.length; i += 2) if (fields[i] === name) return fields[i + 1];
    return undefined;
  }

  /** Returns all values of a field, in order. */
  getAll(name: string): string[] {
    const values: string[] = [];
    for (let i = 0; i < this.#fields.length; i += 2) {
      if (this.#fields[i] === name) values.push(this.#fields[i + 1] as string);
    }
    return values;
  }

  /** Returns the other fields without those of one name. */
  without(name: string): Metadata {
    if (this.get(name) === undefined) return this;
    return new Metadata(this.#fields.filter((_, i) => this.#fields[i - (i % 2)] !== name));
  }

  /** Returns the name and the value of each field, in order. */
  *entries(): Generator<readonly [name: string, value: string]> {
    for (let i = 0; i < this.#fields.length; i += 2) yield [this.#fields[i] as string, this.#fields[i + 1] as string];
  }
}

/** Returns whether the value of a binary field is base64, with or without padding. */
export function isBinaryValue(value: string): boolean {
  return /^[A-Za-z0-9+/]*={0,2}$/.test(value) && (!value.endsWith('=') || value.length % 4 === 0);
}

/** Returns the position at which Go's decoder would fail for a value that `isBinaryValue` rejects. */
export function binaryValueFault(value: string): number {
  const match = /^[A-Za-z0-9+/]*/.exec(value);
  return match === null ? 0 : match[0].length;
}

/** Encodes a status message for the trailer `grpc-message`: percent-encoded UTF-8. */
export function encodeStatusMessage(message: string): string {
  if (/^[ -$&-~]*$/.test(message)) return message;
  let encoded = '';
  for (const byte of Buffer.from(message, 'utf8')) {
    encoded +=
      byte >= 0x20 && byte <= 0x7e && byte !== 0x25
        ? String.fromCharCode(byte)
        : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
  }
  return encoded;
}

const base = 'application/grpc';

/** Returns the sub-type of a gRPC content type, '' if it has none, or null if it is not a gRPC content type. */
export function contentSubtype(contentType: string): string | null {
  const lower = contentType.toLowerCase();
  if (lower === base) return '';
  if (!lower.startsWith(base)) return null;
  const separator = lower.charAt(base.length);
  return separator === '+' || separator === ';' ? lower.slice(base.length + 1) : null;
}

/** Returns the content type of a response to a request with this sub-type. */
export function contentTypeOf(subtype: string): string {
  return subtype === '' ? base : `${base}+${subtype}`;
}
