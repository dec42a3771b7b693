import { expect, it } from 'vitest';
import { redisPort, withEmptyFolder } from '../../../../src/run/isolation/files/frameworks/redis.ts';

const files: Readonly<Record<string, string>> = {
  '/app/a.conf': '# port 1\nport 7001\n',
  '/app/b.conf': 'cluster-enabled yes',
};
const read = (path: string) => files[path] ?? '';

it.each([
  ['redis-server', 6379, 'redis-server --dir /empty'],
  [
    'exec /opt/valkey-server --port 6380 --dir data # cache',
    6380,
    'exec /opt/valkey-server --port 6380 --dir data --dir /empty # cache',
  ],
  ['redis-server a.conf', 7001, 'redis-server a.conf --dir /empty'],
  ['redis-server b.conf', null, 'redis-server b.conf --dir /empty'],
  [
    'redis-server --port 0 --unixsocket r.sock',
    null,
    'redis-server --port 0 --unixsocket r.sock --dir /empty --unixsocket "/app/r.sock"',
  ],
  ['redis-server --port $PORT --dir "$CLUSTERCTL_STATE_DIR"', null, null],
  ['docker run redis redis-server', null, null],
  ['redis-server | tee log', null, null],
])('%s has the port %s, and becomes %s', (command, port, moved) => {
  const entry = { command, cwd: '/app' };
  expect([redisPort(entry, read), withEmptyFolder(entry, '/empty', read)]).toEqual([port, moved]);
});
