// Just enough of a NATS client for requests with answers in JSON.
import { randomUUID } from 'node:crypto';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

const ports = ['N1', 'N2', 'N3'].map((name) => Number(process.env[`CLUSTERCTL_PORT_${name}`]) + 1);
let turn = 0;

/** Asks the next server. Resolves to its answer, or to null if there is none within a second. */
function request(subject, body) {
  const socket = connect(ports[turn++ % ports.length], '127.0.0.1').setTimeout(1000, () => socket.destroy());
  const inbox = `_INBOX.${randomUUID()}`;
  socket.write(`CONNECT {"verbose":false}\r\nSUB ${inbox} 1\r\n`);
  socket.write(`PUB ${subject} ${inbox} ${Buffer.byteLength(body)}\r\n${body}\r\n`);
  return new Promise((resolve) => {
    socket.on('close', () => resolve(null));
    createInterface(socket)
      .on('error', () => {}) // `close` follows
      .on('line', (line) => line.startsWith('{') && resolve(JSON.parse(line)));
  }).finally(() => socket.destroy());
}

/** Repeats a request to JetStream until it succeeds, or finds that there is no such message. */
export async function insist(subject, body) {
  for (; ; await sleep(100)) {
    const answer = await request(`$JS.API.${subject}`, JSON.stringify(body));
    if (answer !== null && (answer.error === undefined || answer.error.code === 404)) return answer;
  }
}

/** Resolves to whether the write was acknowledged. */
export async function write(key, value) {
  return (await request(`orders.${key}`, value))?.seq > 0;
}

/** Resolves to the value, or to null if there is none. */
export async function read(key) {
  const { message } = await insist('STREAM.MSG.GET.ORDERS', { last_by_subj: `orders.${key}` });
  return message === undefined ? null : atob(message.data);
}
