import { expect, it } from 'vitest';
import { plainText } from '../../../src/base/text/plain-text.ts';

it('shows controls instead of sending them, and leaves all else as it is', () => {
  expect(plainText('port 80 is in use by \x1b]52;c;aGk=\x07\x9b2J nginx')).toBe(
    'port 80 is in use by \\x1b]52;c;aGk=\\x07\\x9b2J nginx',
  );
  expect(plainText('zwei\n\tZeilen ✓ é')).toBe('zwei\n\tZeilen ✓ é');
});
