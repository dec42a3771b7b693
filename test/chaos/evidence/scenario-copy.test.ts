import { expect, it } from 'vitest';
import { withoutPasswords, withPasswords } from '../../../src/chaos/evidence/scenario-copy.ts';

it('masks literal credentials of the cluster and of actions, and keeps variables', () => {
  const scenario = (secret: string) => `cluster: { auth: { password: ${secret} } }
actions:
  login:
    headers: { X-Api-Key: ${secret}, Authorization: Bearer $TOKEN }
    body: { user: { name: bob, password: ${secret} } }`;
  expect(withoutPasswords(scenario('s3cret'))).toBe(scenario('"***"'));
});

it.each([
  'run: { env: { STRIPE_KEY: madeup1234 } }',
  'run: { env: { DB_PASS: madeup1234 } }',
  'exec: STRIPE_KEY=madeup1234 ./pay',
  "fault: restart web --env 'PRIVATE_KEY=Bearer madeup1234'",
  "fault: restart web --env=DB_PASS='a$b;madeup1234&c' --env V=2",
  `fault: restart web --env 'CONF={"token":"madeup1234"}'`,
  'exec: curl -fb sid=madeup1234 localhost',
  `exec: curl --cookie 'theme=dark; sid=madeup1234' localhost`,
  `exec: "curl -H 'Cookie: theme=dark; sid=madeup1234' localhost"`,
  'exec: "curl -u sk_test_madeup1234: localhost"',
])('masks and restores the secret of %s', (text) => {
  expect(withoutPasswords(text)).not.toContain('madeup');
  expect(withPasswords(withoutPasswords(text), text)).toMatchObject({ value: expect.stringContaining('madeup1234') });
});

it.each([
  'a: { headers: { Idempotency-Key: order-1 } }',
  'exec: curl -b cookies.txt -b sid=$SID localhost',
  'run: docker run --env KEY=$KEY --env "A=b c" x',
])('masks nothing in %s', (text) => {
  expect(withoutPasswords(text)).toBe(text);
});

it('restores a command of which 0.4.0 has masked only a part', () => {
  expect(withPasswords('exec: curl -u a:*** -b sid=1 x', 'exec: curl -u a:pw -b sid=1 x')).toMatchObject({ ok: true });
});
