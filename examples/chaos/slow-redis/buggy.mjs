// A web page that takes 50 ms to render. Redis keeps a copy for a minute, to make it faster.
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { redis } from './redis.mjs';

async function page() {
  const cached = await redis('GET', 'page');
  if (cached !== null) return cached;
  const rendered = await render();
  await redis('SET', 'page', rendered, 'EX', 60);
  return rendered;
}

async function render() {
  console.log('rendering the page');
  await sleep(50);
  return '<h1>Welcome</h1>';
}

createServer(async (_, response) => response.end(await page())).listen(process.env.PORT, '127.0.0.1');
