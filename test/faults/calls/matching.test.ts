/** Which call a fault hits, with exact control over the chunks of a connection. */
import { describe, expect, it, vi } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { invariant } from '../../../src/base/assert.ts';
import { CallInterceptor, type Wire } from '../../../src/faults/calls/interceptor.ts';
import { CallLedger } from '../../../src/faults/calls/ledger.ts';
import { faultOf } from '../../support/faults/fault-words.ts';

function connection() {
  const ledger = new CallLedger(seededRandom(1), () => 0);
  const passed = { up: '', down: '' };
  const onHit = vi.fn();
  const pass: Wire['pass'] = (direction, bytes) => {
    passed[direction] += bytes.toString('latin1');
  };
  const wire = { pass, block: () => () => {}, reset: () => {}, end: () => {} };
  const interceptor = new CallInterceptor({ caller: 'web', server: 'db' }, wire, { ledger, onHit, onSpent: () => {} });
  const up = (text: string) => interceptor.push('up', Buffer.from(text, 'latin1'));
  const down = (text: string) => interceptor.push('down', Buffer.from(text, 'latin1'));
  function arm(flags: string, labelsOnly?: boolean): void {
    const command = faultOf(`call --link web>db ${flags}`);
    invariant(command.type === 'call', 'the verb is call');
    ledger.add({ ...command, labelsOnly, id: 1, links: [{ from: 'web', to: 'db' }] });
  }
  /** Sends a request in chunks, and a response. Returns whether a fault has hit the turn. */
  function turn(...chunks: readonly string[]): boolean {
    onHit.mockClear();
    for (const chunk of chunks) up(chunk);
    down('ok');
    return onHit.mock.calls.length > 0;
  }
  return { ledger, passed, up, down, arm, turn };
}

const uint32 = (value: number) => String.fromCharCode(0, 0, value >> 8, value & 0xff);
const postgres = (type: string, body: string) => type + uint32(body.length + 4) + body;
const startup = postgres('', '\0\x03\0\0user\0app\0\0');
const mysql = (sequence: number, body: string) => String.fromCharCode(body.length, 0, 0, sequence) + body;
const redis = (command: string) => `*1\r\n$${command.length}\r\n${command}\r\n`;
const amqp = (type: string, payload: string) => `${type}\0\x01${uint32(payload.length)}${payload}\xce`;
const pub = (payload: string) => `PUB orders ${payload.length}\r\n${payload}\r\n`;

describe('a statement that was prepared before the fault was armed', () => {
  it.each(['--match orders', '--label execute --nth 2'])('is hit by %s in PostgreSQL', (filter) => {
    const { turn, arm } = connection();
    turn(startup);
    turn(...postgres('P', 's1\0select 1\0'), ...postgres('P', 's2\0insert into orders values ($1)\0'));
    arm(`${filter} --lose-request`);
    expect(['s1', 's2'].map((name) => turn(postgres('B', `\0${name}\0`)))).toEqual([false, true]);
  });

  it('is hit by --match in MySQL', () => {
    const { up, down, turn, arm } = connection();
    down(mysql(0, '\n8.4.0\0'));
    turn(mysql(1, 'login'));
    up(mysql(0, '\x16update orders set paid = ?'));
    down(mysql(1, '\0\x07\0\0\0\0\0\x01\0\0\0\0'));
    arm('--match orders --lose-response');
    expect(['\x06', '\x07'].map((id) => turn(mysql(0, `\x17${id}\0\0\0\0`)))).toEqual([false, true]);
  });
});

it('--match hits a statement that MariaDB prepares and executes in one turn', () => {
  const { down, turn, arm } = connection();
  down(mysql(0, '\n11.4.0\0'));
  turn(mysql(1, 'login'));
  arm('--match orders --lose-response');
  expect(turn(mysql(0, '\x16delete from orders') + mysql(0, '\x17\xff\xff\xff\xff\0'))).toBe(true);
});

describe('the end of a transaction in a batch', () => {
  it.each([
    ["BEGIN; insert into t values ('it''s'); /* done */ COMMIT;", true],
    ["insert into t values ('; commit'), (E'\\'; commit') -- ; commit", false],
    ['do $body$ begin null; commit; end $body$', false],
  ])('--match commit on %s hits: %s', (batch, isHit) => {
    const { turn, arm } = connection();
    turn(startup);
    arm('--match commit --lose-request');
    expect(turn(postgres('Q', `${batch}\0`))).toBe(isHit);
  });

  it('is found in a later chunk of a Redis pipeline', () => {
    const { turn, arm } = connection();
    arm('--match EXEC --lose-response');
    const start = ['multi', 'incr', 'set'].map(redis).join('');
    expect([turn(start, redis('discard')), turn(start, redis('exec'))]).toEqual([false, true]);
  });

  it.each([
    ['--nth 2', undefined, 'batch plain batch PLAIN'],
    ['--nth 2', undefined, 'batch batch plain PLAIN'],
    ['--times 2', undefined, 'PLAIN batch PLAIN'],
    ['--times all', undefined, 'BATCH PLAIN BATCH'],
    ['--nth 1', true, 'batch PLAIN'],
    ['--nth 2', false, 'batch BATCH'],
  ])('--match commit %s with labelsOnly %s hits the capitals of: %s', (flags, labelsOnly, calls) => {
    const { turn, arm } = connection();
    arm(`--match commit ${flags} --late 1ms`, labelsOnly);
    const isHit = (call: string) => turn(postgres('Q', call === 'batch' ? 'begin; commit\0' : 'commit\0'));
    expect(calls.toLowerCase().replace(/\w+/g, (call) => (isHit(call) ? call.toUpperCase() : call))).toBe(calls);
  });
});

describe('a message without a response', () => {
  it.each([
    ['NATS', 'CONNECT {}\r\n', `${pub(pub('x'))}PONG\r\nHPUB a b 1 2\r\nhx\r\nPUB $JS.ACK.s.c.1 0\r\n\r\n`],
    [
      'AMQP',
      'AMQP\0\0\x09\x01',
      (amqp('\x01', '\0<\0(') + amqp('\x03', '\0<\0(')).repeat(2) + amqp('\x08', '') + amqp('\x01', '\0<\0P'),
    ],
  ])('is a call in %s, wherever the bytes are split', (_, login, messages) => {
    for (let split = 1; split < messages.length; split++) {
      const { up, ledger } = connection();
      up(login);
      ledger.startTrace();
      up(messages.slice(0, split));
      up(messages.slice(split));
      expect(ledger.trace().map(({ label }) => label)).toEqual(['publish', 'publish', 'ack']);
    }
  });

  it.each(['--label publish ', '--label PUB ', '--match PUB ', ''])('is lost within a chunk by %s--nth 2', (filter) => {
    const { up, arm, passed } = connection();
    up(pub('a'));
    arm(`${filter}--nth 2 --lose-request`);
    up(pub('b') + pub('c'));
    expect(passed.up).toBe(pub('a') + pub('b'));
  });

  it('does not shift --nth or --follows among turns', () => {
    const { turn, arm } = connection();
    const flush = () => turn(pub('a'), pub('b'), 'PING\r\n');
    arm('--match PUB --follows PUB --nth 2 --lose-request');
    expect([flush(), flush(), flush()]).toEqual([false, false, true]);
  });

  it('is one call for each trace in an unknown protocol', () => {
    const { up, ledger } = connection();
    up('first');
    for (const text of ['second', 'third']) {
      ledger.startTrace();
      for (const chunk of text) up(chunk);
      expect(ledger.trace()).toMatchObject([{ label: 'message', responseBytes: null }]);
    }
  });
});

it('--status-after passes no byte of the replaced response, wherever the bytes are split', () => {
  const response = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok';
  const responses = response.repeat(2);
  for (let split = 1; split < responses.length; split++) {
    const { up, down, arm, passed } = connection();
    arm('--nth 2 --status-after 502');
    up('GET / HTTP/1.1\r\n\r\n'.repeat(2));
    down(responses.slice(0, split));
    down(responses.slice(split));
    expect(passed.down).toBe(`${response}HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\nConnection: close\r\n\r\n`);
  }
});
