/** Reads the numbers among a command's arguments, with the errors of Go's strconv. */
import { goQuote } from '../../../base/go/quote.ts';
import { err, ok, type Result } from '../../../base/result.ts';

/** Does the same as strconv.ParseInt(text, base, 64). */
export function parseSigned(text: string, base: 10 | 16): Result<bigint, string> {
  const magnitude = digitsOf(text.replace(/^[+-]/, ''), base);
  if (magnitude === null) return err(`strconv.ParseInt: parsing ${goQuote(text)}: invalid syntax`);
  const value = text.startsWith('-') ? -magnitude : magnitude;
  return BigInt.asIntN(64, value) === value
    ? ok(value)
    : err(`strconv.ParseInt: parsing ${goQuote(text)}: value out of range`);
}

/** Does the same as strconv.ParseUint(text, 16, 64). */
export function parseId(text: string): Result<bigint, string> {
  const value = digitsOf(text, 16);
  if (value === null) return err(`strconv.ParseUint: parsing ${goQuote(text)}: invalid syntax`);
  return BigInt.asUintN(64, value) === value
    ? ok(value)
    : err(`strconv.ParseUint: parsing ${goQuote(text)}: value out of range`);
}

function digitsOf(text: string, base: 10 | 16): bigint | null {
  if (!(base === 10 ? /^\d+$/ : /^[\da-f]+$/i).test(text)) return null;
  return BigInt(base === 10 ? text : `0x${text}`);
}
