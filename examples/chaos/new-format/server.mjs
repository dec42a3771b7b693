// What both versions share: sets of values, which are appended to a log and read back at the start.
import { appendFileSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

/** `encode` turns an entry into a line of the log. `decode` returns null for a line that it cannot read. */
export function serve({ encode, decode }) {
  const log = `${process.env.CLUSTERCTL_STATE_DIR}/${process.env.PS}.log`;
  appendFileSync(log, '');
  const entries = readFileSync(log, 'utf8')
    .split('\n')
    .flatMap((line) => decode(line) ?? []);
  createServer(async (request, response) => {
    if (request.method === 'POST') {
      const entry = { key: request.url, value: await text(request) };
      appendFileSync(log, `${encode(entry)}\n`);
      entries.push(entry);
    }
    response.end(JSON.stringify(entries.filter(({ key }) => key === request.url).map(({ value }) => value)));
  }).listen(process.env.PORT, '127.0.0.1');
}
