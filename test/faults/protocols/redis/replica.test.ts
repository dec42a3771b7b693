/**
 * The filter that makes a Redis connection read-only. test/interop/stale-primary compares the filter with a real
 * replica.
 */
import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { replicaFilter } from '../../../../src/faults/protocols/redis/replica.ts';
import { lineBytesMax } from '../../../../src/faults/protocols/redis/replica-responses.ts';
import { bulkString } from '../../../../src/faults/protocols/redis/resp.ts';
import { inspectedBytesMax } from '../../../../src/faults/protocols/write-reader.ts';
import { sweep } from '../../../support/sweep.ts';
import { cutAt, places } from '../../proxy/chunkings.ts';

/** One request with its response, as the caller and the server see them. */
interface Exchange {
  readonly sent: string;
  readonly arrives: string;
  readonly responded: string;
  readonly returns: string;
}

const array = (items: readonly string[]) => `*${items.length}\r\n${items.join('')}`;
const command = (...words: readonly string[]) => array(words.map(bulkString));
const marker = (name: string) => `clusterctl-stale-primary-${name}`;
const unknown = (name: string) => `-ERR unknown command '${marker(name)}', with args beginning with: \r\n`;
const readOnly = "-READONLY You can't write against a read only replica.";
const primaryRole = array([bulkString('master'), ':7\r\n', array([command('::1', '6380', '7')])]);
const replicaRole = array([
  bulkString('slave'),
  bulkString('127.0.0.1'),
  ':6379\r\n',
  bulkString('connected'),
  ':7\r\n',
]);
const hello = (role: string) => `%3\r\n${['server', 'redis', 'role', role, 'modules'].map(bulkString).join('')}*0\r\n`;
const info = '# Replication\r\nrole:master\r\n';
const bytesOf = (text: string) => Buffer.from(text, 'latin1');

function newFilter() {
  const listener = { onReadOnly: vi.fn(), onError: vi.fn(), onObstacle: vi.fn() };
  const filter = replicaFilter(listener, { host: '127.0.0.1', port: 6379 });
  const up = (text: string) => filter.up(bytesOf(text)).toString('latin1');
  return { ...listener, filter, up, down: (text: string) => filter.down(bytesOf(text)).toString('latin1') };
}

/** A value that would be changed if it were a request or a response. */
const bait = fc
  .array(
    fc.oneof(
      fc.constantFrom(command('set', 'a', '1'), unknown('write'), unknown('info'), primaryRole, info, '\r\n', '\xff'),
      fc.string(),
    ),
  )
  .map((parts) => parts.join(''));
const { value } = fc.letrec<{ value: string }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    bait.map(bulkString),
    fc.constantFrom(
      primaryRole,
      hello('master'),
      bulkString(info),
      '$-1\r\n',
      '*-1\r\n',
      '_\r\n',
      ':1\r\n',
      '-ERR no\r\n',
    ),
    fc.constant(`+${'x'.repeat(lineBytesMax)}${unknown('info')}`),
    fc.array(tie('value'), { maxLength: 3 }).map(array),
    tie('value').map((item) => `|1\r\n+ttl\r\n:1\r\n${item}`),
  ),
}));
const push = fc.oneof(
  fc.constant(''),
  bait.map((text) => `>2\r\n+message\r\n${bulkString(text)}`),
);

const read = fc.tuple(fc.array(bait, { maxLength: 4 }), value).map(([args, responded]): Exchange => {
  const sent = command('MGET', ...args);
  return { sent, arrives: sent, responded, returns: responded };
});
const write = fc.array(bait, { maxLength: 4 }).map(
  (args): Exchange => ({
    sent: command('SeT', ...args),
    arrives: command(marker('write'), ...args),
    responded: unknown('write'),
    returns: `${readOnly}\r\n`,
  }),
);
const script = bait.map(
  (code): Exchange => ({
    sent: command('EVAL', code, '0'),
    arrives: command('eval_ro', code, '0'),
    responded: '-ERR Write commands are not allowed from read-only scripts. script: 1f\r\n',
    returns: `${readOnly} script: 1f\r\n`,
  }),
);
const inlineWrite = fc.nat(400).map(
  (length): Exchange => ({
    sent: `del ${'k'.repeat(length)} set\r\n`,
    arrives: `${marker('write')} ${'k'.repeat(length)} set\r\n`,
    responded: unknown('write'),
    returns: `${readOnly}\r\n`,
  }),
);
const question = fc.constantFrom(
  { name: 'role', sent: command('role'), arrives: command('role'), responded: primaryRole, returns: replicaRole },
  {
    name: 'hello',
    sent: command('HELLO', '3'),
    arrives: command('HELLO', '3'),
    responded: hello('master'),
    returns: hello('replica'),
  },
);
const markedQuestion = fc.tuple(question, push).map(
  ([{ name, sent, responded, returns }, pushed]): Exchange => ({
    sent,
    arrives: command(marker(name)) + sent,
    responded: unknown(name) + pushed + responded,
    returns: pushed + returns,
  }),
);

/** `id` counts the transactions of the connection. */
function transactionOf(queued: readonly Exchange[], id: number): Exchange {
  const sideOf = (side: keyof Exchange) => queued.map((exchange) => exchange[side]);
  const requests = (side: keyof Exchange) => command('multi') + sideOf(side).join('') + command('exec');
  const responses = (side: keyof Exchange) => `+OK\r\n${'+QUEUED\r\n'.repeat(queued.length)}${array(sideOf(side))}`;
  return {
    sent: requests('sent'),
    arrives: command(marker(String(id))) + requests('arrives'),
    responded: unknown(String(id)) + responses('responded'),
    returns: responses('returns'),
  };
}

/** Needs no marker, because the first response is its answer. */
const openingHello: Exchange = {
  sent: command('hello', '3'),
  arrives: command('hello', '3'),
  responded: hello('master'),
  returns: hello('replica'),
};

const exchanges = fc
  .array(
    fc.oneof(
      read,
      write,
      script,
      inlineWrite,
      markedQuestion,
      fc.array(fc.oneof(read, script, question), { maxLength: 5 }),
    ),
  )
  .map((drawn) => {
    let transactions = 0;
    return [openingHello, ...drawn.map((one) => (Array.isArray(one) ? transactionOf(one, ++transactions) : one))];
  });

it('changes only what it must, however the traffic is split and pipelined', async () => {
  await fc.assert(
    fc.property(exchanges, push, places, places, (all, pushed, upCuts, downCuts) => {
      const { filter, onObstacle } = newFilter();
      const textOf = (side: keyof Exchange, between = '') => all.map((exchange) => exchange[side]).join(between);
      const up = cutAt(bytesOf(textOf('sent')), upCuts).map((chunk) => filter.up(chunk));
      expect(Buffer.concat(up).toString('latin1')).toBe(textOf('arrives'));
      const down = cutAt(bytesOf(textOf('responded', pushed)), downCuts).map((chunk) => filter.down(chunk));
      expect(Buffer.concat(down).toString('latin1')).toBe(textOf('returns', pushed));
      expect(onObstacle).not.toHaveBeenCalled();
    }),
    { numRuns: sweep(2_000) },
  );
});

it('passes large values at once', () => {
  const { up, down } = newFilter();
  expect(up(command('set', 'a', 'x'.repeat(1_000)).slice(0, 100))).toMatch(/write\r\n\$1\r\na\r\n\$1000\r\nx+$/);
  expect(down(bulkString('x'.repeat(1_000)).slice(0, 100))).toHaveLength(100);
});

it('withholds an answer about the role up to its limit', () => {
  const answerOf = (bytes: number) => bulkString(info.padEnd(bytes - '$1234567\r\n\r\n'.length));
  expect(newFilter().down(unknown('info') + answerOf(inspectedBytesMax))).toContain('role:slave');
  expect(newFilter().down(unknown('info') + answerOf(inspectedBytesMax + 1).slice(0, 100))).toHaveLength(100);
  const large = array([bulkString('master'), answerOf(inspectedBytesMax)]);
  expect(newFilter().down(unknown('role') + large)).toBe(large);
});

it('takes no later array for the result of a transaction that has failed', () => {
  const { up, down } = newFilter();
  up(command('multi') + command('role') + command('exec') + command('lrange', 'a', '0', '1'));
  const responses = `+OK\r\n+QUEUED\r\n-EXECABORT discarded\r\n${array([primaryRole])}`;
  expect(down(unknown('1') + responses)).toBe(responses);
});

it('drops the NOAUTH of a marker before the login and after a RESET, and no other NOAUTH', () => {
  const { up, down } = newFilter();
  const noAuth = '-NOAUTH Authentication required.\r\n';
  const login = command('get', 'a') + command('role') + command('hello', '3', 'auth', 'default', 'secret');
  up(login + command('subscribe', 'a', 'b') + command('reset') + login + command('ping') + command('role'));
  const [responded, returns] = [noAuth.repeat(4) + hello('master'), noAuth.repeat(2) + hello('replica')];
  const between = '>1\r\n+a\r\n>1\r\n+b\r\n+RESET\r\n';
  expect(down(responded + between + responded)).toBe(returns + between + returns);
  expect(down(noAuth.repeat(2))).toBe(noAuth.repeat(2));
});

it('refuses scripts on a server before version 7, which cannot run scripts read-only', () => {
  expect(newFilter().down('-ERR unknown command `eval_ro`, with args beginning with: `a`, \r\n')).toBe(
    `${readOnly}\r\n`,
  );
});

it('reports the first response, an error without its arguments, and responses that it cannot read', () => {
  const { down, onReadOnly, onError, onObstacle } = newFilter();
  down(`+OK\r\n${unknown('write').replace('with: ', "with: 'secret'")}`);
  expect(onReadOnly).toHaveBeenCalledOnce();
  expect(onError.mock.calls).toEqual([[readOnly.slice(1)]]);
  expect(down('$EOF:1f\r\nREDIS')).toBe('$EOF:1f\r\nREDIS');
  expect(onObstacle).toHaveBeenCalledWith('unreadable');
});
