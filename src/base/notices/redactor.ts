/** Removes secrets from everything that is printed or written for other people. Pure. */
import { maskPasswords } from '../text/shown-url.ts';

declare const redacted: unique symbol;

/** Only a `Redactor` returns this type, so a function that takes it cannot be given raw data. */
export type Redacted<T> = T & { readonly [redacted]: true };

const mask = '***';
/** A shorter start of a secret reveals little, and would match unrelated text. */
const prefixLengthMin = 4;
/** A shorter line of a secret with several lines may be punctuation, as in a JSON key file. */
const lineLengthMin = 16;
/** Programs act on these fields, which have enumerated values, paths and addresses, and never quote the application. */
const verbatimKeys = new Set(
  'action code evidence file finding flags folder kind level outcome phase severity startedAt state topology type until'.split(
    ' ',
  ),
);

export class Redactor {
  /** Each secret in each encoding. The longest comes first, because it may contain another. */
  readonly forms: readonly string[];

  constructor(secrets: Iterable<string>) {
    const forms = new Set([...new Set(secrets)].flatMap(formsOf));
    this.forms = [...forms].filter((form) => form !== '').sort((a, b) => b.length - a.length);
  }

  /** Masks the secrets, also one that an ellipsis has cut short, and whatever looks like a password. */
  text(text: string): string {
    const parts = this.values(text).split(/(\u2026|\.{3}(?!\.))/);
    return maskPasswords(parts.map((part, at) => (at < parts.length - 1 ? this.#maskEnd(part) : part)).join(''));
  }

  /** Masks only the secrets themselves, in a text whose syntax or numbered masks must stay. */
  values(text: string): string {
    return this.forms.reduce((rest, form) => rest.replaceAll(form, mask), text);
  }

  /** Returns a copy of JSON-like data with all its strings masked. */
  redact<T>(data: T): Redacted<T> {
    return this.#copy(data) as Redacted<T>; // only the contents of strings have changed
  }

  #copy(data: unknown): unknown {
    if (typeof data === 'string') return this.text(data);
    if (Array.isArray(data)) return data.map((item) => this.#copy(item));
    if (typeof data !== 'object' || data === null) return data;
    return Object.fromEntries(
      Object.entries(data).map(([key, value]) => [key, verbatimKeys.has(key) ? value : this.#copy(value)]),
    );
  }

  #maskEnd(truncated: string): string {
    const starts = this.forms.flatMap((form) => {
      const prefix = form.slice(0, prefixLengthMin);
      let at = truncated.indexOf(prefix, truncated.length - form.length);
      while (at >= 0 && !form.startsWith(truncated.slice(at))) at = truncated.indexOf(prefix, at + 1);
      return at < 0 ? [] : at;
    });
    return starts.length === 0 ? truncated : truncated.slice(0, Math.min(...starts)) + mask;
  }
}

function formsOf(secret: string): readonly string[] {
  const bytes = Buffer.from(secret);
  const lines = secret.split(/\r?\n/).filter(({ length }) => length >= lineLengthMin);
  // Decoding replaces lone surrogates, on which `encodeURI` throws.
  return [
    secret,
    ...lines,
    ...urlForms(bytes.toString()),
    ...jsonForms(secret),
    ...base64Forms(bytes),
    ...htmlForms(secret),
    bytesLiteral(bytes),
  ];
}

/** Template engines differ in how they write quotes. */
function htmlForms(secret: string): readonly string[] {
  const text = secret.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
  return ['"', '&quot;', '&#34;'].flatMap((double) =>
    ["'", '&#39;', '&#039;', '&#x27;', '&apos;'].map((single) => text.replaceAll('"', double).replaceAll("'", single)),
  );
}

/** As Python prints bytes. It escapes a single quote only beside a double one. */
function bytesLiteral(bytes: Buffer): string {
  return bytes
    .toString('latin1')
    .replace(bytes.includes('"') ? /['\\]/g : /\\/g, '\\$&')
    .replace(/[^ -~]/g, (character) => `\\x${hexOf(character).padStart(2, '0')}`);
}

/** Encoders differ in the characters that they keep, in how they write a space, and in the case of hex digits. URLs also nest. */
function urlForms(secret: string): readonly string[] {
  const component = encodeURIComponent(secret);
  const strict = component.replace(/[!'()*]/g, (character) => `%${hexOf(character).toUpperCase()}`);
  const form = new URLSearchParams({ '': secret }).toString().slice(1);
  return [encodeURI(secret), component, component.replaceAll("'", '%27'), strict, strict.replaceAll('%2F', '/'), form]
    .flatMap((text) => [text, text.replaceAll('%20', '+')])
    .flatMap((text) => [text, text.replaceAll('%', '%25'), encodeURIComponent(text)])
    .flatMap((text) => [text, text.replace(/%../g, (code) => code.toLowerCase())]);
}

/** PHP also escapes slashes, Python all but ASCII, and Go the characters of HTML. Logs nest JSON in JSON. */
function jsonForms(secret: string): readonly string[] {
  const escaped = (text: string) => JSON.stringify(text).slice(1, -1);
  const unicode = (character: string) => `\\u${hexOf(character).padStart(4, '0')}`;
  const json = escaped(secret);
  const ascii = json.replace(/[^ -~]/g, unicode);
  return [json, ascii, ascii.replaceAll('/', '\\/'), json.replace(/[<>&]/g, unicode)].flatMap((text) => [
    text,
    escaped(text),
  ]);
}

/**
 * Within a longer text, such as `user:password`, a secret starts at one of three offsets in a group of bytes. Each form
 * has the characters that depend only on the secret.
 */
function base64Forms(bytes: Buffer): readonly string[] {
  const embedded = [0, 1, 2].map((offset) =>
    Buffer.concat([Buffer.alloc(offset), bytes])
      .toString('base64')
      .slice(Math.ceil((4 * offset) / 3), Math.floor((4 * (offset + bytes.length)) / 3)),
  );
  return [bytes.toString('base64'), ...embedded].flatMap((text) => [
    text,
    text.replaceAll('+', '-').replaceAll('/', '_'),
    encodeURIComponent(text),
  ]);
}

function hexOf(character: string): string {
  return character.charCodeAt(0).toString(16);
}
