import { expect, it } from 'vitest';
import { withoutLastWord } from '../../../src/ui/input/last-word.ts';

it.each([
  ['one two', 'one '],
  ['one two \t', 'one '],
  ['one', ''],
  ['  ', ''],
  ['', ''],
])('%j without its last word is %j', (text, left) => expect(withoutLastWord(text)).toBe(left));
