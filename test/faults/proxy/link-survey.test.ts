/** What the relay learns about a link from its connections. */
import { expect, it } from 'vitest';
import type { Direction } from '../../../src/faults/model/link-backend.ts';
import { writeDetectorFor } from '../../../src/faults/protocols/first-write.ts';
import { LinkSurvey, type WriteDetectors } from '../../../src/faults/proxy/link-survey.ts';
import { cutAt } from './chunkings.ts';

type Turn = readonly [Direction, string];

const up = (text: string): Turn => ['up', text];
const startup = up('\0\0\0\x12\0\x03\0\0user\0app\0\0');
const sslRequest = up('\0\0\0\x08\x04\xd2\x16\x2f');
const clientHello = up('\x16\x03\x01\0\x05hello');
const greeting: Turn = ['down', '\x08\0\0\0\n8.4.0\0\0'];
const query = (sql: string) => up(`Q\0\0\0${String.fromCharCode(sql.length + 5)}${sql}\0`);
const mysqlPacket = (sequence: string, body: string) => up(`${String.fromCharCode(body.length)}\0\0${sequence}${body}`);
const mysqlLogin = [greeting, mysqlPacket('\x01', 'x'.repeat(40))];
const redis = (...words: string[]) =>
  up(`*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`);

/** Returns whether the survey wants more chunks. */
function converse(
  survey: LinkSurvey,
  turns: readonly Turn[],
  places: [] | 'everywhere',
  detectors: WriteDetectors | null,
) {
  const read = survey.connect(detectors, () => {});
  return turns.every(([direction, text]) =>
    cutAt(Buffer.from(text, 'latin1'), places).every((chunk) => read(direction, chunk)),
  );
}

it.each<[string, readonly Turn[], object]>([
  ['PostgreSQL', [startup, query("select 'insert into t', update from t")], { protocol: 'postgres' }],
  ['a migration', [startup, query('create table t (n int)')], { protocol: 'postgres' }],
  ['an insert', [startup, query('begin; insert into t values (1)')], { protocol: 'postgres', hasWritten: true }],
  [
    'a nested write',
    [startup, query('with d as (delete from t) select 1')],
    { protocol: 'postgres', hasWritten: true },
  ],
  ['a stored function', [startup, query('select add_job(1)')], { protocol: 'postgres', hasWritten: true }],
  [
    'declined TLS',
    [sslRequest, ['down', 'N'], startup, query('update t set n = 1')],
    { protocol: 'postgres', hasWritten: true },
  ],
  ['accepted TLS', [sslRequest, ['down', 'S'], clientHello], { protocol: 'postgres', isEncrypted: true }],
  ['Redis', [redis('GET', 'set'), redis('SUBSCRIBE', 'a')], { protocol: 'redis' }],
  ['a write to Redis', [redis('PING'), redis('INCR', 'a')], { protocol: 'redis', hasWritten: true }],
  ['a script', [redis('EVALSHA', '1f', '0')], { protocol: 'redis', hasWritten: true }],
  ['MySQL', [...mysqlLogin, mysqlPacket('\0', '\x03select 1')], { protocol: 'mysql' }],
  [
    'a write to MySQL',
    [...mysqlLogin, mysqlPacket('\0', '\x03\0\x01delete from t')],
    { protocol: 'mysql', hasWritten: true },
  ],
  ['MySQL with TLS', [greeting, mysqlPacket('\x01', 'x'.repeat(32))], { protocol: 'mysql', isEncrypted: true }],
  ['TLS', [clientHello], { protocol: 'encrypted' }],
  ['HTTP', [up('DELETE / HTTP/1.1\r\n\r\n')], { protocol: 'other' }],
  ['memcached', [up('set a 0 0 1\r\n1\r\n')], { protocol: 'other' }],
  ['Kafka', [up('\0\0\0\x12\0\x03\0\0\0\0\0\x01')], { protocol: 'other' }],
  ['SMTP', [['down', '220 ready\r\n']], { protocol: 'other' }],
  ['a connection without bytes', [], {}],
])('recognizes %s, wherever the chunks end', (_, turns, facts) => {
  for (const places of [[] as [], 'everywhere' as const]) {
    const survey = new LinkSurvey(() => {});
    converse(survey, turns, places, writeDetectorFor);
    expect(survey.facts).toEqual(facts);
  }
});

it('reads only the opening unless it watches for writes, and nothing more after the first write of the steps', () => {
  const survey = new LinkSurvey(() => {});
  let areStepsRunning = false;
  const send = (...words: string[]) => {
    const read = survey.connect(
      writeDetectorFor,
      () => {},
      () => areStepsRunning,
    );
    return read('up', Buffer.from(redis(...words)[1], 'latin1'));
  };
  expect(converse(survey, [redis('INCR', 'a')], [], null)).toBe(false);
  expect([send('INCR', 'a'), survey.facts]).toEqual([true, { protocol: 'redis', hasWritten: true }]);
  areStepsRunning = true;
  expect([send('GET', 'a'), survey.facts.inSteps]).toEqual([true, 'requests']);
  send('INCR', 'a');
  expect([send('GET', 'a'), survey.facts.inSteps]).toEqual([false, 'writes']);
});

it('notices a client of Sentinel', () => {
  const survey = new LinkSurvey(() => {});
  converse(survey, [redis('SENTINEL', 'MASTERS')], [], writeDetectorFor);
  expect(survey.facts).toEqual({ protocol: 'redis', findsPrimary: true });
});

it('reports the database protocol of a server that also speaks HTTP', () => {
  const survey = new LinkSurvey(() => {});
  for (const turn of [up('GET /'), startup, up('GET /')]) converse(survey, [turn], [], null);
  expect(survey.facts).toEqual({ protocol: 'postgres' });
});
