// A queue on JetStream, in the text protocol of NATS. If this program crashes or hangs, clusterctl starts another.
import { connect } from 'node:net';
import { createInterface } from 'node:readline';

const server = connect(process.env.NODE_PORT_CLIENT, '127.0.0.1');
const lines = createInterface(server)[Symbol.asyncIterator]();
const nextLine = async () => (await lines.next()).value;
const request = (subject, body) => server.write(`PUB ${subject} inbox.${process.pid} ${body.length}\r\n${body}\r\n`);
server.write(`CONNECT {"verbose":false,"headers":true}\r\nSUB inbox.${process.pid} 1\r\n`);
let head = '';
for await (const line of createInterface(process.stdin)) {
  const { op, value } = JSON.parse(line);
  // The last message has certainly reached clusterctl by now, so the server may forget it.
  if (head.includes('$JS.ACK')) server.write(`PUB ${head.split(' ')[3]} 0\r\n\r\n`);
  if (op === 'enqueue') request('orders', value);
  else request('$JS.API.CONSUMER.MSG.NEXT.ORDERS.shop', '{"batch":1,"expires":100000000}'); // 0.1 s; no_wait can hang
  for (head = ''; !head.match(/^H?MSG/); head = await nextLine()) if (head === 'PING') server.write('PONG\r\n');
  const body = await nextLine();
  const isDone = op === 'enqueue' ? /"seq": ?[1-9]/.test(body) : head.includes('$JS.ACK');
  const isEmpty = op === 'dequeue' && body.startsWith('NATS/1.0 408');
  if (!isDone && !isEmpty) throw new Error(body);
  console.log(JSON.stringify({ value: isEmpty ? null : body }));
}
