// Places orders until SIGTERM, then reads them all back, and writes the history of both.
import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { read, write } from './client.mjs';

const now = () => Number(process.hrtime.bigint()) / 1e6;
const record = (line) => appendFileSync(process.env.CLUSTERCTL_HISTORY, `${JSON.stringify(line)}\n`);
let isOver = false;
process.on('SIGTERM', () => {
  isOver = true;
});

record({ version: 1 });
const keys = [];
for (; !isOver; await sleep(200)) {
  const key = `order-${keys.length + 1}`;
  keys.push(key);
  const call = now();
  // A write without an answer may still have happened.
  const outcome = (await write(key, 'placed')) ? 'ok' : 'unknown';
  record({ type: 'put', client: 'shop', call, return: now(), outcome, key, value: 'placed' });
}
for (const key of keys) {
  const call = now();
  const value = await read(key);
  record({ type: 'get', client: 'audit', call, return: now(), outcome: 'ok', key, value });
}
