import { createServer as createSecureServer } from 'node:https';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { newAuthority } from '../../../src/base/certificates/authority.ts';
import { connectUnverified, httpRequest, redirectsMax } from '../../../src/base/http/http-request.ts';

const { signal } = new AbortController();

async function listen(server: Server): Promise<string> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Resolves to the address of a server that answers each request with this text, and leaves the connection open. */
function serve(answer: (request: string) => string): Promise<string> {
  return listen(
    createServer((socket) => socket.on('error', () => {}).once('data', (chunk) => socket.write(answer(`${chunk}`)))),
  );
}

describe('an answer', () => {
  async function get(text: string) {
    const address = await listen(createServer((socket) => socket.once('data', () => socket.end(text))));
    return httpRequest(`http://${address}`, { signal, bodyBytesMax: 100 });
  }

  it.each([
    'HTTP/1.1 200 OK\r\ncontent-LENGTH: 5\r\n\r\na\r\n0b',
    'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4;x=y\r\na\r\n0\r\n1\r\nb\r\n0\r\n',
    'HTTP/1.1 103 Early Hints\r\nContent-Length: 0\r\n\r\nHTTP/1.0 200\nContent-Length: 5\n\na\r\n0b',
  ])('%j is complete with its last byte, and no sooner', async (text) => {
    expect(await get(text)).toEqual({ status: 200, body: 'a\r\n0b' });
    for (let end = 0; end < text.length; end++)
      await expect(get(text.slice(0, end))).rejects.toThrow(/truncated response|no HTTP response/);
  });

  it('without a length ends with its connection', async () => {
    expect(await get('HTTP/1.0 200 OK\r\n\r\na')).toEqual({ status: 200, body: 'a' });
  });
});

describe('a GET request', () => {
  it('needs only the first line if it wants no body', async () => {
    const url = `http://${await serve(() => 'HTTP/1.1 200 OK\n')}`;
    expect(await httpRequest(url, { signal })).toEqual({ status: 200, body: '' });
  });

  it('takes a body up to its limit', async () => {
    const url = `http://${await serve(() => 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nä')}`;
    expect(await httpRequest(url, { signal, bodyBytesMax: 2 })).toEqual({ status: 200, body: 'ä' });
    await expect(httpRequest(url, { signal, bodyBytesMax: 1 })).rejects.toThrow('the response is longer than 1 bytes');
  });

  it('follows a limited number of redirects, if it is asked to', async () => {
    const address = await serve((request) => {
      const left = Number(/\d+/.exec(request));
      return left === 0 ? 'HTTP/1.1 204 OK\r\n\r\n' : `HTTP/1.1 302 Found\r\nLocation: ${left - 1}\r\n\r\n`;
    });
    const get = (left: number, followsRedirects = true) =>
      httpRequest(`http://${address}/${left}`, { signal, followsRedirects });
    expect([await get(1, false), await get(redirectsMax)]).toMatchObject([{ status: 302 }, { status: 204 }]);
    await expect(get(redirectsMax + 1)).rejects.toThrow('more than 20 redirects');
  });

  it('does not take its password to another server', async () => {
    const other = await serve((request) => `HTTP/1.1 ${request.includes('Authorization') ? 400 : 200} X\r\n\r\n`);
    const first = await serve(() => `HTTP/1.1 307 X\r\nLocation: //${other}/\r\n\r\n`);
    expect(await httpRequest(`http://ann:p@${first}`, { signal, followsRedirects: true })).toMatchObject({
      status: 200,
    });
  });

  it('refuses an unknown certificate unless it is told otherwise', async () => {
    const certificate = newAuthority('ca', Date.now(), Date.now() + 60_000).issue('server', ['127.0.0.1']);
    const url = `https://${await listen(createSecureServer(certificate, (_, response) => response.end()))}`;
    await expect(httpRequest(url, { signal })).rejects.toThrow('certificate');
    expect(await httpRequest(url, { signal, connect: connectUnverified })).toMatchObject({ status: 200 });
  });
});
