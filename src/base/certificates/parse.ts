/** Reads an X.509 certificate (RFC 5280, section 4.1). It refuses what Go refuses, which is more than OpenSSL does. Pure. */
import { isAscii, isUtf8 } from 'node:buffer';
import { err, ok, type Result } from '../result.ts';
import { tag } from './der.ts';
import { demand, dotted, type Element, Elements, listIn, MalformedCertificate, need, unsigned } from './der-reader.ts';
import { type Extensions, extensionsIn } from './extensions.ts';

export interface Certificate extends Extensions {
  readonly der: Buffer;
  /** 1 to 3. Only version 3 has extensions. */
  readonly version: number;
  readonly serial: bigint;
  /** The encoded names. They are compared byte for byte. */
  readonly issuer: Buffer;
  readonly subject: Buffer;
  /** The last one in the subject, or an empty text. */
  readonly commonName: string;
  /** What errors call it. */
  readonly label: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly key: PublicKey;
  /** The part that the issuer has signed. */
  readonly signed: Buffer;
  /** The content of an AlgorithmIdentifier. */
  readonly algorithm: Buffer;
  readonly signature: Buffer;
}

export interface PublicKey {
  readonly type: 'RSA' | 'ECDSA' | 'Ed25519' | 'other';
  /** The size of an RSA key. 0 for the others. */
  readonly rsaBits: number;
  /** The encoded SubjectPublicKeyInfo. */
  readonly der: Buffer;
}

const attribute = { commonName: '2.5.4.3', organization: '2.5.4.10' } as const;
const keyAlgorithm = { rsa: '1.2.840.113549.1.1.1', ecdsa: '1.2.840.10045.2.1', ed25519: '1.3.101.112' } as const;
/** P-224, P-256, P-384 and P-521. */
const curves = ['1.3.132.0.33', '1.2.840.10045.3.1.7', '1.3.132.0.34', '1.3.132.0.35'];
/** The first byte of a point with both coordinates. */
const uncompressed = 4;
const field = { version: 0xa0, issuerId: 0x81, subjectId: 0x82, extensions: 0xa3 } as const;

/** The error has Go's words. */
export function parseCertificate(der: Buffer): Result<Certificate, string> {
  try {
    return ok(certificateIn(der));
  } catch (error) {
    if (error instanceof MalformedCertificate) return err(error.message);
    throw error;
  }
}

function certificateIn(der: Buffer): Certificate {
  const outer = new Elements(der);
  const parts = new Elements(need(outer.next(tag.sequence), 'malformed certificate'));
  const signed = need(parts.element(tag.sequence), 'malformed tbs certificate');
  const fields = new Elements(signed.content);
  const version = versionIn(fields.next(field.version));
  const serialBytes = need(fields.next(tag.integer), 'malformed serial number');
  demand((serialBytes[0] ?? 0) < 0x80, 'negative serial number');
  const serial = need(unsigned(serialBytes), 'malformed serial number');
  const algorithm = need(fields.next(tag.sequence), 'malformed signature algorithm identifier');
  const repeated = need(parts.next(tag.sequence), 'malformed algorithm identifier');
  demand(algorithm.equals(repeated), "inner and outer signature algorithm identifiers don't match");
  const issuer = need(fields.element(tag.sequence), 'malformed issuer');
  attributesIn(issuer.content);
  const validity = new Elements(need(fields.next(tag.sequence), 'malformed validity'));
  const [notBeforeMs, notAfterMs] = [timeIn(validity.element()), timeIn(validity.element())];
  const subject = need(fields.element(tag.sequence), 'malformed issuer');
  const attributes = attributesIn(subject.content);
  const commonName = attributes.findLast(([id]) => id === attribute.commonName)?.[1] ?? '';
  const key = keyIn(need(fields.element(tag.sequence), 'malformed spki'));
  fields.next(field.issuerId);
  fields.next(field.subjectId);
  const extensions = extensionsIn(version === 3 ? fields.next(field.extensions) : null);
  const signature = bytesIn(parts.next(tag.bitString), 'malformed signature');
  demand(outer.isAtEnd(), 'trailing data');
  return {
    ...extensions,
    der,
    version,
    serial,
    notBeforeMs,
    notAfterMs,
    key,
    algorithm,
    signature,
    commonName,
    issuer: issuer.whole,
    subject: subject.whole,
    label: commonName || (attributes.find(([id]) => id === attribute.organization)?.[1] ?? `serial:${serial}`),
    signed: signed.whole,
  };
}

function versionIn(content: Buffer | null): number {
  if (content === null) return 1;
  const number = need(
    unsigned(need(new Elements(content).next(tag.integer), 'malformed version')),
    'malformed version',
  );
  demand(number < 3n, 'invalid version');
  return Number(number) + 1;
}

function attributesIn(name: Buffer): (readonly [id: string, value: string])[] {
  const problem = 'invalid RDNSequence';
  return listIn(name, problem, tag.set)
    .flatMap((set) => listIn(set.content, `${problem}: invalid attribute`, tag.sequence))
    .map(({ content }) => {
      const pair = new Elements(content);
      const id = dotted(need(pair.next(tag.objectId), `${problem}: invalid attribute type`));
      return [id, textIn(need(pair.element(), `${problem}: invalid attribute value`))];
    });
}

function textIn({ type, content }: Element): string {
  const text = content.toString('latin1');
  const check = (isValid: boolean, problem: string) =>
    demand(isValid, `invalid RDNSequence: invalid attribute value: ${problem}`);
  switch (type) {
    case tag.utf8String:
      check(isUtf8(content), 'invalid UTF-8 string');
      return content.toString();
    case tag.bmpString: {
      check(content.length % 2 === 0, 'invalid BMPString');
      const wide = Buffer.from(content).swap16().toString('utf16le');
      check(!/[\ud800-\udfff\ufdd0-\ufdef\ufffe\uffff]/.test(wide), 'invalid BMPString');
      return wide.endsWith('\0') ? wide.slice(0, -1) : wide;
    }
    case tag.printableString:
      // X.680 has neither the asterisk nor the ampersand, but they are common.
      check(!/[^A-Za-z0-9 '()+,\-./:=?*&]/.test(text), 'invalid PrintableString');
      return text;
    case tag.ia5String:
      check(isAscii(content), 'invalid IA5String');
      return text;
    case tag.numericString:
      check(!/[^0-9 ]/.test(text), 'invalid NumericString');
      return text;
    default:
      check(type === tag.teletexString, `unsupported string type: ${type}`);
      return text;
  }
}

function timeIn(time: Element | null): number {
  demand(time?.type === tag.utcTime || time?.type === tag.generalizedTime, 'unsupported time format');
  const text = time?.content.toString('latin1') ?? '';
  const isShort = time?.type === tag.utcTime;
  const century = Number(text.slice(0, 2)) < 50 ? '20' : '19';
  const parts = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)?(Z|[+-]\d{4})$/.exec(isShort ? century + text : text) ?? [];
  const [, year, month, day, hour, minute, second = '00', zone] = parts;
  const ms = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}${zone}`);
  demand(!Number.isNaN(ms), `malformed ${isShort ? 'UTCTime' : 'GeneralizedTime'}`);
  return ms;
}

function keyIn({ content, whole: der }: Element): PublicKey {
  const parts = new Elements(content);
  const algorithm = new Elements(need(parts.next(tag.sequence), 'malformed public key algorithm identifier'));
  const id = dotted(need(algorithm.next(tag.objectId), 'malformed OID'));
  const bits = bytesIn(parts.next(tag.bitString), 'malformed subjectPublicKey');
  switch (id) {
    case keyAlgorithm.rsa: {
      need(algorithm.next(tag.null), 'RSA key missing NULL parameters');
      const numbers = new Elements(need(new Elements(bits).next(tag.sequence), 'invalid RSA public key'));
      const modulus = unsigned(need(numbers.next(tag.integer), 'invalid RSA modulus'));
      const exponent = unsigned(need(numbers.next(tag.integer), 'invalid RSA public exponent')) ?? 0n;
      demand(exponent > 1n && exponent < 2n ** 31n, 'invalid RSA public exponent');
      return { type: 'RSA', rsaBits: need(modulus, 'RSA modulus is not a positive number').toString(2).length, der };
    }
    case keyAlgorithm.ecdsa: {
      const curve = dotted(need(algorithm.next(tag.objectId), 'invalid ECDSA parameters'));
      demand(curves.includes(curve), 'unsupported elliptic curve');
      if (bits[0] !== uncompressed) throw new MalformedCertificate('ecdsa: invalid uncompressed public key');
      return { type: 'ECDSA', rsaBits: 0, der };
    }
    default:
      return { type: id === keyAlgorithm.ed25519 ? 'Ed25519' : 'other', rsaBits: 0, der };
  }
}

/** Returns the bytes of a bit string. Its first byte says how many bits are unused. */
function bytesIn(bitString: Buffer | null, problem: string): Buffer {
  return need(bitString?.[0] === 0 ? bitString.subarray(1) : null, problem);
}
