// A shop that retries its calls. With APP=fixed, a retry carries the same Idempotency-Key as the first attempt.
import { createServer } from 'node:http';

const { APP, PORT, CLUSTERCTL_PORT_PAYMENTS } = process.env;

async function payments(method, path, headers = {}) {
  for (let attempt = 1; attempt <= 3; attempt++) {
    const options = { method, headers, signal: AbortSignal.timeout(2000) };
    const response = await fetch(`http://127.0.0.1:${CLUSTERCTL_PORT_PAYMENTS}${path}`, options).catch(() => null);
    if (response?.ok) return response.json();
  }
  throw new Error('payments is unavailable');
}

createServer(async (request, response) => {
  const order = request.url.split('/').at(-1);
  try {
    await payments('GET', '/customers/42');
    await payments('POST', `/charges?order=${order}`, APP === 'fixed' ? { 'Idempotency-Key': order } : {});
    response.writeHead(201).end();
  } catch (error) {
    response.writeHead(503).end(error.message);
  }
}).listen(PORT, '127.0.0.1');
