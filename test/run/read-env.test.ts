import { expect, it } from 'vitest';
import { unusedPathWarnings } from '../../src/run/read-env.ts';
import { mergeEnvFiles } from '../../src/supervisor/env-file/merge.ts';
import { type EnvRules, parseEnvFile } from '../../src/supervisor/env-file/parse.ts';

it.each<[string, EnvRules, number]>([
  ['PATH=./bin:/usr/bin', 'goreman', 1],
  ['PATH=./bin:/usr/bin', 'foreman', 0],
  ['PATH=/usr/bin', 'goreman', 0],
  ['HOME=/elsewhere', 'goreman', 0],
])('%s by the rules of %s gets %i warnings', (text, rules, count) => {
  const environment = { PATH: '/usr/bin', HOME: '/home' };
  const variables = mergeEnvFiles([parseEnvFile('.env', text, rules, environment)], environment, rules);
  expect(unusedPathWarnings(variables, environment.PATH)).toHaveLength(count);
});
