import { expect, it, vi } from 'vitest';
import { requiresTls } from '../../../../src/faults/protocols/postgres/optional-tls.ts';
import { postgres, postgresLogin, query } from '../../calls/conversations.ts';
import { recorded } from '../../calls/recorded.ts';

async function askForTls(relay: ReturnType<typeof recorded>, serverAddress?: string) {
  const passed = Promise.withResolvers<void>();
  const pass = vi.fn((_direction: string) => passed.resolve());
  const connection = relay.connect({ pass }, serverAddress);
  connection.up(postgres('', '\x04\xd2\x16\x2f'));
  await passed.promise;
  return { ...connection, isDeclined: pass.mock.lastCall?.[0] === 'down' };
}

it('optional TLS is declined for a server on loopback, and the calls say so', async () => {
  const relay = recorded();
  const { play, interceptor } = await askForTls(relay);
  play([postgresLogin, query('delete from a', 'DELETE 1')]);
  interceptor.callerClosed();
  expect(relay.ledger.trace().at(-1)).toMatchObject({ isTlsDeclined: true, committed: [{ target: 'a' }] });
  expect((await askForTls(relay, '::1')).isDeclined).toBe(true);
});

it('optional TLS is kept for a server on another host', async () => {
  const relay = recorded();
  const { isDeclined, down } = await askForTls(relay, '192.0.2.1');
  down('S');
  expect([isDeclined, relay.unchecked()]).toEqual([false, ['PostgreSQL with TLS']]);
});

it.each(['caller', 'server'])('TLS is kept on later connections when the %s requires it', async (requiredBy) => {
  const relay = recorded();
  const { play, interceptor } = await askForTls(relay);
  if (requiredBy === 'server') play([[postgresLogin[0], postgres('E', 'C28000\0Mno pg_hba.conf entry\0\0')]]);
  interceptor.callerClosed();
  expect((await askForTls(relay)).isDeclined).toBe(false);
  expect(relay.recording.tls.fallbacks).toEqual([{ caller: 'web', server: 'db', requiredBy }]);
});

it.each([
  [{ PGSSLMODE: 'verify-full' }, '', true],
  [{ DATABASE_URL: 'postgres://localhost/a?ssl=true' }, '', true],
  [{}, 'psql "sslmode=require"', true],
  [{ DATABASE_URL: 'postgres://localhost/a?sslmode=prefer' }, '', false],
])('a process with %j and the command %j requires TLS: %s', (env, command, expected) => {
  expect(requiresTls(env, command)).toBe(expected);
});
