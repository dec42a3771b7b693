/**
 * Compares the schema that other implementations of protobuf and gRPC get in tests with the tables. `UPDATE_GOLDEN=1` writes it again. No test
 * compares it with etcd's .proto files, so whoever changes it does.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { printSchema } from './print-schema.ts';

it('the schema is that of the tables', () => {
  const file = new URL('../../testdata/schema.json', import.meta.url);
  const printed = printSchema();
  if ((process.env['UPDATE_GOLDEN'] ?? '') !== '') writeFileSync(file, printed);
  expect(printed).toBe(readFileSync(file, 'utf8'));
});
