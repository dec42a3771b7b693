// A web page that shows a price from its cache. A watch keeps the cache up to date, and starts again if it breaks.
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { read, watch } from './etcd.mjs';

let cache = null;
let mustReload = false;

createServer((_, response) => response.writeHead(cache ? 200 : 503).end(cache?.value)).listen(
  process.env.PORT,
  '127.0.0.1',
);

for (; ; await sleep(250)) {
  try {
    if (cache === null || mustReload) cache = await read('price');
    console.log(`the price is ${cache.value}; watching it after revision ${cache.revision}`);
    for await (cache of watch('price', cache.revision)) console.log(`the price is now ${cache.value}`);
  } catch (error) {
    console.log(`the watch has broken: ${error.cause?.message ?? error.message}`);
    mustReload = error.message === 'compacted';
  }
}
