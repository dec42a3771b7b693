// The little that the page needs of Redis, for keys and values without spaces. Like most clients, it keeps one connection.
import { connect } from 'node:net';
import { createInterface } from 'node:readline';

const socket = connect(process.env.CLUSTERCTL_PORT_REDIS, '127.0.0.1');
/** Redis answers in the order of the commands. */
const waiting = [];

createInterface({ input: socket }).on('line', (line) => {
  if (/^\$\d/.test(line)) return; // the length of the value on the next line
  waiting.shift()(line === '$-1' ? null : line);
});

/** Resolves to the answer, or to null if there is no such key. */
export function redis(...words) {
  socket.write(`${words.join(' ')}\r\n`);
  return new Promise((resolve) => waiting.push(resolve));
}
