import { describe, expect, it } from 'vitest';
import { crashErrorOf, projectFrameOf, untilLastTrace } from '../../../src/chaos/runner/logs/crash-error.ts';

it('quotes the error of an event that Node has thrown, and not where it was emitted', () => {
  const log = `      throw er; // Unhandled 'error' event
      ^

Error: read ECONNRESET
    at TCP.onStreamRead (node:internal/stream_base_commons:231:20)
Emitted 'error' event on BoundPool instance at:
    at Client.idleListener (/shop/node_modules/pg-pool/index.js:62:10) {
  errno: -104
}

Node.js v26.0.0`;
  expect(crashErrorOf(untilLastTrace(log.split('\n')))).toBe('Error: read ECONNRESET');
});

it("takes no frame of a jar or of the JDK for the project's", () => {
  const own = '\tat shop.Orders.save(Orders.java:84) ~[classes/:na]';
  const log = [
    'java.sql.SQLException: read-only',
    '\tat java.base/java.net.Socket.read(Socket.java:9)',
    '\tat com.mysql.cj.jdbc.SQLError.create(SQLError.java:121) ~[mysql-connector-j-9.1.0.jar!/:9.1.0]',
    own,
  ];
  expect(projectFrameOf(log, '/shop')).toBe(own);
});

describe('a trace of Python 3.13 or later', () => {
  const own = '  File "/shop/worker.py", line 4, in <module>';
  const library = `  File "/shop/venv/lib/python3.15/site-packages/redis/client.py", line 980, in <lambda>
    lambda: self._send_command_parse_response(
            ~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~^
        conn, command_name, *args, **options
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
    ),
    ^`;
  const traceOf = (frames: readonly string[], error = 'OSError: reset') =>
    ['Traceback (most recent call last):', ...frames, error].join('\n').split('\n');

  it('has the frame of the project above a statement of several lines', () => {
    expect(projectFrameOf(traceOf([own, '    job()', library, library]), '/shop')).toBe(own);
  });

  it('has its exception below such a statement, with a message of several lines', () => {
    const lines = traceOf([own, library], 'OSError: reset\n  a\n  b\n  c\n  d');
    expect(crashErrorOf(lines)).toBe('OSError: reset');
  });

  it('has the frame of the project in its cause, but not in an earlier trace', () => {
    const [cause, last] = [traceOf([own, library]), traceOf([library])];
    const chain = ['', 'The above exception was the direct cause of the following exception:', ''];
    expect(projectFrameOf([...cause, ...chain, ...last], '/shop')).toBe(own);
    expect(projectFrameOf([...traceOf([own]), ...last], '/shop')).toBeUndefined();
  });
});

it('reads a trace that a console has indented and wrapped', () => {
  const log = `      INFO   plugins are loaded
     ERROR   Traceback (most recent call last):    
               File                                
             "/shop/a-long-name/of-a-folder/models.
             py", line 10, in life                 
                 raise RuntimeError("the password")
             from error                            
             shop.LoginError: the password is wrong
             for this user
     ERROR   Application startup failed. Exiting.`;
  const trace = untilLastTrace(log.split('\n'));
  expect([crashErrorOf(trace), projectFrameOf(trace, '/shop')]).toEqual([
    'shop.LoginError: the password is wrong for this user',
    '  File "/shop/a-long-name/of-a-folder/models.py", line 10, in life',
  ]);
});

it.each([
  [
    `Error
    at Query.run (/shop/node_modules/sequelize/query.js:52:25)
    at order (/shop/app.js:9:3) {
  name: 'SequelizeDatabaseError',
  parent: Error: The server is read-only
      at Packet.asError (/shop/node_modules/mysql2/packet.js:7:17) {
    errno: 1290
  }
}`,
    'Error / Error: The server is read-only',
  ],
  [
    `AggregateError [ECONNREFUSED]: 
    at order (/shop/app.js:9:3) {
  [errors]: [
    Error: connect ECONNREFUSED ::1:5432
        at afterConnect (node:net:1:1)
  ]
}`,
    'AggregateError [ECONNREFUSED]:  / Error: connect ECONNREFUSED ::1:5432',
  ],
])('quotes the error that an error without a message wraps: %#', (log, error) => {
  const trace = untilLastTrace(log.split('\n'));
  expect([crashErrorOf(trace), projectFrameOf(trace, '/shop')]).toEqual([error, expect.stringContaining('app.js:9')]);
  expect(crashErrorOf(['throw error;', '^', ...log.split('\n'), 'Node.js v26.0.0'])).toBe(error);
});
