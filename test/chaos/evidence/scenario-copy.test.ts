import { expect, it } from 'vitest';
import { withoutPasswords } from '../../../src/chaos/evidence/scenario-copy.ts';

it('masks literal credentials of the cluster and of actions, and keeps variables', () => {
  const scenario = (secret: string) => `cluster: { auth: { password: ${secret} } }
actions:
  login:
    headers: { X-Api-Key: ${secret}, Authorization: Bearer $TOKEN }
    body: { user: { name: bob, password: ${secret} } }`;
  expect(withoutPasswords(scenario('s3cret'))).toBe(scenario('"***"'));
});
