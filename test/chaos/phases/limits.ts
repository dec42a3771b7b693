import { textsOf } from '../../../src/base/notices/qualifier.ts';
import type { Limits } from '../../../src/chaos/search/phase.ts';
import { qualifierFields } from '../../../src/chaos/search/result.ts';

/** Returns the limits of a phase with the texts of each code. */
export function byCode({ qualifiers, sequences }: Limits) {
  return {
    sequences,
    passBlockers: textsOf(qualifiers, 'not-covered'),
    gaps: textsOf(qualifiers, 'untested'),
    caveats: qualifierFields(qualifiers).caveats,
  };
}
