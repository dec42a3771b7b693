/**
 * Gets the certificates that the other side has presented in a handshake. Node has two ways, and each has a flaw.
 *
 * - `getPeerCertificate` has only the one chain that OpenSSL would build. That is nearly always the one that is needed.
 * - `getPeerX509Certificate` has all, but never frees those after the first: about 7 kB each, in Node 20 and 22.
 */
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import type { Result } from '../result.ts';

/** When refusals have leaked this many certificates, only the first way is left: for one leaf, and for all together. */
const leakedMax = { byLeaf: 100, byAll: 4_000 } as const;

const leakedByLeaf = new Map<string, number>();
let leakedByAll = 0;

/**
 * Returns the verdict of `judge` about the presented certificates, which are in DER with the leaf first. It can be called once for a
 * connection. The context must have no authorities: Node would add them to the chain, endlessly if two have signed each other.
 */
export function judgePresented<T, E>(
  socket: TLSSocket,
  judge: (ders: readonly Buffer[]) => Result<T, E>,
): Result<T, E> {
  // Node has an empty object if there is no certificate, and nothing if it cannot read one.
  const leaf: Partial<DetailedPeerCertificate> = socket.getPeerCertificate(true) ?? {};
  const chain = linked(leaf);
  const verdict = judge(chain);
  const { fingerprint256: id } = leaf;
  if (verdict.ok || id === undefined) return verdict;
  const leaked = leakedByLeaf.get(id) ?? 0;
  if (leaked >= leakedMax.byLeaf || leakedByAll >= leakedMax.byAll) return verdict;
  const all = linked(socket.getPeerX509Certificate());
  const second = all.length > chain.length ? judge(all) : verdict;
  if (!second.ok && all.length > 1) {
    leakedByLeaf.set(id, leaked + all.length - 1);
    leakedByAll += all.length - 1;
  }
  return second;
}

interface Link {
  readonly raw?: Buffer;
  readonly issuerCertificate?: Link | undefined;
}

/** A certificate that has signed itself is its own issuer. */
function linked(first: Link | undefined): Buffer[] {
  const ders = new Map<Link, Buffer>();
  for (let link = first; link?.raw !== undefined && !ders.has(link); link = link.issuerCertificate)
    ders.set(link, link.raw);
  return [...ders.values()];
}
