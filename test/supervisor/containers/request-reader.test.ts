import { expect, it } from 'vitest';
import { RequestReader } from '../../../src/supervisor/containers/request-reader.ts';

const start = 'POST /v1.41/containers/other/start HTTP/1.1\r\n\r\n';
const stream = [
  `POST /v1.41/containers/create?name=db HTTP/1.1\r\nUser-Agent: compose/v2\r\nContent-Length: ${start.length}\r\n\r\n${start}`,
  `POST /build HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n${start.length.toString(16)}\r\n${start}\r\n0\r\n\r\n`,
  `POST /v1.41/containers/db/attach?stream=1 HTTP/1.1\r\nUpgrade: tcp\r\n\r\n${start}`,
].join('');

it.each([1, 7, stream.length])('takes neither a body nor input for a request, in reads of %i bytes', (size) => {
  const reader = new RequestReader();
  const reads = stream.match(new RegExp(`.{1,${size}}`, 'gs')) ?? [];
  expect(reads.flatMap((text) => reader.read(Buffer.from(text)))).toEqual([
    { method: 'POST', path: '/containers/create', query: 'name=db', isByCompose: true },
    { method: 'POST', path: '/build', query: '', isByCompose: false },
    { method: 'POST', path: '/containers/db/attach', query: 'stream=1', isByCompose: false },
  ]);
});
