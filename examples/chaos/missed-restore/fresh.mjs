// Changes the price at any member that takes the write, and exits with 1 unless the page shows the change within a second.
import { setTimeout as sleep } from 'node:timers/promises';

const value = String(Date.now());

async function put(member) {
  const body = JSON.stringify({ key: btoa('price'), value: btoa(value) });
  const answer = await fetch(`${member}/v3/kv/put`, { method: 'POST', body, signal: AbortSignal.timeout(4000) });
  if (!answer.ok) throw new Error(await answer.text());
}

await Promise.any(process.env.CLUSTERCTL_ENDPOINTS.split(',').map(put));
for (let attempt = 0; attempt < 10; attempt++) {
  const page = await fetch(`http://127.0.0.1:${process.env.CLUSTERCTL_PORT_APP}/`);
  if ((await page.text()) === value) process.exit(0);
  await sleep(100);
}
console.log('the page shows an old price');
process.exit(1);
