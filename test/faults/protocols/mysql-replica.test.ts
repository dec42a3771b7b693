/** test/interop/stale-primary/mysql.test.ts compares the responses with those of real servers. */
import { expect, it, vi } from 'vitest';
import { ReplicaFilter } from '../../../src/faults/protocols/mysql/replica.ts';
import { hasReadOnlyWords, replicaSql } from '../../../src/faults/protocols/mysql/replica-sql.ts';
import { mysql } from '../calls/conversations.ts';

const ok = (sequence: number) => mysql(sequence, '\0\0\0\x02\0\0\0');
const query = (sql: string) => mysql(0, `\x03${sql}`);
const hidden = query('SET SESSION TRANSACTION READ ONLY');

/** Passes each byte on its own. */
function loggedIn() {
  const sent: string[] = [];
  const listener = {
    onReadOnly: vi.fn(),
    onError: vi.fn(),
    onObstacle: vi.fn(),
    onTlsRequired: vi.fn(),
    onEncrypted: vi.fn(),
  };
  const filter = new ReplicaFilter({
    ...listener,
    declinesTls: true,
    send: (bytes) => sent.push(bytes.toString('latin1')),
  });
  const pass = (direction: 'up' | 'down') => (text: string) =>
    [...text].map((byte) => filter[direction](Buffer.from(byte, 'latin1')).toString('latin1')).join('');
  const [up, down] = [pass('up'), pass('down')];
  down(mysql(0, `\n8.4.0\0${'\xff'.repeat(30)}`));
  up(mysql(1, '\0\x02\0\0app'));
  down(ok(2));
  return { ...listener, up, down, sent };
}

it('hides its statement among the responses of a pipeline with a reset', () => {
  const { up, down, sent, onReadOnly } = loggedIn();
  const reset = mysql(0, '\x1f');
  expect([sent, up(reset + query('delete from t'))]).toEqual([[hidden], reset + hidden + query('delete from t')]);
  const response = down(ok(1) + ok(1) + ok(1) + mysql(1, '\xff\0\x07#25006no'));
  expect(response).toBe(
    ok(1) +
      mysql(
        1,
        '\xff\x0a\x05#HY000The MySQL server is running with the --read-only option so it cannot execute this statement',
      ),
  );
  expect(onReadOnly).toHaveBeenCalledOnce();
});

it('does not count a session whose server has refused that statement', () => {
  const { down, onReadOnly, onObstacle } = loggedIn();
  expect(down(mysql(1, '\xff\x1c\x07#HY000expired'))).toBe('');
  expect([onReadOnly.mock.calls, onObstacle.mock.calls]).toEqual([[], [['statement-refused']]]);
});

it.for([
  "select 'a\\', @@read_only, '",
  "select '\x95\\', @@read_only",
  'set global transaction read write',
  'set @@global.read_only = 1',
  'set @tx_read_only = 0',
  'set transaction_read_only = ?',
])('leaves %j alone', (sql) => {
  expect(replicaSql(sql)).toBe(sql);
});

it.for([
  ['5.5.5-10.11.14-MariaDB-0+deb12u2', '(1 + 0)'],
  ['12.1.2-MariaDB-ubu2404', "('ON')"],
  ['12.0.0', '(1 + 0)'],
])('a replica of version %s has read_only %s', ([version = '', value]) => {
  expect(replicaSql('select @@read_only, @@tx_read_only', hasReadOnlyWords(version))).toBe(
    `select  ${value} AS \`@@read_only\` ,  (0 + 0) AS \`@@tx_read_only\` `,
  );
});
