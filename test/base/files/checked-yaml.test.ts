import { expect, it } from 'vitest';
import { z } from 'zod';
import { readYaml } from '../../../src/base/files/checked-yaml.ts';

const schema = z.object({ lost: z.literal(0).optional(), jobs: z.number().optional(), tls: z.boolean().optional() });

it.each([
  ['lost: "0"', true],
  ["jobs: '3'", true],
  ['tls: "true"', true],
  ['lost: "1"', false],
  ['jobs: "many"', false],
])('%s gets the advice to remove the quotes: %s', (text, isAdvised) => {
  const read = readYaml('s.yaml', text, { schema, keysAt: () => [], nameOf: (path) => path.join('.') });
  expect(read.ok || read.error.map(({ hint }) => hint?.startsWith('remove the quotes') === true)).toEqual([isAdvised]);
});
