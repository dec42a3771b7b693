/**
 * Measures how long large reads on a watcher's connection delay its events.
 *
 *   npm run bench -- watch-delay [ETCD…]
 *
 * Ten readers fetch a range of 5 MB in a loop, while another connection writes the watched key. Prints the time from
 * a put to its event, with small and with large flow-control windows. The default ETCD is dist/shims/etcd.
 */
import { once } from 'node:events';
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from 'node:http2';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { watchCreateRequest } from '../src/etcd/proto/etcdserverpb-watch.ts';
import { type MethodPath, messagesOf, type RequestOf } from '../src/etcd/proto/methods.ts';
import { startCluster, stopCluster } from './support/member-load.ts';

const readerCount = 10;
const keyCount = 5_000;
const valueBytes = 1_000;
const putsAtOnce = 100;
const measureMs = 5_000;
const watched = Buffer.from('watched');

function send<Path extends MethodPath>(
  session: ClientHttp2Session,
  path: Path,
  fields: Partial<RequestOf<Path>>,
): ClientHttp2Stream {
  const { request } = messagesOf(path);
  const message = request.encode(request.create(fields));
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  const stream = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    te: 'trailers',
  });
  stream.write(Buffer.concat([prefix, message]));
  return stream.resume();
}

async function finish(stream: ClientHttp2Stream): Promise<void> {
  await once(stream.end(), 'end');
}

async function measure(endpoint: string, writer: ClientHttp2Session, windowBytes: number): Promise<string> {
  const session = connect(endpoint, { settings: { initialWindowSize: windowBytes }, maxSessionMemory: 1_000 });
  await once(session, 'connect');
  session.setLocalWindowSize(windowBytes);
  const watch = send(session, '/etcdserverpb.Watch/Watch', {
    createRequest: watchCreateRequest.create({ key: watched }),
  });
  await once(watch, 'data');
  const endMs = performance.now() + measureMs;
  let reads = 0;
  const readers = Array.from({ length: readerCount }, async () => {
    for (; performance.now() < endMs; reads++)
      await finish(
        send(session, '/etcdserverpb.KV/Range', { key: Buffer.from('key/'), rangeEnd: Buffer.from('key0') }),
      );
  });
  const delaysMs: number[] = [];
  for (; performance.now() < endMs; await sleep(20)) {
    const sentMs = performance.now();
    await Promise.all([once(watch, 'data'), finish(send(writer, '/etcdserverpb.KV/Put', { key: watched }))]);
    delaysMs.push(Math.round(performance.now() - sentMs));
  }
  await Promise.all(readers);
  session.destroy();
  delaysMs.sort((a, b) => a - b);
  return `median ${delaysMs[delaysMs.length >> 1]} ms, worst ${delaysMs.at(-1)} ms, ${reads} reads`;
}

for (const etcd of process.argv.length > 2 ? process.argv.slice(2) : ['dist/shims/etcd']) {
  const cluster = await startCluster({ name: 'etcd', binary: resolve(etcd) }, 1);
  try {
    const [endpoint = ''] = cluster.endpoints.all;
    const writer = connect(endpoint);
    const put = (number: number) =>
      finish(
        send(writer, '/etcdserverpb.KV/Put', { key: Buffer.from(`key/${number}`), value: Buffer.alloc(valueBytes) }),
      );
    for (let from = 0; from < keyCount; from += putsAtOnce)
      await Promise.all(Array.from({ length: putsAtOnce }, (_, at) => put(from + at)));
    for (const windowBytes of [1 << 16, 1 << 24])
      console.log(`${etcd}, windows of ${windowBytes >> 10} KiB: ${await measure(endpoint, writer, windowBytes)}`);
    writer.destroy();
  } finally {
    await stopCluster(cluster);
  }
}
