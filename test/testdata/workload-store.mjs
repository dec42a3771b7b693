// A store with every workload, over HTTP. n1 has the data, and the other nodes redirect to it. BUG plants a bug, which begins when the file
// `broken` exists.
import { existsSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

const { PS, PORT, BUG, CLUSTERCTL_PORT_N1 } = process.env;
const data = new Map();
let token = 0;

function carryOut(op, key, value, expected) {
  const old = data.get(key);
  const forgets = BUG === 'forgets' && existsSync('broken');
  const set = (next, body = '') => {
    if (!forgets || next === undefined) data.set(key, next);
    return [200, body];
  };
  return {
    read: () => (old === undefined ? [404] : [200, JSON.stringify(old)]),
    write: () => set(value),
    cas: () => (old === expected ? set(value) : [412]),
    push: () => set([...(old ?? []), value]),
    remove: () => set(old.filter((one) => one !== value)),
    count: () => set((old ?? 0) + 1),
    shift: () => (old?.length > 0 ? [200, old.shift()] : [404]),
    acquire: () => (old === undefined ? set(value, String(forgets ? token : ++token)) : [409]),
    release: () => (old === value ? set(undefined) : [409]),
  }[op]();
}

createServer(async (request, response) => {
  const [, op, key, expected] = request.url.split('/');
  const value = await text(request).catch(() => null);
  if (value === null) return;
  const [status, body] = PS.startsWith('n1') ? carryOut(op, key, value, expected) : [307];
  response.writeHead(status, { Location: `http://127.0.0.1:${CLUSTERCTL_PORT_N1}${request.url}` }).end(body);
}).listen(PORT, '127.0.0.1');
