import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import { unusedLineWarnings } from '../../../src/run/project/read-env.ts';
import { mergeEnvFiles } from '../../../src/supervisor/env-file/merge.ts';
import { parseEnvFile } from '../../../src/supervisor/env-file/parse.ts';
import type { EnvRules } from '../../../src/supervisor/env-file/rules.ts';
import { enterProject, planned } from './env-project.ts';

it.each<[string, EnvRules, number]>([
  ['PATH=./bin:/usr/bin', 'goreman', 1],
  ['PATH=./bin:/usr/bin', 'foreman', 0],
  ['PATH=/usr/bin', 'goreman', 0],
  ['HOME=/elsewhere', 'goreman', 0],
])('%s by the rules of %s gets %i warnings', (text, rules, count) => {
  const environment = { PATH: '/usr/bin', HOME: '/home' };
  const variables = mergeEnvFiles([parseEnvFile('.env', text, rules, { environment })], environment, rules);
  expect(unusedLineWarnings(variables, [], environment)).toHaveLength(count);
});

it.each([
  [resolve('.env'), 0],
  ['other.env', 1],
])('a PATH in .env, with %s as the envFile of a process, gets %i warnings', (ownFile, count) => {
  const environment = { PATH: '/usr/bin' };
  const variables = mergeEnvFiles(
    [parseEnvFile('.env', 'PATH=/opt', 'goreman', { environment })],
    environment,
    'goreman',
  );
  expect(unusedLineWarnings(variables, [ownFile], environment)).toHaveLength(count);
});

it.each<[EnvRules, string]>([
  ['goreman', 'a'],
  ['foreman', 'b'],
  ['overmind', 'b'],
])('by the rules of %s, a later -e wins, and %s wins within the list a,b', async (envRules, winner) => {
  enterProject({ a: 'IN_LIST=a\nIN_ALL=a\nOWN=a', b: 'IN_LIST=b\nIN_ALL=b', c: 'IN_ALL=c' });
  const { plan } = await planned({ envRules, envFiles: [['a', 'b'], ['c']] });
  expect(plan?.environment).toMatchObject({ IN_LIST: winner, IN_ALL: 'c', OWN: 'a' });
});
