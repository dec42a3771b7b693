import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { revokedSerials } from '../../../src/server/tls/revocation-list.ts';

/** What `openssl ca -gencrl -crl_reason keyCompromise` and `openssl crl -outform der` have made, with and without entries. */
const made = {
  two: [
    '3081ec308194020101300a06082a8648ce3d040302300c310a300806035504030c0174170d3236313232303030353535315a170d32373031313930303535',
    '35315a3047302002010a170d3236313232303030303030305a300c300a0603551d1504030a01013023021200ff00112233445566778899aabbccddee0117',
    '0d3236313232303030303030305aa00e300c300a0603551d140403020102300a06082a8648ce3d04030203470030440220266f9d4d8b14888c8350d62d29',
    '910033bb6ee2658902d6389d83c2ec85fc6362022041fac850a72e93a5767d853cbe7aac846802b862934b538d2fe9de9a038b86a8',
  ].join(''),
  none: [
    '3081a3304b020101300a06082a8648ce3d040302300c310a300806035504030c0174170d3236313232303030353535305a170d3237303131393030353535',
    '305aa00e300c300a0603551d140403020101300a06082a8648ce3d0403020348003045022100bdbf3d4988de93bfb747eea770297c68cab60cfcb524a931',
    '9194286b7bf93af70220615065825eb15b165a048a68d6887db6b100c699e30871afd76e97fcf2ccce77',
  ].join(''),
};

const read = (hex: string) => revokedSerials(Buffer.from(hex, 'hex'));

describe('a certificate revocation list', () => {
  it('names the serial numbers that OpenSSL has put into it', () => {
    expect(read(made.two)).toEqual({ ok: true, value: new Set(['0a', 'ff00112233445566778899aabbccddee01']) });
    expect(read(made.none)).toEqual({ ok: true, value: new Set() });
  });

  it.each([
    ['', 'x509: malformed crl'],
    [Buffer.from('-----BEGIN X509 CRL-----\n').toString('hex'), 'x509: malformed crl'],
    ['3000', 'x509: malformed tbs crl'],
    ['30023000', 'x509: unsupported crl version'],
    ['30053003020100', 'x509: unsupported crl version: 0'],
    ['30053003020101', 'x509: malformed crl'],
  ])('is refused in Go’s words if it is %j', (hex, error) => {
    expect(read(hex)).toEqual({ ok: false, error });
  });

  it('is never misread when bytes are missing or changed, but refused or read to its end', async () => {
    const whole = Buffer.from(made.two, 'hex');
    await fc.assert(
      fc.property(fc.nat(whole.length - 1), fc.nat(255), (at, byte) => {
        expect(revokedSerials(whole.subarray(0, at)).ok).toBe(false);
        const changed = Buffer.from(whole);
        changed[at] = byte;
        revokedSerials(changed); // returns
      }),
    );
  });
});
