/** Builds the messages of each protocol, and has a conversation in each with its expected writes. */
import type { Turn } from './recorded.ts';

export const uint32 = (value: number) => String.fromCharCode(...[24, 16, 8, 0].map((bits) => (value >> bits) & 0xff));
export const postgres = (type: string, body = '') => type + uint32(body.length + 4) + body;
export const postgresLogin: Turn = [
  postgres('', '\0\x03\0\0user\0app\0\0'),
  postgres('R', uint32(0)) + postgres('Z', 'I'),
];
const results = (tags: string, status: string) =>
  tags
    .split(', ')
    .map((tag) => (tag === 'error' ? postgres('E', 'C23505\0\0') : postgres('C', `${tag}\0`)))
    .join('') + postgres('Z', status);
export const query = (sql: string, tags: string, status = 'I'): Turn => [
  postgres('Q', `${sql}\0`),
  results(tags, status),
];
const execute = (value: string, rowsMax = 0) =>
  postgres('B', `\0s\0\0\0\0\x01${uint32(value.length)}${value}\0\0`) + postgres('E', `\0${uint32(rowsMax)}`);

export const mysql = (sequence: number, body: string) =>
  String.fromCharCode(body.length & 0xff, body.length >> 8, 0, sequence) + body;
export const ok = (rows: number, status: number, info = '') =>
  mysql(1, String.fromCharCode(0, rows, 0, status, 0, 0, 0) + info);
export const eof = mysql(3, '\xfe\0\0\0\0');
export const mysqlLogin = (capabilities = '\0\x02\0\0'): Turn[] => [
  ['', mysql(0, `\n8.4.0\0${'\xff'.repeat(30)}`)],
  [mysql(1, `${capabilities}app`), ok(0, 0)],
];
const sql = (text: string) => mysql(0, `\x03${text}`);

export const redis = (...commands: readonly string[]) =>
  commands
    .map((command) => command.split(' '))
    .map((words) => `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`)
    .join('');

const withBody = (head: string, body: string) => `${head}\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
export const http = (
  request: string,
  status: number,
  { field = 'Host: a', body = 'hunter2', response = '' } = {},
): Turn => [withBody(`${request} HTTP/1.1\r\n${field}`, body), withBody(`HTTP/1.1 ${status} Status`, response)];

export const http2 = (type: number, flags: number, payload: string) =>
  uint32(payload.length).slice(1) + String.fromCharCode(type, flags) + uint32(1) + payload;
const sized = (text: string) => String.fromCharCode(text.length) + text;
const headers = (flags: number, fields: Readonly<Record<string, string>>) =>
  http2(
    1,
    flags,
    Object.entries(fields)
      .map(([name, value]) => `\0${sized(name)}${sized(value)}`)
      .join(''),
  );
const grpcMessage = (flags: number, message: string) => http2(0, flags, `\0${uint32(message.length)}${message}`);
export const http2Preface: Turn = ['PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', ''];
export const grpc = (path: string, request: string, response: string, code = '0'): Turn => [
  headers(4, { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' }) + grpcMessage(1, request),
  headers(4, { ':status': '200' }) + grpcMessage(0, response) + headers(5, { 'grpc-status': code }),
];
const put = (key: string) => `\n${sized(key)}\x12${sized('hunter2')}`;
const createOrElse = `\n${sized(`\x1a${sized('/a/1')}`)}\x12${sized(`\x12${sized(put('/a/1'))}`)}\x1a${sized(`\x12${sized(put('/else'))}`)}`;

export interface Conversation {
  /** The relay recognizes the protocol by these chunks. */
  readonly opening: readonly Turn[];
  readonly turns: readonly Turn[];
  readonly committed: readonly string[];
}

/** Each has the value `hunter2`. */
export const conversations: Readonly<Record<string, Conversation>> = {
  PostgreSQL: {
    opening: [postgresLogin],
    turns: [
      query("begin; insert into a values ('hunter2;'); savepoint x", 'BEGIN, INSERT 0 1, SAVEPOINT', 'T'),
      query('delete from undone; savepoint y; select 1/0', 'DELETE 3, SAVEPOINT, error', 'E'),
      query('rollback to x; update b set n = 1; update none set n = 1', 'ROLLBACK, UPDATE 2, UPDATE 0', 'T'),
      query('commit', 'COMMIT'),
      query('begin; delete from aborted; select 1/0', 'BEGIN, DELETE 1, error', 'E'),
      query('commit', 'ROLLBACK'),
      query('begin; delete from deferred; commit', 'BEGIN, DELETE 1, error'),
      [
        postgres('P', 's\0insert into c values ($1), (2) returning id\0\0\0') + execute('1').repeat(3) + postgres('S'),
        results('INSERT 0 2, error', 'I'),
      ],
      [execute('hunter2', 1) + postgres('S'), postgres('D', '\0\0') + postgres('s') + postgres('Z', 'I')],
    ],
    committed: ['insert a 1', 'update b 2', 'insert c 2'],
  },
  MySQL: {
    opening: mysqlLogin(),
    turns: [
      [sql("begin; insert into `a` values ('\\';hunter2')"), ok(0, 9) + ok(1, 1)],
      [sql('insert into duplicate values (1)'), mysql(1, '\xff\x26\x04')],
      [sql('begin; delete from deadlocked; delete from b'), ok(0, 9) + ok(1, 9) + mysql(3, '\xff\xbd\x04')],
      [sql('delete from b returning name'), mysql(1, '\x01') + mysql(2, 'def') + eof + mysql(4, '\0').repeat(2) + eof],
      [mysql(0, '\x16update c set n = ?'), mysql(1, '\0\x07\0\0\0\0\0\x01\0\0\0\0') + mysql(2, 'def') + eof],
      [
        mysql(0, '\x17\x07\0\0\0\0\x01\0\0\0\0\x01\xfd\0\x07hunter2'),
        ok(0, 0, 'Rows matched: 3  Changed: 0  Warnings: 0'),
      ],
      [sql('savepoint x; delete from undone; rollback to x'), ok(0, 8) + ok(1, 9) + ok(0, 1)],
      [sql('insert into d values (1) on duplicate key update n = 1'), ok(2, 0)],
    ],
    committed: ['insert a 1', 'delete b 2', 'update c 3', 'put d 1'],
  },
  'MySQL with query attributes and without EOF packets': {
    opening: mysqlLogin('\0\x02\0\x09'),
    turns: [
      [
        sql('\0\x01select name from a'),
        mysql(1, '\x01') + mysql(2, 'def') + mysql(3, '\0') + mysql(4, '\xfe\0\0\0\0\0\0'),
      ],
      [sql('\x01\x01\0\x01\xfd\0\x01k\x07hunter2delete from a'), ok(4, 0)],
    ],
    committed: ['delete a 4'],
  },
  Redis: {
    opening: [[redis('PING'), '+PONG\r\n']],
    turns: [
      [redis('SET user:1 hunter2', 'SET lock 1 NX', 'DEL absent', 'INCR user:1'), '+OK\r\n$-1\r\n:0\r\n-ERR\r\n'],
      [redis('MULTI', 'INCR watched', 'EXEC'), '+OK\r\n+QUEUED\r\n*-1\r\n'],
      [redis('MULTI', 'HGETALL h', 'RPUSH jobs a b'), '+OK\r\n+QUEUED\r\n>1\r\n+push\r\n+QUEUED\r\n'],
      [redis('EXEC'), '*2\r\n%1\r\n+a\r\n$3\r\n\r\n:\r\n|1\r\n+a\r\n+b\r\n:7\r\n'],
      [redis('BRPOP urgent jobs 1', 'BRPOP jobs 1'), `${redis('jobs a')}_\r\n`],
      ['incr visits\r\n', ':1\r\n'],
    ],
    committed: ['put user:id 1', 'insert jobs 2', 'delete jobs 1', 'update visits 1'],
  },
  SMTP: {
    opening: [
      ['', '220 ready\r\n'],
      ['EHLO web\r\n', '250-hello\r\n250 PIPELINING\r\n'],
    ],
    turns: [
      ...[250, 451].flatMap((code): Turn[] => [
        ['MAIL FROM:<a>\r\nRCPT TO:<hunter2>\r\nDATA\r\n', '250 ok\r\n250 ok\r\n354 go\r\n'],
        ['Subject: a\r\n\r\n..\r\nSTARTTLS\r\n.\r\n', `${code} status\r\n`],
      ]),
      ['MAIL FROM:<a>\r\nRCPT TO:<b>\r\nBDAT 4\r\n.\r\nxBDAT 0 LAST\r\n', '250 ok\r\n'.repeat(4)],
    ],
    committed: ['send mail 1', 'send mail 1'],
  },
  'HTTP/1.1': {
    opening: [http('GET /', 200)],
    turns: [
      ...[429, 201, 201].map((status) => http('POST /charges', status, { field: 'Idempotency-Key: hunter2' })),
      http('POST /charges', 201, { field: 'Idempotency-Key: other' }),
      http('PUT /users/7?token=hunter2', 200),
      http('POST /moved', 307),
      http('POST /graphql', 200, { body: '{"query":"{ me }"}' }),
      http('POST /v3/kv/range', 200),
      http('POST /v3/kv/deleterange', 200, { body: '{"key":"L2Ev"}', response: '{"header":{},"deleted":"2"}' }),
    ],
    committed: ['send POST /charges 1', 'send POST /charges 1', 'put PUT /users/:id 1', 'delete /a/ 2'],
  },
  etcd: {
    opening: [http2Preface],
    turns: [
      grpc('/etcdserverpb.KV/Range', '', ''),
      grpc('/etcdserverpb.KV/Put', put('/order-17'), ''),
      grpc('/etcdserverpb.KV/Put', put('/denied'), '', '7'),
      grpc('/etcdserverpb.KV/Txn', createOrElse, '\x10\x01'),
      grpc('/etcdserverpb.KV/Txn', createOrElse, ''),
    ],
    committed: ['put /order-:id 1', 'insert /a/:id 1', 'put /else 1'],
  },
};
