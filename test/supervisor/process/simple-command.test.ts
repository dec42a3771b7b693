// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the shell has this syntax.
import { expect, it } from 'vitest';
import { isSimpleCommand } from '../../../src/supervisor/process/simple-command.ts';

const env = { BIN: 'sleep', EMPTY: '', BUILTIN: 'cd /' };

it.each([
  'sleep $PORT',
  `A='a; b' B=$(date) "sleep" 1 >log 2>&1 # a && b`,
  '$EMPTY $BIN 1',
  '${OTHER:-sleep} 1',
  'PATH=bin:$PATH tool',
])('%s is a simple command', (line) => {
  expect(isSimpleCommand(line, env)).toBe(true);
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
  '',
])('%j is none', (line) => {
  expect(isSimpleCommand(line, env)).toBe(false);
});
