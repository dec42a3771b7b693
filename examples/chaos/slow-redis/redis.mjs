// The little that the page needs of Redis, for keys and values without spaces. Like most clients, it keeps one connection.
import { connect } from 'node:net';
import { createInterface } from 'node:readline';

let socket = null;
/** Redis answers in the order of the commands. */
const waiting = [];

/** Resolves to the answer, or to null if there is no such key or the connection breaks. */
export function redis(...words) {
  socket ??= open();
  socket.write(`${words.join(' ')}\r\n`);
  return new Promise((resolve) => waiting.push(resolve));
}

function open() {
  const input = connect(process.env.CLUSTERCTL_PORT_REDIS, '127.0.0.1');
  const lines = createInterface({ input }).on('line', (line) => {
    if (/^\$\d/.test(line)) return; // the length of the value on the next line
    waiting.shift()(line === '$-1' ? null : line);
  });
  lines.on('error', () => {}); // it repeats the errors of the socket
  input.on('error', (error) => console.log(`Redis has failed: ${error.message}`));
  return input.on('close', () => {
    socket = null;
    for (const resolve of waiting.splice(0)) resolve(null);
  });
}
