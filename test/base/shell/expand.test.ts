import { describe, expect, it } from 'vitest';
import { type ExpandOptions, expand, referencedVariables } from '../../../src/base/shell/expand.ts';

const values = new Map(Object.entries({ A: '1', EMPTY: '', NESTED: '$A $&', set: 'x' }));

describe('expand', () => {
  it.each<[string, ExpandOptions, string]>([
    [`$A \${A}b $Ab`, {}, '1 1b $Ab'],
    [`[$EMPTY] \${UNSET} $1 \${A $`, {}, `[] \${UNSET} $1 \${A $`],
    ['$NESTED', {}, '$A $&'],
    [String.raw`\$A $$A`, {}, '\\1 $1'],
    [String.raw`\$A \\$A $A`, { escape: 'backslash' }, String.raw`\$A \\$A 1`],
    [String.raw`\$A \\$A`, { escape: 'regexp' }, String.raw`\$A \\1`],
    ['$$A $$$A', { escape: 'dollar' }, '$A $1'],
    ['$set $Ab', { upperCaseOnly: true }, '$set 1b'],
  ])('expands %s with %j to %s', (text, options, expected) => {
    expect(expand(text, (name) => values.get(name), options)).toBe(expected);
  });

  it('lists the references that are not escaped', () => {
    expect(referencedVariables(`$A $$B \${C} $A`, { escape: 'dollar' })).toEqual(['A', 'C', 'A']);
  });
});
