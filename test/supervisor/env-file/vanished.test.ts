import { expect, it } from 'vitest';
import { parseEnvFile } from '../../../src/supervisor/env-file/parse.ts';
import type { EnvRules } from '../../../src/supervisor/env-file/rules.ts';

const text = `A=1\nDATA=$HOME/$A\nHASH="$2b$10"\nKEPT='$HOME'\nESCAPED=\\$HOME\nEMPTY=\nB=$EMPTY\n`;

function warnings(rules: EnvRules): string[] {
  const { problems } = parseEnvFile('.env', text, rules, { environment: { HOME: '/home/me' } });
  return problems.map(({ line, severity, message }) => `${line} ${severity} ${message}`);
}

it('warns with its line about a $NAME that vanishes from a value', () => {
  const ofHash = '3 warning $2 has no value and is dropped from HASH';
  expect(warnings('goreman')).toEqual([]);
  expect(warnings('overmind')).toEqual([ofHash]);
  expect(warnings('foreman')).toEqual([]);
});
