/**
 * The filter that makes a PostgreSQL connection read-only. test/interop/stale-primary compares the filter with a real
 * standby.
 */
import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { StandbyFilter } from '../../../../src/faults/protocols/postgres/standby.ts';
import { standbySql } from '../../../../src/faults/protocols/postgres/standby-sql.ts';
import { inspectedBytesMax } from '../../../../src/faults/protocols/write-reader.ts';
import { sweep } from '../../../support/sweep.ts';
import { cutAt, places } from '../../proxy/chunkings.ts';

function message(type: string, body: string): string {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(4 + body.length);
  return type + length.toString('latin1') + body;
}

const startup = (more = '') => message('', `\0\x03\0\0user\0app\0${more}\0`);
const status = (name: string, value: string) => message('S', `${name}\0${value}\0`);
const ready = message('Z', 'I');
const loginResponse = (readOnly: string, standby: string) =>
  message('R', '\0\0\0\0') +
  status('default_transaction_read_only', readOnly) +
  status('in_hot_standby', standby) +
  ready;
const bytesOf = (text: string) => Buffer.from(text, 'latin1');

function newFilter() {
  const hooks = {
    onReadOnly: vi.fn(),
    onError: vi.fn(),
    onObstacle: vi.fn(),
    onSslRequest: vi.fn(),
    onEncrypted: vi.fn(),
  };
  const filter = new StandbyFilter({ ...hooks, tls: { up: () => null, down() {} } });
  const up = (text: string) => filter.up(bytesOf(text)).toString('latin1');
  return { ...hooks, filter, up, down: (text: string) => filter.down(bytesOf(text)).toString('latin1') };
}

function loggedIn(response = loginResponse('on', 'off')) {
  const connection = newFilter();
  connection.up(startup());
  connection.down(response);
  return connection;
}

const refusedListen = 'SET "clusterctl stale-primary refuses listen" TO 0   ';
const refusalError = message('E', 'SERROR\0C42704\0Munrecognized "clusterctl stale-primary refuses listen"\0\0');
/** Text that would be changed if it were SQL or a message. */
const bait = fc
  .array(
    fc.oneof(
      fc.constantFrom(
        '; begin read write;',
        ' pg_is_in_recovery() ',
        ';listen a',
        "'",
        '"',
        '\\',
        '$$',
        '$A$',
        '--',
        '\n',
        '\xe9',
      ),
      fc.constantFrom(status('in_hot_standby', 'off'), refusalError, message('Q', 'listen a\0')),
      fc.string(),
    ),
  )
  .map((parts) => parts.join(''));
const sqlBait = bait.map((text) => text.replaceAll('\0', ''));
/** A literal, a quoted name or a comment. */
const quoted = fc.oneof(
  sqlBait.map((text) => `'${text.replaceAll("'", "''")}'`),
  sqlBait.map((text) => `E'${text.replace(/['\\]/g, '\\$&')}'`),
  sqlBait.map((text) => `$a$${text.replaceAll('$a', '')} $a$`),
  sqlBait.map((text) => `"x${text.replaceAll('"', '""')}"`),
  sqlBait.map((text) => `/* /* ${text.replace(/[*/]/g, '')} */ pg_is_in_recovery() */`),
  sqlBait.map((text) => `--${text.replace(/[\r\n]/g, '')}\n`),
);
/** Pairs of what is sent and what must arrive. */
const statement = fc.oneof(
  quoted.map((text) => [`select ${text}`, `select ${text}`]),
  quoted.map((text) => [
    `select ${text}, pg_is_in_recovery()`,
    `select ${text},  CAST((SELECT true::boolean AS pg_is_in_recovery FROM pg_is_in_recovery()) AS boolean)`,
  ]),
  fc.constant(['listen a', refusedListen]),
);
const unchanged = (text: string) => [text, text];
/** In a pipeline, SQL with a quote after a backslash stays as it is. */
const pipelined = ([sent = '', arrives = '']: readonly string[]) => [sent, sent.includes("\\'") ? sent : arrives];
const statements = fc.array(statement).map((all) => [0, 1].map((side) => all.map((pair) => pair[side]).join(';')));
const request = fc.oneof(
  statements.map((pair) => pipelined(pair).map((sql) => message('Q', `${sql}\0`))),
  statement.map((pair) => pipelined(pair).map((sql) => message('P', `listen a\0${sql}\0\0\0`))),
  fc.tuple(fc.constantFrom(...'BdEpSF'), bait).map(([type, body]) => unchanged(message(type, body))),
);
const response = fc.oneof(
  fc.tuple(fc.constantFrom(...'DdTNACZ'), bait).map(([type, body]) => unchanged(message(type, body))),
  sqlBait.map((text) => unchanged(message('E', `SERROR\0C23505\0M${text}\0\0`))),
  sqlBait.map((text) => unchanged(status('application_name', text))),
  fc.constant([refusalError, message('E', 'SERROR\0VERROR\0C25006\0Mcannot execute LISTEN during recovery\0\0')]),
);

it('changes only what it must, however the traffic is split and pipelined', async () => {
  await fc.assert(
    fc.property(fc.array(request), fc.array(response), places, places, (requests, responses, upCuts, downCuts) => {
      const { filter, onReadOnly, onObstacle } = newFilter();
      const up = [[startup(), startup('default_transaction_read_only\0on\0')], ...requests];
      const down = [[loginResponse('on', 'off'), loginResponse('off', 'on')], ...responses];
      for (const [direction, pairs, cuts] of [
        ['up', up, upCuts],
        ['down', down, downCuts],
      ] as const) {
        const chunks = cutAt(bytesOf(pairs.map(([sent]) => sent).join('')), cuts);
        const passed = Buffer.concat(chunks.map((chunk) => filter[direction](chunk)));
        expect(passed.toString('latin1')).toBe(pairs.map(([, arrived]) => arrived).join(''));
      }
      expect(onReadOnly).toHaveBeenCalledOnce();
      expect(onObstacle).not.toHaveBeenCalled();
    }),
    { numRuns: sweep(2_000) },
  );
});

it('changes no literal, quoted name or comment', async () => {
  await fc.assert(
    fc.property(statements, ([sent = '', arrives]) => void expect(standbySql(sent)).toBe(arrives)),
    { numRuns: sweep(2_000) },
  );
});

it('keeps the literals and comments of a statement that it refuses', () => {
  expect(standbySql("notify /* why */ jobs, 'order 1' -- end")).toMatch(/^SET .* \/\* why \*\/ +,'order 1' -- end$/);
});

it.each([
  'select app.pg_is_in_recovery()',
  'select pg_is_in_recovery from roles',
  'create view v as select pg_is_in_recovery()',
  'select read write from t',
  "select E'a'\v\n\v'\\'; listen to me'",
  "select current_setting('in_hot_standby' || name)",
  "select current_setting('in_hot_standby' || f(1))",
])('leaves %s as it is', (sql) => {
  expect(standbySql(sql)).toBe(sql);
});

const query = (sql: string) => message('Q', `${sql}\0`);
const ambiguous = query("select 'it\\'s late; listen to me'");

it.each([
  ['a Query', query('select change_settings()')],
  ['an Execute', message('E', '\0\0\0\0\0')],
  ['an Execute and a Sync', message('E', '\0\0\0\0\0') + message('S', '')],
])('changes no SQL with an escaped quote while %s may still change what the backslash means', (_, pending) => {
  const { up } = loggedIn();
  up(pending);
  expect(up(ambiguous)).toBe(ambiguous);
  expect(up(query("notify jobs, 'a\\b'"))).toContain('refuses notify');
});

it('changes SQL with an escaped quote once every earlier request has its response', () => {
  const { up, down } = loggedIn();
  up(query('select 1') + message('E', '\0\0\0\0\0') + message('S', ''));
  down(ready + ready);
  expect(up(query("select '\\'; listen a"))).toContain('refuses listen');
});

it('withholds a query up to its limit, and passes a longer query and large values at once', () => {
  const queryOf = (bytes: number) => message('Q', `${'listen a'.padEnd(bytes - 6)}\0`);
  expect(loggedIn().up(queryOf(inspectedBytesMax).slice(0, -1))).toBe('');
  expect(loggedIn().up(queryOf(inspectedBytesMax + 1).slice(0, 100))).toHaveLength(100);
  expect(loggedIn().up(message('B', 'x'.repeat(1_000)).slice(0, 100))).toHaveLength(100);
  expect(loggedIn().down(message('D', 'x'.repeat(1_000)).slice(0, 100))).toHaveLength(100);
  expect(loggedIn().down(message('E', 'x'.repeat(64 * 1024)).slice(0, 100))).toHaveLength(100);
});

it('passes a CancelRequest, and everything after TLS has begun', () => {
  const cancel = message('', '\x04\xd2\x16\x2e12345678');
  expect(newFilter().up(cancel)).toBe(cancel);

  const { up, down, onEncrypted } = newFilter();
  const sslRequest = message('', '\x04\xd2\x16\x2f');
  expect([up(sslRequest), down('S'), up('\x16\x03'), down('E')]).toEqual([sslRequest, 'S', '\x16\x03', 'E']);
  expect(onEncrypted).toHaveBeenCalledOnce();
});

it.each([
  ['drops the parameter', status('server_version', '16.2') + ready],
  ['has another value for the parameter', loginResponse('off', 'off')],
])('behind a pooler that %s, reports that and changes no statement', (_, response) => {
  const { up, onReadOnly, onObstacle } = loggedIn(response);
  const request = query('set session characteristics as transaction read write');
  expect(up(request)).toBe(request);
  expect(onReadOnly).not.toHaveBeenCalled();
  expect(onObstacle).toHaveBeenCalledWith('parameter-not-taken');
});

it('reports a pooler that refuses the parameter', () => {
  const error = message('E', 'SFATAL\0C08P01\0Munsupported startup parameter: default_transaction_read_only\0\0');
  expect(loggedIn(error).onObstacle).toHaveBeenCalledWith('parameter-not-taken');
});

it('trusts a server before version 14, which does not report the parameter', () => {
  expect(loggedIn(status('server_version', '13.9') + ready).onReadOnly).toHaveBeenCalledOnce();
});
