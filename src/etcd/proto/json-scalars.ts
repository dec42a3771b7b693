/** Converts JSON strings and numbers to the scalars of messages, with the rules of Go's protojson. No integer passes through a double. */
import type { Work } from '../../base/async/work.ts';

const ranges: Readonly<Record<string, readonly [least: bigint, greatest: bigint]>> = {
  enum: [-(2n ** 31n), 2n ** 31n - 1n],
  uint32: [0n, 2n ** 32n - 1n],
  int64: [-(2n ** 63n), 2n ** 63n - 1n],
  uint64: [0n, 2n ** 64n - 1n],
};

/** The most digits of an integer with 64 bits. */
const digitsMax = 20;

/**
 * A number at the start of a text: sign, digits, fraction, sign of the exponent and its digits. protojson reads the text in a JSON string
 * like JSON itself, but only up to the end of the first number. What follows is checked apart, so that the pattern never backtracks.
 */
const numberPattern = /^(-?)(?:0|([1-9]\d*))(?:\.(\d+))?(?:[eE](?=.)([+-](?=.))?(\d*))?/s;

/** The characters of base64 that are read in one step. */
const charsPerStep = 16 * 1024;

/** Returns the integer that a number or the contents of a string stand for, or undefined if it is not an integer of this kind. */
export function integerOf(text: string, kind: string): bigint | undefined {
  const range = ranges[kind];
  const match = text === text.trim() ? numberPattern.exec(text) : null;
  if (range === undefined || match === null) return undefined;
  const [number, sign, whole = '', fraction = '', exponentSign = '', exponent = ''] = match;
  if (/[-+.\w]/.test(text.charAt(number.length)) || (exponentSign !== '' && exponent === '')) return undefined;
  // No exponent that is allowed brings later places before the point.
  if (/[^0]/.test(fraction.slice(digitsMax))) return undefined;
  const places = fraction.slice(0, digitsMax).replace(/0+$/, '');
  const digits = shifted(
    whole,
    places,
    Number(exponentSign + (exponent.replace(/^0+/, '').slice(0, digitsMax) || '0')),
  );
  if (digits === undefined || digits.length > digitsMax) return undefined;
  const value = sign === '-' ? -BigInt(digits) : BigInt(digits);
  return value >= range[0] && value <= range[1] ? value : undefined;
}

/** Returns the digits of whole.fraction × 10^exponent, or undefined if that is not an integer or has too many of them. */
function shifted(whole: string, fraction: string, exponent: number): string | undefined {
  if (whole === '' && fraction === '') return '0';
  if (exponent >= 0) {
    if (fraction.length > exponent || whole.length + exponent > digitsMax) return undefined;
    return whole + fraction.padEnd(exponent, '0');
  }
  const point = whole.length + exponent;
  if (fraction !== '' || point < 0 || /[^0]/.test(whole.slice(point))) return undefined;
  return whole.slice(0, point);
}

/**
 * Decodes base64 with the standard alphabet, or with the URL-safe one if the text has one of its characters. Padding may be missing, and
 * line breaks are ignored. Returns undefined for anything else.
 */
export function* bytesOf(text: string): Work<Uint8Array | undefined> {
  const isPadded = text.length % 4 === 0;
  const foreign = text.includes('-') || text.includes('_') ? /[^A-Za-z0-9\-_]/ : /[^A-Za-z0-9+/]/;
  const bytes = Buffer.allocUnsafe(Math.ceil(text.length / 4) * 3);
  let length = 0;
  /** What was read and not decoded yet. The last four characters wait, because they may have padding. */
  let rest = '';
  for (let from = 0; ; from += charsPerStep) {
    rest += text.slice(from, from + charsPerStep).replace(/[\r\n]+/g, '');
    if (from + charsPerStep >= text.length) break;
    const digits = rest.slice(0, Math.max(0, rest.length - 4 - (rest.length % 4)));
    if (foreign.test(digits)) return undefined;
    length += bytes.write(digits, length, 'base64');
    rest = rest.slice(digits.length);
    yield;
  }
  const digits = isPadded ? rest.replace(/={1,2}$/, '') : rest;
  const isWhole = isPadded ? rest.length % 4 === 0 : digits.length % 4 !== 1;
  if (!isWhole || foreign.test(digits)) return undefined;
  return bytes.subarray(0, length + bytes.write(digits, length, 'base64'));
}
