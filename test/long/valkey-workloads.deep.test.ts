/** Real Valkey as a queue and as a lock, with and without persistence. VALKEY_SERVER=redis-server tests Redis. */
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { scenarioFolder } from '../support/chaos/scenario-folder.ts';

const server = process.env['VALKEY_SERVER'] ?? 'valkey-server';
const client = String.raw`import { connect } from 'node:net';
import { createInterface } from 'node:readline';
const socket = connect(process.env.NODE_PORT, '127.0.0.1');
const lines = createInterface({ input: socket, crlfDelay: Infinity })[Symbol.asyncIterator]();
const release = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end";
for await (const line of createInterface(process.stdin)) {
  const { op, key, value } = JSON.parse(line);
  const words = {
    enqueue: ['RPUSH', key, value],
    dequeue: ['LPOP', key],
    acquire: ['SET', key, value, 'NX'],
    release: ['EVAL', JSON.stringify(release), 1, key, value],
  }[op];
  socket.write(words.join(' ') + '\r\n');
  const { value: head } = await lines.next();
  if (head[0] === '-') throw new Error(head);
  console.log(JSON.stringify({ value: head === '$-1' ? null : head[0] === '$' ? (await lines.next()).value : true }));
}`;

it.concurrent.for([
  ['queue', 'no', /Cause: lost values.*exit 1$/s],
  ['lock', 'no', /Cause: one holder.*exit 1$/s],
  ['queue', 'yes', /exit 0$/],
  ['lock', 'yes', /exit 0$/],
] as const)('judges a %s with appendonly %s under a kill', async ([workload, persists, verdict], test) => {
  if ((await execa(server, ['--version'], { reject: false })).failed) test.skip(`needs ${server}`);
  const files = {
    Procfile: `db: ${server} --bind 127.0.0.1 --port $PORT --save '' --appendonly ${persists} --appendfsync always`,
    'clusterctl.yaml': 'defaults: { ready: port }',
    'client.mjs': client,
  };
  const scenario = `load: { workload: ${workload}, nodes: db, client: node client.mjs, settleWithin: 10s }
steps: [{ fault: kill db, for: 3s }, { wait: recovered }, { fault: pause db, for: 3s }]`;
  expect(await scenarioFolder(test, files, scenario).run()).toMatch(verdict);
});
