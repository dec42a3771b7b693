import { once } from 'node:events';
import http, { type ServerResponse } from 'node:http';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { expect, it } from 'vitest';
import { createPageServer } from '../../../src/server/grpc/page-server.ts';

it('reads no more of a connection while many of its requests wait, and goes on later', async () => {
  const responses: ServerResponse[] = [];
  const pages = createPageServer(http, { request: (_request, response) => responses.push(response) });
  const server = createServer((socket) => pages.emit('connection', socket)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1').resume();
  const [socket] = (await once(server, 'connection')) as [Socket];
  const requests = 20;
  client.write('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n'.repeat(requests));
  await once(socket, 'pause');
  expect(responses).toHaveLength(1);
  const resumed = once(socket, 'resume');
  for (let answered = 0; answered < requests; answered++) {
    const response = responses[answered] ?? expect.fail('no request');
    await once(response.end(), 'close');
    // The next request waits for a turn of its own.
    expect(responses).toHaveLength(answered + 1);
    await new Promise(setImmediate);
  }
  await resumed;
  expect([responses.length, socket.isPaused()]).toEqual([requests, false]);
  client.destroy();
  server.close();
  pages.close();
});
