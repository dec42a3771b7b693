/** Decides about the certificates that the other side of a TLS handshake presents, as Go's crypto/tls does. */
import { err, ok, type Result } from '../result.ts';
import { alert } from './alerts.ts';
import { type Certificate, parseCertificate } from './parse.ts';
import { weakKeyProblem } from './signature.ts';
import { type Authorities, distrustOf } from './verify.ts';

/** Whom one side of a handshake accepts. */
export interface Trust {
  /** Null accepts every certificate that can be read. */
  readonly trusted: Authorities | null;
  /** Returns why a trusted certificate is still refused, or null. */
  readonly refuse?: (leaf: Certificate) => string | null;
}

export interface Refusal {
  readonly text: string;
  /** What the other side is told. */
  readonly alert: number;
  /** The certificate, if it is trusted. */
  readonly leaf?: Certificate;
}

/** The leaf and what came with it. */
export type Presented = readonly [Certificate, ...Certificate[]];

/** Larger keys are refused, because checking their signatures takes too long. */
const rsaBitsMax = 8192;

/** `host` is the one that was dialled, or null if the certificates are a client's. */
export function verdictOn(
  ders: readonly Buffer[],
  host: string | null,
  { trusted, refuse }: Trust,
  nowMs: number,
): Result<Presented, Refusal> {
  const side = host === null ? 'client' : 'server';
  const presented: Certificate[] = [];
  for (const der of ders) {
    const parsed = parseCertificate(der);
    if (!parsed.ok) {
      const what = host === null ? 'client certificate' : 'certificate from server';
      return err({ text: `tls: failed to parse ${what}: ${parsed.error}`, alert: alert.decodeError });
    }
    if (parsed.value.key.rsaBits > rsaBitsMax) {
      const text = `tls: ${side} sent certificate containing RSA key larger than ${rsaBitsMax} bits`;
      return err({ text, alert: alert.badCertificate });
    }
    presented.push(parsed.value);
  }
  const [leaf, ...others] = presented;
  if (leaf === undefined)
    return err({ text: `tls: ${side} didn't provide a certificate`, alert: alert.certificateRequired });
  const distrust = trusted && distrustOf(leaf, others, { trusted, host, nowMs });
  if (distrust !== null) {
    // Only servers tell the other side more than that its certificate is bad.
    const told = host === null ? distrust.type : 'badCertificate';
    return err({ text: `tls: failed to verify certificate: ${distrust.text}`, alert: alert[told] });
  }
  if (leaf.key.type === 'other') {
    const text = `tls: ${side} certificate contains an unsupported public key`;
    return err({ text, alert: alert.unsupportedCertificate, leaf });
  }
  const refusal = refuse?.(leaf) ?? null;
  if (refusal !== null) return err({ text: refusal, alert: alert.badCertificate, leaf });
  const weak = weakKeyProblem(leaf.key);
  if (weak === null) return ok([leaf, ...others]);
  return err({ text: `tls: invalid signature by the ${side} certificate: ${weak}`, alert: alert.decryptError, leaf });
}
