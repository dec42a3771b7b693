// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the shell has this syntax.
import { expect, it } from 'vitest';
import { withExec } from '../../../src/supervisor/process/simple-command.ts';

const env = { PATH: '/usr/bin:/bin', BIN: 'sleep', EMPTY: '', BUILTIN: 'cd /' };

it.each([
  ['sleep $PORT', 'exec sleep $PORT'],
  [`A='a; b' B=$(date) "sleep" 1 >log 2>&1 # a && b`, `A='a; b' B=$(date) exec "sleep" 1 >log 2>&1 # a && b`],
  ['$EMPTY $BIN 1', 'exec $EMPTY $BIN 1'],
  ['${OTHER:-sleep} 1', 'exec ${OTHER:-sleep} 1'],
  ['PATH=bin:$PATH tool', 'PATH=bin:$PATH exec tool'],
])('%s becomes %s', (line, expected) => {
  expect(withExec(line, '/', env)).toBe(expected);
});

it.each([
  'sleep 1; sleep 2',
  'sleep 1 && sleep 2',
  'sleep 1 | cat',
  'sleep 1 &',
  '! sleep 1',
  '(sleep 1)',
  'while sleep 1; do :; done',
  'A=1',
  'exec sleep $PORT',
  'echo "$PORT"',
  '$EMPTY $BUILTIN',
  '2>log exit 3',
  'no-such-program $PORT',
  '',
])('%j stays as it is', (line) => {
  expect(withExec(line, '/', env)).toBe(line);
});
