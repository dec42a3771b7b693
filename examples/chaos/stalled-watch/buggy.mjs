// A web page that shows a setting from etcd. A watch keeps it up to date, and moves to the next member if one fails.
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { read, watch } from './etcd.mjs';

const members = process.env.CLUSTERCTL_ENDPOINTS.split(',');
const headers = {};
let colour = null;

const page = createServer((_, response) => response.writeHead(colour === null ? 503 : 200).end(colour));
page.listen(process.env.PORT, '127.0.0.1');

for (let turn = 0; ; turn++) {
  const member = members[turn % members.length];
  try {
    const { value, revision } = await read(member, 'colour', headers);
    colour = value;
    console.log(`the colour is ${colour}; watching it on ${member}`);
    for await (colour of watch(member, 'colour', revision, headers)) console.log(`the colour is now ${colour}`);
  } catch (error) {
    console.log(`${member} has failed: ${error.message}`);
  }
  await sleep(100);
}
