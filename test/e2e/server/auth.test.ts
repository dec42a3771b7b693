/** Passwords, hashes and tokens stay out of everything that a member writes or shows. */
import { expect, it } from 'vitest';
import { TestClient } from '../../support/clients/client.ts';
import { FaultRun } from '../../support/faults/fault-run.ts';
import { until } from '../../support/until.ts';

it('no secret gets into log lines, metrics, debug pages or errors', async () => {
  await using run = await FaultRun.start({ members: 1, flags: { 'log-level': 'debug', 'bcrypt-cost': 4 } });
  const [url = ''] = run.clientUrls;
  const log = () => run.log('etcd1');
  const client = new TestClient(url);
  const errors: string[] = [];
  let token = '';
  const call = async (method: string, request: object) => {
    const outcome = await client.call(`etcdserverpb.${method}`, request, { metadata: { token } });
    if (!outcome.ok) errors.push(outcome.message);
    return outcome.ok ? outcome.answer : {};
  };
  for (const name of ['root', 'ann']) await call('Auth/UserAdd', { name, password: 'hidden' });
  await call('Auth/UserGrantRole', { user: 'root', role: 'root' });
  await call('Auth/AuthEnable', {});
  await call('Auth/Authenticate', { name: 'ann', password: 'hidden typo' });
  token = String((await call('Auth/Authenticate', { name: 'root', password: 'hidden' }))['token']);
  await call('Auth/UserChangePassword', { name: 'ann', password: 'hidden, too' });
  await call('Auth/UserChangePassword', { name: 'ann', password: 'hidden'.repeat(20) });
  const valid = token;
  token = 'hiddentoken.7';
  await call('KV/Range', { key: Buffer.from('a') });
  client.close();
  await until(() => log().includes('token-fingerprint'));
  const pages = await Promise.all(
    ['/metrics', '/debug/vars', '/health'].map(async (path) => (await fetch(`${url}${path}`)).text()),
  );
  expect(errors).toEqual([
    'etcdserver: authentication failed, invalid user ID or password',
    'bcrypt: password length exceeds 72 bytes',
    'etcdserver: invalid auth token',
  ]);
  const shown = [log(), ...pages, ...errors].join('\n');
  for (const secret of ['hidden', '$2a$', valid.replace(/\..*/, '')]) expect(shown).not.toContain(secret);
});
