import { expect, it } from 'vitest';
import { abridged, lastChars } from '../../../src/base/text/shortened.ts';

it('cuts a text between characters, at either end', () => {
  const lengths = [0, 1, 2, 3, 4];
  expect(lengths.map((length) => abridged('a🚀b', length))).toEqual(['…', 'a…', 'a…', 'a🚀…', 'a🚀b']);
  expect(lengths.map((length) => lastChars('a🚀b', length))).toEqual(['', 'b', 'b', '🚀b', 'a🚀b']);
});
