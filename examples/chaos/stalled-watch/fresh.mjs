// Changes the colour at any member that takes the write, and exits with 1 unless the page shows the change within a second.
// It starts anew every second, so it does without fetch(), which takes longer to load than Node itself.
import { once } from 'node:events';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

async function ask(method, url, body) {
  const [answer] = await once(request(url, { method, signal: AbortSignal.timeout(4000) }).end(body), 'response');
  if (answer.statusCode !== 200) throw new Error(await text(answer));
  return text(answer);
}

const value = String(Date.now());
const put = JSON.stringify({ key: btoa('colour'), value: btoa(value) });
await Promise.any(process.env.CLUSTERCTL_ENDPOINTS.split(',').map((member) => ask('POST', `${member}/v3/kv/put`, put)));
for (let attempt = 0; attempt < 10; attempt++) {
  if ((await ask('GET', `http://127.0.0.1:${process.env.CLUSTERCTL_PORT_APP}/`)) === value) process.exit(0);
  await sleep(100);
}
console.log('the page shows an old colour');
process.exit(1);
