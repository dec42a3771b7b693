/** Reads the extensions of a certificate (RFC 5280, section 4.2). Pure. */
import { tag } from './der.ts';
import { demand, dotted, Elements, listIn, need, unsigned } from './der-reader.ts';
import { type NameConstraints, nameConstraintsIn } from './name-constraints.ts';
import { type Names, namesIn, noNames } from './names.ts';

export interface Extensions {
  /** Null without basic constraints. */
  readonly isAuthority: boolean | null;
  /** How many authorities may follow below this one. Like all counts here, it is infinite if the certificate has none. */
  readonly pathLengthMax: number;
  /** Whether the key usage allows signing certificates. It does if it is missing or empty. */
  readonly maySign: boolean;
  /** The extended key usages. An empty list allows all. */
  readonly purposes: readonly string[];
  /** The alternative names. It is `noNames` itself if the extension is missing. */
  readonly names: Names;
  readonly nameConstraints: NameConstraints | null;
  /** In hexadecimal, or empty. */
  readonly keyId: string;
  readonly issuerKeyId: string;
  /** Their ids are in hexadecimal, because they may hold numbers of any size. */
  readonly policies: readonly string[];
  readonly policyMappings: readonly (readonly [issuers: string, subjects: string])[];
  readonly requireExplicitPolicy: number;
  readonly inhibitPolicyMapping: number;
  readonly inhibitAnyPolicy: number;
  /** Whether it has a critical extension that is not understood, or not all of it. */
  readonly hasUnknownDemand: boolean;
}

const id = {
  subjectKeyId: '2.5.29.14',
  keyUsage: '2.5.29.15',
  alternativeNames: '2.5.29.17',
  basicConstraints: '2.5.29.19',
  nameConstraints: '2.5.29.30',
  revocationLists: '2.5.29.31',
  policies: '2.5.29.32',
  policyMappings: '2.5.29.33',
  authorityKeyId: '2.5.29.35',
  policyConstraints: '2.5.29.36',
  extendedKeyUsage: '2.5.29.37',
  inhibitAnyPolicy: '2.5.29.54',
  authorityInfo: '1.3.6.1.5.5.7.1.1',
} as const;

const neverCritical = new Map<string, string>([
  [id.subjectKeyId, 'subject key identifier'],
  [id.authorityKeyId, 'authority key identifier'],
  [id.authorityInfo, 'authority info access'],
]);

const none: Extensions = {
  isAuthority: null,
  pathLengthMax: Number.POSITIVE_INFINITY,
  maySign: true,
  purposes: [],
  names: noNames,
  nameConstraints: null,
  keyId: '',
  issuerKeyId: '',
  policies: [],
  policyMappings: [],
  requireExplicitPolicy: Number.POSITIVE_INFINITY,
  inhibitPolicyMapping: Number.POSITIVE_INFINITY,
  inhibitAnyPolicy: Number.POSITIVE_INFINITY,
  hasUnknownDemand: false,
};

const keyCertSign = 0b0000_0100;
const firstField = 0x80;
const secondField = 0x81;

/** Throws MalformedCertificate. */
export function extensionsIn(field: Buffer | null): Extensions {
  if (field === null) return none;
  const found = { ...none };
  const seen = new Set<string>();
  for (const { content } of listIn(new Elements(field).next(tag.sequence), 'malformed extensions', tag.sequence)) {
    const parts = new Elements(content);
    const name = dotted(need(parts.next(tag.objectId), 'malformed extension OID field'));
    const isCritical = isTrue(parts.next(tag.boolean), 'malformed extension critical field');
    const value = new Elements(need(parts.next(tag.octetString), 'malformed extension value field'));
    demand(!seen.has(name), `certificate contains duplicate extension with OID "${name}"`);
    seen.add(name);
    demand(!isCritical || !neverCritical.has(name), `${neverCritical.get(name)} incorrectly marked critical`);
    const { isUnknown = false, ...facts } = factsIn(name, value);
    Object.assign(found, facts);
    found.hasUnknownDemand ||= isCritical && isUnknown;
  }
  return found;
}

function factsIn(name: string, value: Elements): Partial<Extensions> & { readonly isUnknown?: boolean } {
  const fieldsOf = (problem: string) => new Elements(need(value.next(tag.sequence), problem));
  const itemsOf = (problem: string, type: number) => listIn(value.next(tag.sequence), problem, type);
  switch (name) {
    case id.basicConstraints: {
      const problem = 'invalid basic constraints';
      const fields = fieldsOf(problem);
      const isAuthority = isTrue(fields.next(tag.boolean), problem);
      return { isAuthority, pathLengthMax: countIn(fields.next(tag.integer), problem) };
    }
    case id.keyUsage: {
      const [, first = 0, second = 0] = need(value.next(tag.bitString), 'invalid key usage');
      return { maySign: (first === 0 && second < 0x80) || (first & keyCertSign) !== 0 };
    }
    case id.extendedKeyUsage:
      return { purposes: itemsOf('invalid extended key usages', tag.objectId).map(({ content }) => dotted(content)) };
    case id.alternativeNames: {
      const names = namesIn(listIn(value.next(tag.sequence), 'invalid subject alternative names'));
      return { names, isUnknown: Object.values(names).every((list) => list.length === 0) };
    }
    case id.nameConstraints: {
      const nameConstraints = nameConstraintsIn(fieldsOf('invalid NameConstraints extension'));
      return { nameConstraints, isUnknown: nameConstraints.hasOtherKinds };
    }
    case id.subjectKeyId:
      return { keyId: need(value.next(tag.octetString), 'invalid subject key identifier').toString('hex') };
    case id.authorityKeyId:
      return { issuerKeyId: fieldsOf('invalid authority key identifier').next(firstField)?.toString('hex') ?? '' };
    case id.policies: {
      const problem = 'invalid certificate policies';
      const policies = itemsOf(problem, tag.sequence).map(({ content }) => policyIn(new Elements(content), problem));
      demand(new Set(policies).size === policies.length, problem);
      return { policies };
    }
    case id.policyMappings: {
      const problem = 'invalid policy mappings extension';
      const pairs = itemsOf(problem, tag.sequence).map(({ content }) => new Elements(content));
      return { policyMappings: pairs.map((pair) => [policyIn(pair, problem), policyIn(pair, problem)]) };
    }
    case id.policyConstraints: {
      const problem = 'invalid policy constraints extension';
      const fields = fieldsOf(problem);
      const requireExplicitPolicy = countIn(fields.next(firstField), problem);
      return { requireExplicitPolicy, inhibitPolicyMapping: countIn(fields.next(secondField), problem) };
    }
    case id.inhibitAnyPolicy: {
      const problem = 'invalid inhibit any policy extension';
      return { inhibitAnyPolicy: countIn(need(value.next(tag.integer), problem), problem) };
    }
    case id.revocationLists:
      itemsOf('invalid CRL distribution points', tag.sequence);
      return {};
    case id.authorityInfo:
      itemsOf('invalid authority info access', tag.sequence);
      return {};
    default:
      return { isUnknown: true };
  }
}

function isTrue(content: Buffer | null, problem: string): boolean {
  const value = content?.toString('hex') ?? '00';
  demand(value === '00' || value === 'ff', problem);
  return value === 'ff';
}

function countIn(content: Buffer | null, problem: string): number {
  return content === null ? Number.POSITIVE_INFINITY : Number(need(unsigned(content), problem));
}

function policyIn(fields: Elements, problem: string): string {
  return need(fields.next(tag.objectId), problem).toString('hex');
}
