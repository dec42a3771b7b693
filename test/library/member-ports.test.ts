import { expect, it } from 'vitest';
import { untilMembersListen } from '../../src/library/member-ports.ts';
import { freePorts } from '../support/machine/ports.ts';

const clientUrl = `http://127.0.0.1:${(await freePorts(1))[0]}`;
const starting = { name: 'etcd1', state: 'running', ready: false, paused: false, clientUrl } as const;

it('a member whose port stays closed is named after the timeout', async () => {
  expect(await untilMembersListen(async () => [starting], 0)).toEqual(['etcd1']);
});

it.each([{ paused: true }, { state: 'stopped' }] as const)('the wait ends when the member has %j', async (change) => {
  const first = [starting];
  expect(await untilMembersListen(async () => [first.pop() ?? { ...starting, ...change }], 3_600_000)).toEqual([]);
});
