// Sells numbered tickets: POST /BUYER responds with the next number. An etcd lock keeps two instances from selling one number twice.
// The bug: a lock ends with its lease, and a holder that has stalled does not notice. APP=fixed makes the write depend on the lock.
import { createServer } from 'node:http';

const [endpoint] = process.env.CLUSTERCTL_ENDPOINTS.split(',');
const isFenced = process.env.APP === 'fixed';
const ttlSeconds = 2;
const counterKey = btoa('/tickets/sold');

async function call(method, request) {
  const response = await fetch(`${endpoint}/v3/${method}`, { method: 'POST', body: JSON.stringify(request) });
  const body = await response.json();
  if (!response.ok) throw new Error(`${method}: ${body.message}`);
  return body;
}

/** Resolves to the number of the ticket, or to null if the lock was lost. */
async function sell(buyer, lease) {
  const lock = await call('lock/lock', { name: btoa('/tickets/lock'), lease });
  const { kvs } = await call('kv/range', { key: counterKey });
  const ticket = kvs === undefined ? 1 : Number(atob(kvs[0].value)) + 1;
  const put = (key) => ({ request_put: { key, value: btoa(ticket) } });
  const { succeeded } = await call('kv/txn', {
    // etcd deletes the key of the lock when its lease ends.
    compare: isFenced ? [{ key: lock.key, target: 'VERSION', result: 'GREATER', version: 0 }] : [],
    success: [put(counterKey), put(btoa(`/tickets/buyers/${buyer}`))],
  });
  return succeeded ? ticket : null;
}

async function withLease(work) {
  const lease = await call('lease/grant', { TTL: ttlSeconds });
  const send = (method) => call(method, { ID: lease.ID }).catch((error) => console.error(error.message));
  const timer = setInterval(send, (1000 * ttlSeconds) / 3, 'lease/keepalive');
  try {
    return await work(lease.ID);
  } finally {
    clearInterval(timer);
    await send('lease/revoke');
  }
}

createServer(async ({ url }, response) => {
  try {
    const ticket = await withLease((lease) => sell(url.slice(1), lease));
    response.writeHead(ticket === null ? 409 : 201).end(`${ticket ?? 'try again'}\n`);
  } catch (error) {
    response.writeHead(503).end(`${error.message}\n`);
  }
}).listen(process.env.PORT, '127.0.0.1');
