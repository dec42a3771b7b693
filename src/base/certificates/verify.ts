/**
 * Decides whether a certificate is trusted, with the verdicts and the words of Go's crypto/x509. OpenSSL decides otherwise in many cases.
 * This is RFC 5280, section 6, with these differences:
 *
 * - Every certificate with the issuer's name is tried, and the signature decides. Key ids only say which one is tried first.
 * - Any certificate may be trusted, also an intermediate one or the leaf. Its own dates and constraints count.
 * - The key usage of the leaf does not count. The extended key usages of the whole chain do.
 */
import { goQuote } from '../go/quote.ts';
import { constraintProblem } from './name-constraints.ts';
import { hostProblem } from './names.ts';
import type { Certificate } from './parse.ts';
import { hasValidPolicies } from './policies.ts';
import { signatureProblem } from './signature.ts';

/** Returns the trusted certificates that may have a subject. There can be others among them. */
export type Authorities = (subject: Buffer) => readonly Certificate[];

/** What a certificate must be good for. */
export interface Demands {
  readonly trusted: Authorities;
  /** The host of a server. Null means that the certificate is a client's. */
  readonly host: string | null;
  readonly nowMs: number;
}

export interface Distrust {
  readonly type: 'unknownAuthority' | 'expired' | 'badCertificate';
  readonly text: string;
}

/** The leaf comes first. */
type Chain = readonly Certificate[];

const purpose = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2', any: '2.5.29.37.0' } as const;

/** The search for a chain ends after this many issuers, because the other side chooses them. */
const attemptsMax = 100;

/** Returns why a certificate is not trusted, or null. `others` came with it, in any order. */
export function distrustOf(leaf: Certificate, others: readonly Certificate[], demands: Demands): Distrust | null {
  const { trusted, host, nowMs } = demands;
  const own = flawOf(leaf, nowMs) ?? bad(host === null ? null : hostProblem(leaf, host));
  if (own !== null) return own;
  const search = new ChainSearch(others, demands);
  const wanted = host === null ? purpose.client : purpose.server;
  const refused = { policies: 0, purposes: 0, names: [] as string[] };
  for (const chain of trusted(leaf.subject).some(({ der }) => der.equals(leaf.der))
    ? [[leaf]]
    : search.above(leaf, [leaf])) {
    if (!hasValidPolicies(chain)) refused.policies++;
    else if (!chain.every((one) => serves(one, wanted))) refused.purposes++;
    else {
      const problem = namesProblem(chain);
      if (problem === null) return null;
      refused.names.push(problem);
    }
  }
  return bad(refusalText(refused)) ?? search.deadEnd;
}

function refusalText(refused: { policies: number; purposes: number; names: readonly string[] }): string | null {
  const { policies, purposes, names } = refused;
  if (names.length > 0)
    return `x509: a root or intermediate certificate is not authorized to sign for this name: ${names[0]}`;
  if (policies === 0) return purposes === 0 ? null : 'x509: certificate specifies an incompatible key usage';
  const others = purposes === 0 ? '' : `${purposes} candidate chains with incompatible key usage, `;
  return `x509: no valid chains built: ${others}${policies} candidate chains with invalid policies`;
}

/** Finds the chains that lead from a certificate to a trusted one, depth first. */
class ChainSearch {
  /** Why the last attempt led nowhere. */
  deadEnd = unknownAuthority(null);
  readonly #others: readonly Certificate[];
  readonly #demands: Demands;
  #attempts = 0;

  constructor(others: readonly Certificate[], demands: Demands) {
    this.#others = others;
    this.#demands = demands;
  }

  /** `last` is the end of `chain`. */
  *above(last: Certificate, chain: Chain): Generator<Chain> {
    const { trusted, nowMs } = this.#demands;
    const roots = namedIssuers(last, trusted(last.issuer));
    let hint: string | null = null;
    let hasSigner = false;
    for (const issuer of [...roots, ...namedIssuers(last, this.#others)]) {
      if (++this.#attempts > attemptsMax) {
        const text = 'x509: signature check attempts limit reached while verifying certificate chain';
        this.deadEnd = { type: 'badCertificate', text };
        return;
      }
      if (chain.some((one) => isSameOwner(one, issuer))) continue;
      const unsigned = signerProblem(issuer) ?? signatureProblem(last, issuer.key);
      if (unsigned !== null) {
        hint ??= `${goQuote(unsigned)} while trying to verify candidate authority certificate ${goQuote(issuer.label)}`;
        continue;
      }
      hasSigner = true;
      const isTrusted = roots.includes(issuer);
      const flaw = flawOf(issuer, nowMs) ?? bad(rankProblem(issuer, isTrusted, chain.length - 1));
      if (flaw !== null) this.deadEnd = flaw;
      else if (isTrusted) yield [...chain, issuer];
      else yield* this.above(issuer, [...chain, issuer]);
    }
    if (!hasSigner) this.deadEnd = unknownAuthority(hint);
  }
}

/** Returns the candidates with the name of a certificate's issuer: first those with its key id, last those with another. */
function namedIssuers({ issuer, issuerKeyId }: Certificate, candidates: readonly Certificate[]): Certificate[] {
  const rank = ({ keyId }: Certificate) => (keyId === issuerKeyId ? 0 : keyId === '' || issuerKeyId === '' ? 1 : 2);
  const named = candidates.filter(({ subject }) => subject.equals(issuer));
  const distinct = new Map(named.map((one) => [one.der.toString('latin1'), one]));
  return [...distinct.values()].sort((a, b) => rank(a) - rank(b));
}

/** Authorities that have signed each other would otherwise make a chain without an end. */
function isSameOwner(a: Certificate, b: Certificate): boolean {
  return (
    a.subject.equals(b.subject) && a.key.der.equals(b.key.der) && JSON.stringify(a.names) === JSON.stringify(b.names)
  );
}

/** Certificates before version 3 cannot say whether they are authorities. */
function signerProblem({ isAuthority, version, maySign }: Certificate): string | null {
  if ((isAuthority ?? version < 3) && maySign) return null;
  return 'x509: invalid signature: parent certificate cannot sign this kind of certificate';
}

function rankProblem(issuer: Certificate, isTrusted: boolean, authoritiesBelow: number): string | null {
  if (!isTrusted && issuer.isAuthority !== true)
    return 'x509: certificate is not authorized to sign other certificates';
  return authoritiesBelow > issuer.pathLengthMax ? 'x509: too many intermediates for path length constraint' : null;
}

/** Returns what is wrong with a certificate, wherever it stands. */
function flawOf({ hasUnknownDemand, notBeforeMs, notAfterMs }: Certificate, nowMs: number): Distrust | null {
  if (hasUnknownDemand) return bad('x509: unhandled critical extension');
  if (notBeforeMs <= nowMs && nowMs <= notAfterMs) return null;
  const limit = nowMs < notBeforeMs ? `before ${timeText(notBeforeMs)}` : `after ${timeText(notAfterMs)}`;
  const text = `x509: certificate has expired or is not yet valid: current time ${timeText(nowMs)} is ${limit}`;
  return { type: 'expired', text };
}

function serves({ purposes }: Certificate, wanted: string): boolean {
  return purposes.length === 0 || purposes.includes(wanted) || purposes.includes(purpose.any);
}

function namesProblem(chain: Chain): string | null {
  for (const [at, { names }] of chain.entries()) {
    for (const { nameConstraints } of chain.slice(at + 1)) {
      const problem = nameConstraints && constraintProblem(names, nameConstraints);
      if (problem !== null) return problem;
    }
  }
  return null;
}

function unknownAuthority(hint: string | null): Distrust {
  const why = hint === null ? '' : ` (possibly because of ${hint})`;
  return { type: 'unknownAuthority', text: `x509: certificate signed by unknown authority${why}` };
}

function bad(text: string | null): Distrust | null {
  return text === null ? null : { type: 'badCertificate', text };
}

function timeText(ms: number): string {
  return new Date(ms).toISOString().replace(/\.\d+/, '');
}
