/**
 * Parses the request header `grpc-timeout`: at most eight digits and a unit (gRPC over HTTP/2, "Requests"). The error texts are grpc-go's.
 */

import { goQuoteOctets } from '../../base/go/quote.ts';
import { err, ok, type Result } from '../../base/result.ts';

/** The length of each unit in milliseconds. */
export const unitMs: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

const timeoutCharsMax = 9;

/** Returns the time in milliseconds, which may be a fraction, or the error text. */
export function parseTimeout(value: string): Result<number, string> {
  if (value.length < 2) return err(`transport: timeout string is too short: ${goQuoteOctets(value)}`);
  if (value.length > timeoutCharsMax) return err(`transport: timeout string is too long: ${goQuoteOctets(value)}`);
  const unit = unitMs[value.charAt(value.length - 1)];
  if (unit === undefined) return err(`transport: timeout unit is not recognized: ${goQuoteOctets(value)}`);
  const digits = value.slice(0, -1);
  if (!/^[+-]?[0-9]+$/.test(digits)) return err(`strconv.ParseInt: parsing ${goQuoteOctets(digits)}: invalid syntax`);
  return ok(Number(digits) * unit);
}
