import { expect, it } from 'vitest';
import { exceptionLines, logExcerpts } from '../../../../src/chaos/runner/logs/log-excerpts.ts';

const web = (...lines: string[]) => [{ name: 'web', lines }];

it('quotes each new line once, without passwords', () => {
  const log = web('listening on 5001', 'retry 1', 'retry 2', 'lost redis://a:secret@host');
  expect(logExcerpts(web('listening on 4000'), log)).toEqual(
    web('retry 1 (and 1 similar line)', 'lost redis://a:***@host'),
  );
});

it("puts a crash's error first, and then its innermost frames", () => {
  const log = web(
    'retrying',
    'Traceback (most recent call last):',
    '  File "a.py", line 1',
    '    f()',
    'OSError: gone',
  );
  expect(logExcerpts([], log, 'web')).toEqual(web('OSError: gone', 'File "a.py", line 1', 'retrying'));
});

it('prefers errors among many new lines', () => {
  expect(logExcerpts([], web(...'abc', 'connection refused', ...'def'))).toEqual(
    web('a', 'connection refused', 'f (last line)'),
  );
});

it('folds equal lines, and ends with the line at which a process hangs', () => {
  const log = web('offered', 'answered', 'offered', 'answered', 'offered');
  expect(logExcerpts([], log)).toEqual(web('offered (3 times)', 'answered (2 times)', 'offered (last line)'));
  expect(logExcerpts([], web('offered', 'offered'))).toEqual(web('offered (2 times)'));
});

it('shows the last line of a process whose new lines another process has too', () => {
  const logs = [...web('offered', 'answered'), { name: 'stuck', lines: ['offered'] }, { name: 'idle', lines: ['up'] }];
  expect(logExcerpts(web('up'), logs).slice(1)).toEqual([{ name: 'stuck', lines: ['offered (last line)'] }]);
});

it('takes no line of the shutdown for the last line before the verdict', () => {
  const log = { name: 'web', lines: ['lost', 'waiting', 'bye'], untilVerdict: ['lost', 'waiting'] };
  expect(logExcerpts(web('waiting', 'bye'), [log])).toEqual(web('lost', 'waiting (last line)'));
});

it('keeps the first frames of a native crash, although they differ only in numbers', () => {
  const frames = Array.from({ length: 12 }, (_, at) => `libraft.so.2(+0xa${at})[0x7f${at}]`);
  const excerpt = web(...frames.slice(0, 5), 'Segmentation fault');
  expect(logExcerpts([], web(...frames, 'Segmentation fault'), 'web')).toEqual(excerpt);
});

it('keeps the frames of the goroutine that has panicked', () => {
  const trace = 'panic: nil\n\ngoroutine 1 [running]:\nmain.f()\n\ta.go:9\n\ngoroutine 2 [select]:\nmain.g()\n\tb.go:1';
  expect(logExcerpts([], web(...trace.split('\n')), 'web')).toEqual(web('panic: nil', 'a.go:9'));
});

const library = (count: number, frame: string) => Array.from({ length: count }, () => frame);

it.each<[string, readonly string[], readonly string[]]>([
  [
    'Python',
    [
      'Traceback (most recent call last):',
      '  File "/shop/main.py", line 9, in <module>',
      '  File "/shop/worker.py", line 4, in work',
      '    job = queue.blpop("mail")',
      ...library(4, '  File "/shop/.venv/lib/python3.11/site-packages/redis/client.py", line 9, in call'),
      ...library(2, '  File "/usr/lib/python3.11/socket.py", line 7, in read'),
      'redis.exceptions.ConnectionError: reset',
    ],
    ['redis.exceptions.ConnectionError: reset', 'File "/shop/worker.py", line 4, in work'],
  ],
  [
    "a task of Python's TaskGroup",
    [
      '  + Exception Group Traceback (most recent call last):',
      '  |   File "/shop/main.py", line 9, in main',
      '  | ExceptionGroup: unhandled errors in a TaskGroup (1 sub-exception)',
      '  +-+---------------- 1 ----------------',
      '    | Traceback (most recent call last):',
      '    |   File "/shop/worker.py", line 4, in work',
      '    |     job = await queue.blpop("mail")',
      ...library(2, '    |   File "/usr/lib/python3.15/socket.py", line 7, in read'),
      '    | redis.exceptions.ConnectionError: reset',
      '    +------------------------------------',
    ],
    ['redis.exceptions.ConnectionError: reset', 'File "/shop/worker.py", line 4, in work'],
  ],
  [
    'Node',
    [
      'Error: Connection terminated',
      ...library(6, '    at Client.query (/shop/node_modules/pg/lib/client.js:1:2)'),
      '    at process.processTicksAndRejections (node:internal/process/task_queues:95:5)',
      '    at new Promise (<anonymous>)',
      '    at async file:///shop/my%20jobs/worker.js:7:3',
      '    at main (/shop/main.js:1:1)',
    ],
    ['Error: Connection terminated', 'at async file:///shop/my%20jobs/worker.js:7:3'],
  ],
  [
    'Ruby',
    [
      "/usr/lib/ruby/pg.rb:7:in `connect': refused (PG::ConnectionBad)",
      ...library(40, "\tfrom /usr/share/gems/activerecord/pool.rb:8:in `checkout'"),
      "\tfrom config/initializers/seed.rb:2:in `<main>'",
    ],
    [
      "/usr/lib/ruby/pg.rb:7:in `connect': refused (PG::ConnectionBad)",
      "from config/initializers/seed.rb:2:in `<main>'",
    ],
  ],
  [
    'Go',
    [
      'panic: conn closed',
      'goroutine 1 [running]:',
      'pgx.(*Conn).Exec()',
      '\t/root/go/pkg/mod/pgx/conn.go:4 +0x1d',
      'main.main()',
      '\t/shop/main.go:12 +0x1d',
    ],
    ['panic: conn closed', '/shop/main.go:12 +0x1d'],
  ],
])('quotes the exception of %s, and its nearest frame in the project', (_, lines, expected) => {
  const log = { name: 'web', lines, project: '/shop' };
  expect(logExcerpts([], [log], 'web')[0]?.lines.slice(0, 2)).toEqual(expected);
  // A process that handles the exception prints more.
  expect(exceptionLines([], { ...log, lines: [...lines, ...library(20, 'POST /orders 201')] })).toEqual(expected);
});

it('without a trace, takes the most frequent new error for the exception', () => {
  const lines = ['cannot load a plugin: error 2', 'ERROR reset', ...library(3, 'ERROR read-only'), 'POST /orders 201'];
  expect(exceptionLines(web('cannot load a plugin: error 1'), { name: 'web', lines })).toEqual([
    'ERROR read-only (3 times)',
  ]);
});
