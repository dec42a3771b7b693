import { expect, it } from 'vitest';
import { Values } from '../../../src/chaos/load/etcd/values.ts';

const values = new Values(8);

it('fills values up, and shows them as they were given', () => {
  expect(values.toBytes('17').toString()).toBe('17......');
  expect(values.shown(values.toBytes('17'))).toBe('17');
  expect(values.shown(values.toBytes('1234567890'))).toBe('1234567890');
});

it('does not take a damaged value for a written one', () => {
  for (const damaged of ['17.....', '17.......', '17...x..', '........', '1.7.....'])
    expect(['17', '1'], damaged).not.toContain(values.shown(Buffer.from(damaged)));
});

it('leaves empty values empty, because those of locks are', () => {
  expect(values.shown(values.toBytes(''))).toBe('');
});
