import { expect, it } from 'vitest';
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
