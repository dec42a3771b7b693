import { expect, it } from 'vitest';
import { goQuoteOctets } from '../../src/base/go/quote.ts';
import { shortened, shownCharsMax } from '../../src/base/shortened.ts';

it('an error shows only the start of a long header', () => {
  const longest = 'a'.repeat(shownCharsMax);
  expect(shortened(longest)).toBe(longest);
  expect(goQuoteOctets(`${longest}a`)).toBe(`"${longest}..."`);
});
