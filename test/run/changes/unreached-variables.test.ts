import { expect, it } from 'vitest';
import { obstaclesOf } from '../../../src/run/changes/unreached-variables.ts';
import { mergeEnvFiles } from '../../../src/supervisor/env-file/merge.ts';
import { parseEnvFile } from '../../../src/supervisor/env-file/parse.ts';

const derived = 'V=1\nTAG=v$V\nIMAGE=web:$TAG';

it.each<[string, string, readonly string[], readonly string[]]>([
  ['./web-$V', 'V=1', ['V'], []],
  ['./web $IMAGE', derived, ['V'], ['not change TAG, which .env:2 has', 'not change IMAGE, which .env:3 has']],
  ['./web $IMAGE', derived, ['V', 'TAG', 'IMAGE'], []],
  ['./web $TAG', "V=1\nTAG='$V'", ['V'], []],
  ['V=1 ./web', '', ['V'], ['whose command sets V itself']],
  ['cd web && A=1 V=1 ./web', '', ['V'], ['whose command sets V itself']],
  ['[ -z "$V" ] && V=1; ./web', '', ['V'], []],
  ['echo starting V=2; ./web', '', ['V'], []],
  ['V=$V.0 ./web', '', ['V'], []],
  ['docker run --rm web', '', ['V'], ['does not reach the container of web: add -e V']],
  ['docker run --rm -e V web', '', ['V'], []],
  ['docker run --rm web:$V', '', ['V'], []],
])('%s with the env file %j and --env for %j', (command, text, keys, expected) => {
  const variables = mergeEnvFiles([parseEnvFile('.env', text, 'goreman')], {}, 'goreman');
  expect(obstaclesOf({ entry: 'web', command }, variables, keys)).toEqual(
    expected.map((part) => expect.stringContaining(part)),
  );
});

it('warns of a variable that the running program lacks', () => {
  expect(obstaclesOf({ entry: 'web', command: 'env -i ./web' }, [], ['V', 'W'], ['V'])).toEqual([
    expect.stringContaining('--env V is not in the environment of the program that web runs'),
  ]);
});
