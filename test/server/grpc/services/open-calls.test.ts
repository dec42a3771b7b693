/** While authentication is on, nothing is answered without a token but what etcd itself answers. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openCalls, unexpectedOutcomes } from '../../../support/clients/open-calls.ts';
import { type ServedMember, serveFakeMember } from '../../../support/member/served-member.ts';

let served: ServedMember;
beforeAll(async () => {
  served = await serveFakeMember();
});
afterAll(() => served.close());

it('each method says who may call it', () => {
  const listed = new Set(openCalls.map(({ rpc }) => rpc));
  expect(served.methods.filter((method) => !listed.has(method))).toEqual([]);
});

it('strangers and users without roles get no more than etcd gives them', async () => {
  expect(await unexpectedOutcomes(`http://${served.address}`, 'later')).toEqual([]);
});
