import { expect, it } from 'vitest';
import { unsetVariables } from '../../../src/run/processes/unset-variables.ts';

it.each([
  ['serve $PORT', 1],
  [`serve "it's $PORT's"`, 1],
  [`serve '$PORT' \\$PORT # $PORT`, 0],
  [`serve \${PORT:-80} $HOME`, 0],
  ['PORT=80; serve $PORT', 0],
  ['docker run -e PORT=$PORT', 1],
])('%s reads %i of our variables in vain', (line, count) => {
  expect(unsetVariables(line, {}, {})).toHaveLength(count);
});
