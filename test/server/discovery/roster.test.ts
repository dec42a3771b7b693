import { expect, it } from 'vitest';
import { keyValue } from '../../../src/etcd/proto/mvccpb.ts';
import { discoveryStateOf, parseSize, registrations } from '../../../src/server/discovery/roster.ts';

const entry = (key: string, createRevision: number, value = `${key}=url`) =>
  keyValue.create({ key: Buffer.from(key), value: Buffer.from(value), createRevision });

it('the founders are the first to register, whatever the order of their keys', () => {
  const registered = registrations([entry('a', 9), entry('b', 7), entry('c', 5), entry('d', 2, 'no member')]);
  const states = (size: number) =>
    ['a', 'b', 'x'].map((key) => discoveryStateOf({ key, value: `${key}=url` }, registered, size));
  expect(states(2)).toEqual([{ type: 'full' }, { type: 'complete', initialCluster: 'c=url,b=url' }, { type: 'full' }]);
  expect(states(4).map(({ type }) => type)).toEqual(['waiting', 'waiting', 'unregistered']);
});

it('a member that comes back under another name registers again', () => {
  expect(discoveryStateOf({ key: 'a', value: 'new=url' }, registrations([entry('a', 1)]), 1)).toEqual({
    type: 'unregistered',
  });
});

it('a size is a positive number and nothing else', () => {
  const sizes = ['3', '+03', '0', '-1', '3\n', '1e1', ''].map((text) => parseSize(Buffer.from(text)));
  expect(sizes).toEqual([3, 3, null, null, null, null, null]);
});
