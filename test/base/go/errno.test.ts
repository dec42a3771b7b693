import { expect, test } from 'vitest';
import { errnoCode, errnoText } from '../../../src/base/go/errno.ts';

test('a reached disk quota has a name, although Node does not know it', () => {
  const code = 'Unknown system error -122';
  const error = Object.assign(new Error(`${code}: ${code}, write`), { code });
  expect([errnoCode(error), errnoText(error)]).toEqual(['EDQUOT', 'disk quota exceeded']);
});
