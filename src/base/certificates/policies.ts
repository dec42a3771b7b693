/**
 * Checks the policies of a chain (RFC 5280, sections 6.1.3 to 6.1.5). Any policy will do for TLS, so they matter only if an authority
 * requires that there is one. So only the lowest level of the RFC's tree is kept. Pure.
 */
import type { Certificate } from './parse.ts';

/** 2.5.29.32.0 */
const anyPolicy = '551d2000';

/** `chain` begins with the leaf. The trusted certificate at its end does not count. */
export function hasValidPolicies(chain: readonly Certificate[]): boolean {
  const path = chain.slice(0, -1).reverse();
  /** The policies that the next certificate may have. */
  let expected = new Set([anyPolicy]);
  // How many more certificates may go without a policy, may map policies, and may have anyPolicy.
  let [unbound, mapping, open] = [path.length + 1, path.length + 1, path.length + 1];
  for (const certificate of path) {
    const { policies, policyMappings } = certificate;
    const isLeaf = certificate === chain[0];
    const counts = isLeaf || !certificate.issuer.equals(certificate.subject);
    const valid = new Set([
      ...policies.filter((policy) => policy !== anyPolicy && (expected.has(policy) || expected.has(anyPolicy))),
      ...(policies.includes(anyPolicy) && (open > 0 || !counts) ? expected : []),
    ]);
    if (isLeaf) return valid.size > 0 || (unbound > 1 && certificate.requireExplicitPolicy > 0);
    if (mapping > 0 && policies.length > 0 && policyMappings.flat().includes(anyPolicy)) return false;
    const mapped = policyMappings.filter(([from]) => mapping > 0 && (valid.has(from) || valid.has(anyPolicy)));
    for (const [from] of policyMappings) valid.delete(from);
    expected = new Set([...valid, ...mapped.map(([, to]) => to)]);
    const step = counts ? 1 : 0;
    unbound = Math.min(unbound - step, certificate.requireExplicitPolicy);
    mapping = Math.min(mapping - step, certificate.inhibitPolicyMapping);
    open = Math.min(open - step, certificate.inhibitAnyPolicy);
  }
  return true;
}
