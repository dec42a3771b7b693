/** Variables in the request of an HTTP check. */
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { attempt } from '../../../src/supervisor/ready/attempt.ts';
import type { HttpCheck } from '../../../src/supervisor/ready/check.ts';

const env: Record<string, string> = { LOGIN: 'hunter2 "&/#', filter: 'replaced' };
const encoded = 'hunter2%20%22%26%2F%23';
const headers = { 'X-Login': '$LOGIN' };

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  onTestFinished(() => server.close().closeAllConnections());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function send(url: string, keys: Partial<HttpCheck>) {
  const { signal } = new AbortController();
  return attempt(
    { type: 'http', url, status: 200, ...keys },
    { timeoutMs: 30_000, signal, run: () => expect.unreachable(), variable: (name) => env[name] },
  );
}

it.each([
  ['application/json', '{"a":"$LOGIN"}', JSON.stringify({ a: env['LOGIN'] })],
  ['application/x-www-form-urlencoded', 'a=$LOGIN', `a=${encoded}`],
  ['text/plain', '$LOGIN $filter', `${env['LOGIN']} $filter`],
])('encodes upper-case variables in the URL and in a body of %s', async (type, body, expected) => {
  let seen: unknown;
  env['SERVER'] = await serve(async (request, response) => {
    seen = [request.url, request.headers.authorization, request.headers['x-login'], await text(request)];
    response.end();
  });
  await send('http://me:$LOGIN@$SERVER/$UNSET?$filter=$LOGIN', {
    headers: { ...headers, 'Content-Type': type },
    request: { method: 'POST', body },
  });
  expect(seen).toEqual([`/$UNSET?$filter=${encoded}`, `Basic ${btoa(`me:${env['LOGIN']}`)}`, env['LOGIN'], expected]);
});

it.each([0, 50, 190])('masks a value that the response repeats at offset %i, before truncating', async (offset) => {
  const host = await serve(({ url }, response) => response.end(`${'.'.repeat(offset)}${env['LOGIN']} ${url}`));
  const result = await send(`http://${host}/?k=$LOGIN`, { contains: 'welcome' });
  expect(result.body).toContain('***');
  expect(JSON.stringify(result)).not.toContain('hunter');
});

it('sends headers after a redirect only within the origin', async () => {
  const seen: unknown[] = [];
  const other = await serve((request, response) => {
    seen.push(request.headers['x-login']);
    response.end();
  });
  const host = await serve((request, response) => {
    seen.push(request.headers['x-login']);
    response.writeHead(302, { location: request.url === '/' ? '/next' : `http://${other}/` }).end();
  });
  await send(`http://${host}/`, { headers });
  expect(seen).toEqual([env['LOGIN'], env['LOGIN'], undefined]);
});
