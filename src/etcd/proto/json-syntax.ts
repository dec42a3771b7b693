/**
 * The grammar of a JSON value, read byte by byte as the bytes arrive. Clients see the errors, so the rules and texts are those of Go's
 * encoding/json.
 */
import { goQuote } from '../../base/go/quote.ts';

/** What may follow at the current position. */
const expect = {
  value: 0,
  valueOrEnd: 1,
  key: 2,
  keyOrEnd: 3,
  colon: 4,
  commaOrEnd: 5,
  /** A character of a string, or its closing quote. */
  character: 6,
  escapedCharacter: 7,
  hexDigit: 8,
  /** The next letter of `true`, `false` or `null`. */
  letter: 9,
  // The rest of a number. The names say what was read last.
  afterMinus: 10,
  afterZero: 11,
  afterDigit: 12,
  afterPoint: 13,
  afterFraction: 14,
  afterExponentMark: 15,
  afterExponentSign: 16,
  afterExponent: 17,
} as const;

/** What a byte does to the value. */
const outcome = { continues: 0, ends: 1, isAfterEnd: 2, isWrong: 3 } as const;
type Outcome = (typeof outcome)[keyof typeof outcome];

/** The deepest nesting of brackets. */
const depthMax = 10_000;

const literals: Readonly<Record<string, string>> = { t: 'true', f: 'false', n: 'null' };

export class JsonSyntax {
  /** What is wrong, or null. After an error, nothing more may be checked. */
  error: string | null = null;
  #expected: number = expect.value;
  /** The open brackets, and whether each is that of an object. */
  readonly #inObject: boolean[] = [];
  #isKey = false;
  #literal = '';
  /** How many letters of a literal, or digits of a unicode escape, were read. */
  #count = 0;

  /** Begins the next value. */
  reset(): void {
    this.#expected = expect.value;
  }

  /** Checks bytes[start, end). Returns the position at which the value ends, or -1 if it is incomplete or malformed. */
  check(bytes: Uint8Array, start: number, end: number): number {
    let position = start;
    while (position < end) {
      // Most bytes of a large request are in strings.
      if (this.#expected === expect.character) {
        while (position < end && isPlain(bytes[position] as number)) position++;
        if (position === end) return -1;
      }
      const result = this.#step(bytes[position] as number);
      if (result === outcome.isAfterEnd) return position;
      position++;
      if (result === outcome.ends) return position;
      if (result === outcome.isWrong) return -1;
    }
    return -1;
  }

  /** Returns whether the value is complete if nothing follows. Only numbers, strings and literals at the top are not known to end. */
  endsHere(): boolean {
    return this.#step(0x20) === outcome.isAfterEnd;
  }

  #step(byte: number): Outcome {
    switch (this.#expected) {
      case expect.value:
      case expect.valueOrEnd:
        if (isSpace(byte)) return outcome.continues;
        if (byte === 0x5d && this.#expected === expect.valueOrEnd) return this.#close();
        return this.#beginValue(byte);
      case expect.key:
      case expect.keyOrEnd:
        if (isSpace(byte)) return outcome.continues;
        if (byte === 0x7d && this.#expected === expect.keyOrEnd) return this.#close();
        if (byte !== 0x22) return this.#refuse(byte, 'looking for beginning of object key string');
        this.#isKey = true;
        return this.#proceed(expect.character);
      case expect.colon:
        if (isSpace(byte)) return outcome.continues;
        return byte === 0x3a ? this.#proceed(expect.value) : this.#refuse(byte, 'after object key');
      case expect.commaOrEnd:
        return this.#follow(byte);
      case expect.character:
        if (byte === 0x5c) return this.#proceed(expect.escapedCharacter);
        if (byte !== 0x22) return this.#refuse(byte, 'in string literal');
        return this.#proceed(this.#isKey ? expect.colon : expect.commaOrEnd);
      case expect.escapedCharacter:
        this.#count = 0;
        if (byte === 0x75) return this.#proceed(expect.hexDigit);
        if ('"\\/bfnrt'.includes(String.fromCharCode(byte))) return this.#proceed(expect.character);
        return this.#refuse(byte, 'in string escape code');
      case expect.hexDigit:
        if (!isHexDigit(byte)) return this.#refuse(byte, 'in \\u hexadecimal character escape');
        return ++this.#count === 4 ? this.#proceed(expect.character) : outcome.continues;
      case expect.letter:
        return this.#continueLiteral(byte);
      default:
        return this.#continueNumber(byte);
    }
  }

  #beginValue(byte: number): Outcome {
    this.#isKey = false;
    if (byte === 0x22) return this.#proceed(expect.character);
    if (byte === 0x7b || byte === 0x5b) {
      this.#inObject.push(byte === 0x7b);
      if (this.#inObject.length > depthMax) return this.#refuse(byte, 'exceeded max depth');
      return this.#proceed(byte === 0x7b ? expect.keyOrEnd : expect.valueOrEnd);
    }
    if (byte === 0x2d) return this.#proceed(expect.afterMinus);
    if (isDigit(byte)) return this.#proceed(byte === 0x30 ? expect.afterZero : expect.afterDigit);
    const literal = literals[String.fromCharCode(byte)];
    if (literal === undefined) return this.#refuse(byte, 'looking for beginning of value');
    this.#literal = literal;
    this.#count = 1;
    return this.#proceed(expect.letter);
  }

  /** Handles a byte after a value. */
  #follow(byte: number): Outcome {
    const isInObject = this.#inObject[this.#inObject.length - 1];
    if (isInObject === undefined) return outcome.isAfterEnd;
    if (isSpace(byte)) return this.#proceed(expect.commaOrEnd);
    if (byte === 0x2c) return this.#proceed(isInObject ? expect.key : expect.value);
    if (byte === (isInObject ? 0x7d : 0x5d)) return this.#close();
    return this.#refuse(byte, isInObject ? 'after object key:value pair' : 'after array element');
  }

  #close(): Outcome {
    this.#inObject.pop();
    this.#expected = expect.commaOrEnd;
    return this.#inObject.length === 0 ? outcome.ends : outcome.continues;
  }

  #continueLiteral(byte: number): Outcome {
    const letter = this.#literal.charAt(this.#count);
    if (byte !== letter.charCodeAt(0)) return this.#refuse(byte, `in literal ${this.#literal} (expecting '${letter}')`);
    return ++this.#count === this.#literal.length ? this.#proceed(expect.commaOrEnd) : outcome.continues;
  }

  #continueNumber(byte: number): Outcome {
    const expected = this.#expected;
    const isExponentMark = byte === 0x65 || byte === 0x45;
    if (isDigit(byte)) {
      switch (expected) {
        case expect.afterMinus:
          return this.#proceed(byte === 0x30 ? expect.afterZero : expect.afterDigit);
        case expect.afterZero:
          return this.#follow(byte);
        case expect.afterPoint:
          return this.#proceed(expect.afterFraction);
        case expect.afterExponentMark:
        case expect.afterExponentSign:
          return this.#proceed(expect.afterExponent);
        default:
          return outcome.continues;
      }
    }
    switch (expected) {
      case expect.afterMinus:
        return this.#refuse(byte, 'in numeric literal');
      case expect.afterPoint:
        return this.#refuse(byte, 'after decimal point in numeric literal');
      case expect.afterExponentMark:
        if (byte === 0x2b || byte === 0x2d) return this.#proceed(expect.afterExponentSign);
        return this.#refuse(byte, 'in exponent of numeric literal');
      case expect.afterExponentSign:
        return this.#refuse(byte, 'in exponent of numeric literal');
      case expect.afterExponent:
        return this.#follow(byte);
      default:
        if (isExponentMark) return this.#proceed(expect.afterExponentMark);
        if (byte === 0x2e && expected !== expect.afterFraction) return this.#proceed(expect.afterPoint);
        return this.#follow(byte);
    }
  }

  #proceed(expected: number): Outcome {
    this.#expected = expected;
    return outcome.continues;
  }

  #refuse(byte: number, where: string): Outcome {
    const character = String.fromCharCode(byte);
    const quoted = character === '"' ? '"' : character === "'" ? "\\'" : goQuote(character).slice(1, -1);
    this.error = `invalid character '${quoted}' ${where}`;
    return outcome.isWrong;
  }
}

export function isSpace(byte: number): boolean {
  return byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09;
}

/** Returns whether a byte inside a string stands for itself. */
function isPlain(byte: number): boolean {
  return byte >= 0x20 && byte !== 0x22 && byte !== 0x5c;
}

function isDigit(byte: number): boolean {
  return byte >= 0x30 && byte <= 0x39;
}

function isHexDigit(byte: number): boolean {
  return isDigit(byte) || (byte >= 0x61 && byte <= 0x66) || (byte >= 0x41 && byte <= 0x46);
}
