// A bank with one account: POST /?amount=10 makes a deposit. It writes only if the balance is the one that it knows.
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { read, writeIf } from './etcd.mjs';

let known = await read('balance').catch(() => 0); // the first deposit corrects a wrong guess

async function deposit(amount) {
  const receipt = `receipts/${crypto.randomUUID()}`; // the same for every attempt
  for (;;) {
    try {
      const balance = known + amount;
      if (await writeIf({ balance: known, [receipt]: null }, { balance, [receipt]: amount })) {
        console.log(`the balance is now ${balance}`);
        known = balance;
        return;
      }
      known = await read('balance');
      console.log(`somebody has changed the balance to ${known}`);
      if ((await read(receipt)) !== null) return; // that was an earlier attempt of this deposit
    } catch (error) {
      console.log(`no answer, trying again: ${error.cause?.message ?? error.message}`);
      await sleep(100);
    }
  }
}

createServer(async (request, response) => {
  const amount = new URL(request.url, 'http://bank').searchParams.get('amount');
  if (request.method === 'POST') await deposit(Number(amount));
  response.end();
}).listen(process.env.PORT, '127.0.0.1');
