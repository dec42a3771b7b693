/**
 * What qualifies a pass. Scenarios, searches, `clusterctl test` and the libraries all report the items of this one
 * list, and `preventsPass` alone decides which of them turn a pass into an inconclusive result. Pure.
 */

import { err, ok, type Result } from './result.ts';
import { suggest } from './suggest.ts';

/** A `blocker` prevents a pass, a `warning` puts it in doubt, and a `hint` is only advice. */
export type QualifierLevel = 'blocker' | 'warning' | 'hint';

interface Row {
  readonly level: QualifierLevel;
  /** Its cause is the choice or the timing of steps. A search generates its own, so there it is only a hint. */
  readonly isOfSteps?: true;
  /** The released field `warnings` of a result has this hint. */
  readonly isInWarnings?: true;
}

/** The codes are public, so none is ever renamed. docs/reference/warnings.md explains each. */
const table = {
  'search-stopped': { level: 'blocker' },
  'open-question': { level: 'blocker' },
  'essential-trial': { level: 'blocker' },
  'not-covered': { level: 'blocker' },
  'unexplained-failure': { level: 'blocker' },

  stack: { level: 'warning' },
  'no-tap': { level: 'warning' },
  'out-of-reach': { level: 'warning' },
  'unknown-option': { level: 'warning' },
  'dropped-option': { level: 'warning' },
  'ignored-exit-code': { level: 'warning' },
  'background-process': { level: 'warning' },
  'bare-share': { level: 'warning' },
  'doubtful-step': { level: 'warning' },
  'empty-check': { level: 'warning' },
  'unmatched-pattern': { level: 'warning' },
  'ambiguous-response': { level: 'warning' },
  'default-endpoint': { level: 'warning' },
  'silent-process': { level: 'warning' },
  'unused-folder': { level: 'warning' },
  'partial-fault': { level: 'warning' },
  'taken-over': { level: 'warning' },
  'reaches-development': { level: 'warning' },
  crash: { level: 'warning' },
  'no-effect': { level: 'warning', isOfSteps: true },
  'idle-cut': { level: 'warning', isOfSteps: true },
  'missed-overlap': { level: 'warning', isOfSteps: true },
  'reused-election': { level: 'warning', isOfSteps: true },
  'passed-after-fault': { level: 'warning', isOfSteps: true },
  'outlasted-fault': { level: 'warning', isOfSteps: true },
  'gap-ended-by-heal': { level: 'warning', isOfSteps: true },
  'fault-already-over': { level: 'warning', isOfSteps: true },
  'member-returned': { level: 'warning', isOfSteps: true },
  'unchecked-cluster': { level: 'warning', isOfSteps: true },

  recovery: { level: 'hint', isInWarnings: true },
  'slow-start': { level: 'hint', isInWarnings: true },
  'start-repeated': { level: 'hint', isInWarnings: true },
  'removal-panic': { level: 'hint', isInWarnings: true },
  'interrupted-connect': { level: 'hint', isInWarnings: true },
  cleanup: { level: 'hint', isInWarnings: true },
  'no-effect-yet': { level: 'hint' },
  'default-port': { level: 'hint' },
  'replaced-endpoints': { level: 'hint' },
  untested: { level: 'hint' },
  caveat: { level: 'hint' },
} as const satisfies Readonly<Record<string, Row>>;

export type QualifierCode = keyof typeof table;

export const qualifierCodes = Object.keys(table) as readonly QualifierCode[]; // Object.keys() widens them to strings

export interface Qualifier {
  readonly level: QualifierLevel;
  readonly code: QualifierCode;
  /** For people. It includes the remedy, and may have several lines. */
  readonly text: string;
  /** Where the cause is, such as `Procfile:3:7`. Null if it is in no file. */
  readonly place: string | null;
  /** Present on a warning whose code the user has accepted. */
  readonly isAccepted?: true;
}

/** What the user has decided about warnings. */
export interface WarningPolicy {
  readonly failOnWarnings: boolean;
  readonly acceptWarnings: readonly QualifierCode[];
}

export const lenientPolicy: WarningPolicy = { failOnWarnings: false, acceptWarnings: [] };

export function qualifier(code: QualifierCode, text: string, place: string | null = null): Qualifier {
  return { level: table[code].level, code, text, place };
}

export function qualifiersOf(code: QualifierCode, texts: Iterable<string>): readonly Qualifier[] {
  return [...texts].map((text) => qualifier(code, text));
}

/** Returns the texts of the items with one of these codes, in their order. */
export function textsOf(items: readonly Qualifier[], ...codes: readonly QualifierCode[]): readonly string[] {
  return items.filter(({ code }) => codes.includes(code)).map(({ text }) => text);
}

export function rowOf(code: QualifierCode): Row {
  return table[code];
}

export function isQualifierCode(word: string): word is QualifierCode {
  return Object.hasOwn(table, word);
}

/** Parses a code that the user accepts. A hint is allowed, so that a later release may lower a warning to one. */
export function parseAcceptedCode(word: string): Result<QualifierCode, string> {
  if (isQualifierCode(word))
    return table[word].level === 'blocker' ? err(`${word} is a blocker, which cannot be accepted`) : ok(word);

  const known = qualifierCodes.filter((code) => table[code].level === 'warning');
  const near = suggest(word, known);
  const advice = near === null ? `the codes are ${known.join(', ')}` : `did you mean ${near}?`;
  return err(`unknown warning code ${word}: ${advice}`);
}

/** Returns the policy of a file together with that of the flags. */
export function mergedPolicy(first: WarningPolicy, second: WarningPolicy): WarningPolicy {
  return {
    failOnWarnings: first.failOnWarnings || second.failOnWarnings,
    acceptWarnings: [...first.acceptWarnings, ...second.acceptWarnings],
  };
}

/** Returns each different item once, and marks the accepted warnings. */
export function underPolicy(items: readonly Qualifier[], { acceptWarnings }: WarningPolicy): readonly Qualifier[] {
  const distinct = new Map(items.map((item) => [JSON.stringify([item.code, item.place, item.text]), item]));
  return [...distinct.values()].map((item) =>
    item.level === 'warning' && acceptWarnings.includes(item.code) ? { ...item, isAccepted: true } : item,
  );
}

export function preventsPass({ level, code }: Qualifier, policy: WarningPolicy): boolean {
  if (level === 'warning') return policy.failOnWarnings && !policy.acceptWarnings.includes(code);
  return level === 'blocker';
}

/** Returns the line of a report, such as `warning: s.yaml:3: text [no-effect]`. */
export function qualifierLine(item: Qualifier): string {
  return `${item.level}: ${qualifierText(item)}`;
}

/** Returns the line of a report without its level. */
export function qualifierText({ code, text, place, isAccepted }: Qualifier): string {
  return `${atPlace(place, text)} [${code}${isAccepted ? ', accepted' : ''}]`;
}

export function atPlace(place: string | null, text: string): string {
  return place === null ? text : `${place}: ${text}`;
}
