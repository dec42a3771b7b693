/** What the record takes from the server's response and from the headers, and not from the statement alone. */
import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { amountOf, statementOf, writesIn } from '../../../src/chaos/atomic/writes.ts';
import { http, mysql, mysqlLogin, postgres, postgresLogin, query, redis, uint32 } from './conversations.ts';
import { recorded, type Turn } from './recorded.ts';

function recordOf(turns: readonly Turn[]) {
  const relay = recorded();
  relay.connect().play(turns);
  return { ...relay, all: writesIn(relay.ledger.trace()) };
}

describe('a statement that the server has refused', () => {
  const nested = 'with made as (insert into a select 1 returning id) select * from made';
  const what = 'a write to a in a with clause';
  const extended = [
    postgres('P', `\0${nested}\0\0\0`),
    postgres('B', '\0\0\0\0\0\0\0\0'),
    postgres('E', `\0${uint32(0)}`),
  ];
  const error = mysql(1, '\xff\x26\x04#23000');

  it.each<[string, Turn[], string[]]>([
    ['a query', [postgresLogin, query(nested, 'error')], []],
    ['an Execute', [postgresLogin, [extended.join('') + postgres('S'), query('', 'error')[1]]], []],
    ['a query that a later error undoes', [postgresLogin, query(`${nested}; select 1 / 0`, 'SELECT 1, error')], []],
    [
      'a query after a commit',
      [postgresLogin, query(`${nested}; commit; ${nested}`, 'SELECT 1, COMMIT, error')],
      [what],
    ],
    ['a query without a response', [postgresLogin, [postgres('Q', `${nested}\0`), '']], [what]],
    ['a procedure', [postgresLogin, query('call pay()', 'error')], ['the procedure pay']],
    ['a join in MySQL', [...mysqlLogin(), [mysql(0, '\x03update a, b set b.n = 1'), error]], []],
    ['a procedure in MySQL', [...mysqlLogin(), [mysql(0, '\x03call pay()'), error]], ['the procedure pay']],
  ])('is opaque only if it may have committed: %s', (_, turns, opaque) => {
    expect(recordOf(turns).all.map(({ target }) => target)).toEqual(opaque);
  });
});

it('a Lua script is the same whether its text or its SHA-1 is sent', () => {
  const commands = ['EVAL return 0', `EVALSHA ${createHash('sha1').update('return').digest('hex')} 0`, 'EVAL other 0'];
  const [text, sha, other] = recordOf(commands.map((command) => [redis(command), ':1\r\n'])).all.map(statementOf);
  expect([sha === text, other === text]).toEqual([true, false]);
});

describe('two equal upserts in MySQL', () => {
  const upsert = mysql(0, '\x03insert into a (n) values (1) on duplicate key update n = 1');
  const large = (last: string) => `\xfe\x01\0\0\0\0\0\0${last}`;
  const result = (rows: number, id: string) => mysql(1, `\0${String.fromCharCode(rows)}${id}\0\0\0\0`);

  it.each<[string, boolean, string, string, number, string | undefined]>([
    ['two new ids', true, result(1, '\x01'), result(1, '\x02'), 2, undefined],
    ['ids that differ only beyond 2^53', true, result(1, large('\x01')), result(1, large('\x02')), 2, undefined],
    ['one id twice', true, result(1, '\x01'), result(1, '\x01'), 1, undefined],
    ['an id, and then none', true, result(1, '\x01'), result(1, '\0'), 1, 'insertion'],
    ['an insert and an update', true, result(1, '\x01'), result(2, '\x01'), 1, undefined],
    ['no ids, where an equal row counts as affected', true, result(1, '\0'), result(1, '\0'), 2, 'insertion'],
    ['no ids, and an affected row each', false, result(1, '\0'), result(1, '\0'), 2, undefined],
    ['no ids, and one affected row', false, result(1, '\0'), result(0, '\0'), 1, undefined],
  ])('count as the server says: %s', (_, countsFoundRows, first, second, amount, ambiguity) => {
    const login = mysqlLogin(countsFoundRows ? '\x02\x02\0\0' : undefined);
    const { all } = recordOf([...login, [upsert, first], [upsert, second]]);
    expect([amountOf(all, all[0]?.kind ?? ''), all[1]?.ambiguity]).toEqual([amount, ambiguity]);
  });
});

it.each([
  ['X-Amz-Target: DynamoDB_20120810.GetItem', 'POST / GetItem', 'operation'],
  ['SOAPAction: "http://example.org/shop#Charge"', 'POST / Charge', 'operation'],
  ['SOAPAction: ""', 'POST /', undefined],
])('a request with %s is named %s', (field, target, ambiguity) => {
  const [write] = recordOf([http('POST /', 200, { field })]).all;
  expect([write?.target, write?.ambiguity]).toEqual([target, ambiguity]);
});

it("MongoDB is named, and its driver's handshake and reads are not writes", () => {
  const little = (value: number) => [...uint32(value)].reverse().join('');
  const message = (opCode: number, body: string): Turn => [
    little(16 + body.length) + little(1) + little(0) + little(opCode) + body,
    'response',
  ];
  const command = (name: string, rest = '') =>
    message(2013, `${little(0)}\0${little(99)}\x02${name}\0${little(2)}a\0${rest}`);
  const handshake = message(2004, `${little(0)}admin.$cmd\0${little(0)}${little(1)}${little(99)}\x10ismaster\0`);
  const others = [command('saslStart'), command('aggregate', '$match\0'), command('endSessions')];
  const { all, unchecked } = recordOf([handshake, ...others, command('insert'), command('aggregate', '$out\0')]);
  expect(new Set(unchecked())).toEqual(new Set(['MongoDB']));
  expect(all.map(({ origin }) => origin?.label)).toEqual(['insert a', 'aggregate a']);
});
