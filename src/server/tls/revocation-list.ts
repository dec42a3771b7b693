/** Reads certificate revocation lists (RFC 5280, section 5) in DER, as Go's x509.ParseRevocationList does. Pure. */

import { tag } from '../../base/certificates/der.ts';
import { Elements } from '../../base/certificates/der-reader.ts';
import { err, ok, type Result } from '../../base/result.ts';

/** The version field of a list in version 2, the only one that Go knows. */
const version2 = '01';

/**
 * Returns the serial numbers of all revoked certificates, in hexadecimal as `serialText` writes them. The error has Go's words. Like etcd,
 * this checks neither the signature nor the dates of the list.
 */
export function revokedSerials(der: Uint8Array): Result<ReadonlySet<string>, string> {
  const list = new Elements(der).next(tag.sequence);
  if (list === null) return err('x509: malformed crl');
  const signed = new Elements(list).next(tag.sequence);
  if (signed === null) return err('x509: malformed tbs crl');
  const fields = new Elements(signed);
  const version = fields.next(tag.integer);
  if (version === null) return err('x509: unsupported crl version');
  if (serialText(hex(version)) !== version2)
    return err(`x509: unsupported crl version: ${BigInt(`0x0${hex(version)}`)}`);
  const nextTime = () => fields.next(tag.utcTime) ?? fields.next(tag.generalizedTime);
  const hasHead = fields.next(tag.sequence) !== null && fields.next(tag.sequence) !== null; // the algorithm, the issuer
  if (!hasHead || nextTime() === null) return err('x509: malformed crl');
  nextTime(); // that of the next list may be missing
  const entries = new Elements(fields.next(tag.sequence) ?? new Uint8Array(0));
  const serials = new Set<string>();
  while (!entries.isAtEnd()) {
    const entry = entries.next(tag.sequence);
    const serial = entry === null ? null : new Elements(entry).next(tag.integer);
    if (serial === null) return err('x509: malformed serial number');
    serials.add(serialText(hex(serial)));
  }
  return ok(serials);
}

/** Returns a serial number in the form that is compared and logged: whole bytes in lower case, without leading zeros. */
export function serialText(hexadecimal: string): string {
  const digits = hexadecimal.toLowerCase().replace(/^0+/, '');
  return digits.length % 2 === 0 ? digits : `0${digits}`;
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('hex');
}
