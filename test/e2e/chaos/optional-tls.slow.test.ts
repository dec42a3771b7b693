/** An atomic action of an application that requires TLS to PostgreSQL, which the relay would decline. */
import { expect, it } from 'vitest';
import { freePorts } from '../../support/machine/ports.ts';
import { chaosProject } from './project.ts';

const db = `require('net').createServer((s) => s.on('error', () => {}).on('data', () => s.write('S'))).listen(process.env.PORT);`;
const web = `const query = () => new Promise((resolve, reject) => {
  const socket = require('net').connect(process.env.CLUSTERCTL_PORT_DB, '127.0.0.1').on('error', reject);
  socket.once('data', (response) => {
    require('fs').appendFileSync('responses.log', response);
    socket.end();
    socket.on('close', String(response) === 'S' ? resolve : reject);
  }).write(Buffer.from('0000000804d2162f', 'hex'));
});
const server = require('http').createServer((_, r) => query().then(() => r.end(), () => r.writeHead(500).end()));
Promise.resolve(process.env.EAGER && query()).then(() => server.listen(process.env.PORT));`;

it.for([
  ['a variable requires TLS', 'PGSSLMODE=require', /^S+$/],
  ['its first run fails without TLS', '', /^NS+$/],
  ['the process exits at its start without TLS', 'EAGER=1', /^NS+$/],
] as const)(
  'an atomic action works, and is inconclusive because of TLS, when %s',
  { timeout: 120_000 },
  async ([, variables, responses], context) => {
    const [dbPort, webPort] = await freePorts(2);
    const { chaos, read } = chaosProject(context, {
      Procfile: `db: node db.cjs\nweb: ${variables} node web.cjs\n`,
      'clusterctl.yaml': `processes: { db: { port: ${dbPort}, ready: port }, web: { port: ${webPort}, ready: port, dependsOn: [db] } }`,
      'db.cjs': db,
      'web.cjs': web,
      'order.yaml': `cluster: { procfile: Procfile }
settle: 0s
actions: { order: { http: 'POST http://127.0.0.1:$CLUSTERCTL_PORT_WEB/', atomic: true, settleWithin: 1s } }
steps: [{ action: order, under: call --link web>db --late 1ms }]`,
    });
    expect(await chaos('run order.yaml', 3)).toContain('sslmode=disable');
    expect(read('responses.log')).toMatch(responses);
  },
);
