// The least store that a workload can use: registers over HTTP, and a role.
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

const values = new Map([['/role', '{"role":"leader","term":1}']]);
createServer(async (request, response) => {
  const body = await text(request).catch(() => null);
  if (request.method === 'PUT' && body !== null) values.set(request.url, body);
  response.writeHead(values.has(request.url) ? 200 : 404).end(values.get(request.url));
}).listen(Number(process.env.PORT), '127.0.0.1');
