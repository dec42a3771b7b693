// A set of messages in a JetStream stream, in the text protocol of NATS. If this program crashes, clusterctl starts another.
import { connect } from 'node:net';
import { createInterface } from 'node:readline';

const server = connect(process.env.NODE_PORT, '127.0.0.1');
const lines = createInterface(server)[Symbol.asyncIterator]();
const nextLine = async () => (await lines.next()).value;
const noMessageFound = 10037;

async function request(subject, body) {
  server.write(`PUB ${subject} inbox.${process.pid} ${body.length}\r\n${body}\r\n`);
  for (let line = ''; !line.startsWith('MSG'); line = await nextLine()) if (line === 'PING') server.write('PONG\r\n');
  const response = JSON.parse(await nextLine());
  if (response.error && response.error.err_code !== noMessageFound) throw new Error(response.error.description);
  return response;
}

async function readFrom(seq, subject) {
  const { message } = await request('$JS.API.STREAM.MSG.GET.ORDERS', JSON.stringify({ seq, next_by_subj: subject }));
  return message ? [atob(message.data), ...(await readFrom(message.seq + 1, subject))] : [];
}

server.write(`CONNECT {"verbose":false}\r\nSUB inbox.${process.pid} 1\r\n`);
await request('$JS.API.STREAM.CREATE.ORDERS', JSON.stringify({ name: 'ORDERS', subjects: ['orders.*'] }));
for await (const line of createInterface(process.stdin)) {
  const { op, key, value } = JSON.parse(line);
  if (op === 'add') await request(`orders.${key}`, value);
  console.log(JSON.stringify(op === 'add' ? {} : { value: await readFrom(1, `orders.${key}`) }));
}
