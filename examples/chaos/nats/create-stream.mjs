// Creates the stream, and the consumer that all clients share. JetStream refuses or ignores both until it has a leader.
import { connect } from 'node:net';
import { createInterface } from 'node:readline';

async function insist(subject, settings) {
  const server = connect(process.env.CLUSTERCTL_PORT_N1_CLIENT, '127.0.0.1');
  const [inbox, body] = [`inbox.${subject}`, JSON.stringify(settings)];
  server.write(`CONNECT {"verbose":false}\r\nSUB ${inbox} 1\r\n`);
  const timer = setInterval(() => server.write(`PUB $JS.API.${subject} ${inbox} ${body.length}\r\n${body}\r\n`), 1000);
  for await (const line of createInterface(server)) if (line.startsWith('{') && !JSON.parse(line).error) break;
  clearInterval(timer);
  server.destroy();
}

await insist('STREAM.CREATE.ORDERS', { name: 'ORDERS', subjects: ['orders'], num_replicas: 3 });
const config = { durable_name: 'shop', ack_policy: 'explicit', ack_wait: 3e9 }; // in nanoseconds
await insist('CONSUMER.DURABLE.CREATE.ORDERS.shop', { stream_name: 'ORDERS', config });
