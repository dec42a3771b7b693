// Stands for a payment provider. It ignores a charge whose Idempotency-Key it has seen.
import { createServer } from 'node:http';

const keys = new Set();
const charges = new Map();

createServer((request, response) => {
  const { pathname, searchParams } = new URL(request.url, 'http://payments');
  const order = searchParams.get('order');
  const count = charges.get(order) ?? 0;
  if (pathname === '/charges') {
    const key = request.headers['idempotency-key'] ?? Symbol();
    if (!keys.has(key)) charges.set(order, count + 1);
    keys.add(key);
  }
  if (pathname !== '/audit') return response.end('{}');
  // An order that has failed may have been charged or not.
  const isRight = searchParams.get('outcome') === 'succeeded' ? count === 1 : count <= 1;
  response.end(isRight ? 'correct' : `the order was charged ${count} times`);
}).listen(process.env.PORT, '127.0.0.1');
