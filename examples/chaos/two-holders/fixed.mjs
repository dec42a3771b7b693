// A worker that uses the printer for as long as it holds the lock. The lock ends with its lease, 3 s after the last renewal.
import { setTimeout as sleep } from 'node:timers/promises';
import { renew, tryLock } from './etcd.mjs';

const name = process.argv[2];
const printer = `http://127.0.0.1:${process.env.CLUSTERCTL_PORT_PRINTER}`;
const complain = (error) => console.log(`cannot print: ${error.message}`);

async function work({ lease, turn }) {
  let isHeld = true;
  let safeUntil = 0;
  async function keepLock() {
    while (isHeld) {
      try {
        const askedAt = Date.now();
        isHeld = await renew(lease);
        if (isHeld) safeUntil = askedAt + 2000; // a second before the lease can end
      } catch (error) {
        console.log(`cannot renew the lease, trying again: ${error.message}`);
      }
      await sleep(250);
    }
  }
  async function print() {
    while (isHeld) {
      const page = `${printer}/${name}/${turn}/${safeUntil}`; // the page may be held up on its way
      if (Date.now() < safeUntil) await fetch(page, { method: 'POST' }).catch(complain);
      await sleep(100);
    }
  }
  console.log(`${name} holds the lock`);
  await Promise.all([keepLock(), print()]);
  console.log(`${name} has lost the lock`);
}

for (let attempt = 0; ; attempt++, await sleep(250)) {
  const lock = await tryLock(3).catch(() => null);
  if (lock !== null) await work(lock);
  else if (attempt === 40) console.log(`${name} waits for the lock`);
}
